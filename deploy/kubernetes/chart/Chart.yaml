apiVersion: v2
name: strongroom
description: A distributed, replicated secrets vault
type: application
version: 0.5.0
appVersion: 0.5.0
