apiVersion: v2
name: hypersync
description: A HyperSync consensus cluster with signed mechanism plugins
type: application
version: 0.6.0
appVersion: "0.6.0"
kubeVersion: ">=1.25.0-0"
keywords: [consensus, raft, paxos, key-value, etcd]
annotations:
  artifacthub.io/license: Apache-2.0
