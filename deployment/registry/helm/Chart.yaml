apiVersion: v2
name: hyper-registry
description: Stateless HyperSync registry servers that share a tree in an object store
type: application
version: 0.6.0
appVersion: "0.6.0"
kubeVersion: ">=1.25.0-0"
