apiVersion: v2
name: hyper-registry
description: Stateless HyperSync registry servers that share a tree in an object store
type: application
version: 0.5.0
appVersion: "0.5.0"
kubeVersion: ">=1.25.0-0"
