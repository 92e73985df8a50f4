# Installs the operator and the definitions of its kinds with the Helm chart.

terraform {
  required_version = ">= 1.9"
  required_providers {
    helm = {
      source  = "hashicorp/helm"
      version = "~> 3.1"
    }
  }
}

locals {
  chart = coalesce(var.chart, "${path.module}/../../../charts/orlop")
  # The provider only compares the version of a chart. A chart in a folder can change without it.
  files  = strcontains(local.chart, "://") ? [] : sort(fileset(local.chart, "**"))
  digest = sha256(join("", [for file in local.files : filesha256("${local.chart}/${file}")]))
}

resource "helm_release" "this" {
  name             = var.name
  namespace        = var.namespace
  create_namespace = var.create_namespace
  chart            = local.chart
  version          = var.chart_version
  description      = length(local.files) == 0 ? null : "chart files ${substr(local.digest, 0, 12)}"
  values           = [yamlencode(var.values), yamlencode({ images = var.images })]
  timeout          = var.timeout_seconds
  max_history      = 10
  # A failed upgrade returns to the operator that ran before.
  atomic = true
}
