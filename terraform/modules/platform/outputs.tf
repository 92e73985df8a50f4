output "name" {
  description = "Name of the application. With `wait`, a resource that uses an output starts when the application is ready."
  value       = local.name
  depends_on  = [kubernetes_manifest.this, terraform_data.ready]
}

output "namespace" {
  description = "Namespace of the application."
  value       = local.namespace
  depends_on  = [kubernetes_manifest.this, terraform_data.ready]
}
