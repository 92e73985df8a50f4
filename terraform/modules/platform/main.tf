# Applies one application, from variables or from a YAML file.

terraform {
  required_version = ">= 1.9"
  required_providers {
    kubernetes = {
      source  = "hashicorp/kubernetes"
      version = "~> 3.1"
    }
  }
}

locals {
  document  = yamldecode(var.file == null ? "{}" : file(var.file))
  name      = var.name != null ? var.name : try(local.document.metadata.name, null)
  namespace = coalesce(var.namespace, try(local.document.metadata.namespace, null), "default")
  # A conditional would need the same type on both sides.
  spec        = [var.spec, try(local.document.spec, null)][var.file == null ? 0 : 1]
  labels      = merge(try(local.document.metadata.labels, {}), var.labels)
  annotations = merge(try(local.document.metadata.annotations, {}), var.annotations)

  # Patterns for JSON: a field without a value, and the name of a field.
  null_field = "/\"[^\"]+\":null/"
  field_name = "[{,]\"[^\"\\\\]+\":"
  declared   = regexall(local.field_name, replace(jsonencode(local.spec), local.null_field, ""))
  # All uses of each name in the spec.
  fields = { for field in local.declared : trim(field, "{,:") => field... }
}

resource "kubernetes_manifest" "this" {
  manifest = {
    apiVersion = "orlop.dev/v1alpha1"
    kind       = "AppPlatform"
    metadata = merge(
      { name = local.name, namespace = local.namespace },
      { for key, map in { labels = local.labels, annotations = local.annotations } : key => map if length(map) > 0 },
    )
    spec = local.spec
  }

  field_manager {
    name            = "orlop-terraform"
    force_conflicts = var.force_conflicts
  }

  lifecycle {
    precondition {
      condition     = local.name != null
      error_message = "The application has no name. Set `name`, or `metadata.name` in the file."
    }

    # The provider silently drops fields that the definition does not have.
    postcondition {
      condition = alltrue([
        for stored in [replace(jsonencode(self.object.spec), local.null_field, "")] : alltrue([
          for name, uses in local.fields : length(split("${name}:", stored)) > length(uses)
        ])
      ])
      error_message = "The spec has unknown or misplaced fields: ${join(", ", flatten([
        for stored in [replace(jsonencode(self.object.spec), local.null_field, "")] : [
          for name, uses in local.fields : name if length(split("${name}:", stored)) <= length(uses)
        ]
      ]))}. See `kubectl explain appplatform.spec`."
    }
  }
}

# The provider's own wait accepts the condition of the previous spec. If it fails at the creation, the
# next apply also replaces the application. A failure of this resource only repeats the wait.
resource "terraform_data" "ready" {
  count = var.wait == null ? 0 : 1

  lifecycle {
    replace_triggered_by = [kubernetes_manifest.this]
  }

  provisioner "local-exec" {
    interpreter = ["sh"]
    command     = "${path.module}/wait.sh"
    environment = {
      KUBECONFIG = pathexpand(var.wait.kubeconfig)
      CONTEXT    = var.wait.context
      TIMEOUT    = var.wait.timeout
      NAMESPACE  = local.namespace
      NAME       = local.name
    }
  }
}
