variable "file" {
  description = "Path of a YAML file with one AppPlatform. Set either `file` or `spec`."
  type        = string
  default     = null

  validation {
    condition     = var.file == null ? true : try(yamldecode(file(var.file)).kind, null) == "AppPlatform"
    error_message = "The file must exist and contain one YAML document, of the kind AppPlatform."
  }
}

variable "spec" {
  description = "Spec of the AppPlatform as an object, with the field names of its reference."
  type        = any
  default     = null

  validation {
    condition     = (var.spec == null) != (var.file == null)
    error_message = "Exactly one of `file` and `spec` must be set."
  }
}

variable "name" {
  description = "Name of the application. Null means the name in the file. Another name replaces the application."
  type        = string
  default     = null
}

variable "namespace" {
  description = "An existing namespace. Null means the one in the file, or else `default`. Another one replaces the application."
  type        = string
  default     = null
}

variable "labels" {
  description = "Labels of the AppPlatform, in addition to those in the file."
  type        = map(string)
  default     = {}
}

variable "annotations" {
  description = "Annotations of the AppPlatform, in addition to those in the file."
  type        = map(string)
  default     = {}
}

variable "force_conflicts" {
  description = "Overwrite fields that another tool has set to other values."
  type        = bool
  default     = false
}

variable "wait" {
  description = "Wait after each change until the application is ready. It runs `sh` and `kubectl` with this kubeconfig. Null means no wait."
  type = object({
    kubeconfig = string
    context    = optional(string, "")
    timeout    = optional(string, "10m")
  })
  default = null
}
