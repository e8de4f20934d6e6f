apiVersion: v2
name: strongroom-secrets
description: Brings secrets from Strongroom to the pods of a cluster
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.29.0-0"
