apiVersion: v2
name: hypersync
description: A cluster that agrees, with signed mechanisms
type: application
version: 0.2.0
appVersion: "0.2.0"
kubeVersion: ">=1.25.0-0"
