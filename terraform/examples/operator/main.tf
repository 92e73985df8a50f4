# Installs the operator from the chart of this repository.

variable "kubeconfig" {
  description = "Path of the kubeconfig."
  type        = string
}

variable "images" {
  description = "Images of Orlop in your registry."
  type        = map(string)
}

provider "helm" {
  kubernetes = { config_path = var.kubeconfig }
}

module "orlop" {
  source = "../../modules/orlop"
  images = var.images
  values = { replicas = 2 }
}
