apiVersion: v2
name: cloudlicenses-operator
description: Keeps API keys of cloudlicenses in Secrets, and gives pods their seats
type: application
version: 1.2.0
appVersion: 1.2.0
kubeVersion: ">=1.30.0-0"
