variable "name" {
  description = "Name of the Helm release."
  type        = string
  default     = "orlop"
}

variable "namespace" {
  description = "Namespace of the operator."
  type        = string
  default     = "orlop-system"
}

variable "create_namespace" {
  description = "Create the namespace if it does not exist. It stays after a destroy."
  type        = bool
  default     = true
}

variable "chart" {
  description = "Folder or `oci://` address of the chart. Null means the chart of this repository."
  type        = string
  default     = null
}

variable "chart_version" {
  description = "Version of a chart in a registry. Null means the newest one."
  type        = string
  default     = null
}

variable "images" {
  description = "Images by their names in the chart, such as `operator` and `edge`. A released chart needs none."
  type        = map(string)
  default     = {}
}

variable "values" {
  description = "Further values of the chart, as an object. The chart rejects unknown values."
  type        = any
  default     = {}
}

variable "timeout_seconds" {
  description = "Longest wait for the operator to become ready."
  type        = number
  default     = 300
}
