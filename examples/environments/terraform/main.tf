# Applies the three environments, and the same application in each of them.

terraform {
  required_providers {
    kubernetes = {
      source  = "hashicorp/kubernetes"
      version = "~> 3.1"
    }
  }
}

variable "kubeconfig" {
  description = "Path of the kubeconfig."
  type        = string
}

provider "kubernetes" {
  config_path = var.kubeconfig
}

locals {
  documents    = provider::kubernetes::manifest_decode_multi(file("${path.module}/../environments.yaml"))
  environments = { for document in local.documents : document.metadata.name => document }
}

resource "kubernetes_manifest" "environment" {
  for_each = local.environments
  manifest = each.value

  # An application needs its namespace, and must get the defaults from its start.
  wait {
    condition {
      type   = "Ready"
      status = "True"
    }
  }
}

module "notes" {
  for_each   = local.environments
  depends_on = [kubernetes_manifest.environment]

  source    = "../../../terraform/modules/platform"
  file      = "${path.module}/../base/app.yaml"
  namespace = each.value.spec.namespaces[0]
  wait      = { kubeconfig = var.kubeconfig }
}
