# Applies a service with a database from variables, and waits until both are ready.

variable "kubeconfig" {
  description = "Path of the kubeconfig."
  type        = string
}

variable "namespace" {
  description = "An existing namespace."
  type        = string
  default     = "default"
}

variable "revision" {
  description = "Text that the page shows."
  type        = string
  default     = "1"
}

provider "kubernetes" {
  config_path = var.kubeconfig
}

module "notes" {
  source    = "../../modules/platform"
  name      = "notes"
  namespace = var.namespace
  wait      = { kubeconfig = var.kubeconfig }

  spec = {
    databases = [{ name = "db", postgres = { storage = "256Mi" } }]
    services = [{
      name      = "web"
      image     = "orlop.dev/fixture-page:1"
      port      = 3000
      env       = [{ name = "REVISION", value = var.revision }]
      probes    = { readiness = { httpGet = { path = "/healthz" } } }
      resources = { requests = { cpu = "10m", memory = "16Mi" }, limits = { memory = "64Mi" } }
    }]
  }
}
