apiVersion: v2
name: cloudlicenses
description: A cluster of the cloudlicenses license server
type: application
version: 1.2.0
appVersion: 1.2.0
kubeVersion: ">=1.30.0-0"
