# Applies the shop from its YAML file, and waits until it is ready.

variable "kubeconfig" {
  description = "Path of the kubeconfig."
  type        = string
}

variable "namespace" {
  description = "An existing namespace."
  type        = string
  default     = "default"
}

provider "kubernetes" {
  config_path = var.kubeconfig
}

module "shop" {
  source    = "../../modules/platform"
  file      = "${path.module}/../../../examples/shop/app.yaml"
  namespace = var.namespace
  wait      = { kubeconfig = var.kubeconfig }
}
