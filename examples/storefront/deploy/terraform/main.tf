# Creates one environment for each entry of `secrets`, with its Secret and the shop.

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

variable "secrets" {
  description = "By name of an Environment in ../environments.yaml, the keys of ../../sample-secret.yaml."
  type        = map(map(string))
  sensitive   = true
}

provider "kubernetes" {
  config_path = var.kubeconfig
}

locals {
  documents = provider::kubernetes::manifest_decode_multi(file("${path.module}/../environments.yaml"))
  names     = nonsensitive(keys(var.secrets))
  environments = {
    for document in local.documents : document.metadata.name => document
    if contains(local.names, document.metadata.name)
  }
}

resource "kubernetes_manifest" "environment" {
  for_each = local.environments
  manifest = each.value

  # The shop needs its namespace, and must get the defaults from its start.
  wait {
    condition {
      type   = "Ready"
      status = "True"
    }
  }
}

resource "kubernetes_secret_v1" "storefront" {
  for_each   = local.environments
  depends_on = [kubernetes_manifest.environment]

  metadata {
    name      = "storefront"
    namespace = each.value.spec.namespaces[0]
  }
  data = var.secrets[each.key]
}

module "storefront" {
  for_each   = local.environments
  depends_on = [kubernetes_secret_v1.storefront]

  source    = "../../../../terraform/modules/platform"
  file      = "${path.module}/../../app.yaml"
  namespace = each.value.spec.namespaces[0]
  wait      = { kubeconfig = var.kubeconfig }
}
