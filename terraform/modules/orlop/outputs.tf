output "namespace" {
  description = "Namespace of the operator."
  value       = helm_release.this.namespace
}

output "chart_version" {
  description = "Version of the installed chart."
  value       = helm_release.this.metadata.version
}
