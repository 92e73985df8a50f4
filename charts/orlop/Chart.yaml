apiVersion: v2
name: orlop
description: The operator of Orlop, which runs whole applications from one YAML file.
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.33.0-0"
home: https://orlop.dev
keywords: [operator, application, blue-green]
