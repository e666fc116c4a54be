schemaVersion: 1
kind: catalog-entry
id: 'my-mechanism'
title: 'my-mechanism'
guarantee: convergent # must match src/descriptor.ts
weight: light
firstTier: core # this tier and all higher ones include the mechanism
capabilities:
  faults: crash
  tolerates: any
  timing: asynchronous
  finality: none
  leader: false
  linearizable: false
  weights: false
profile: # what one node needs
  cpuCores: 1
  memoryBytes: 268435456
  diskBytes: 1073741824
  networkMbps: 10
  latencyMs: 100
  minNodes: 1
  maxNodes: 9 # 0 means no limit
defaults: # the default configuration, which validateConfig must accept
  gossipMs: 100
