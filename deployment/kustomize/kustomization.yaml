# For what the chart has no value for, and for those who apply with kubectl or by GitOps. Copy this folder; ../README.md has the commands.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# What helm template prints.
resources: [chart.yaml]
patches:
  # The chart only prefers different machines. This demands three zones, evenly filled: the loss of one leaves a majority.
  - target: { kind: StatefulSet }
    patch: |
      - op: add
        path: /spec/template/spec/topologySpreadConstraints
        value:
          - topologyKey: topology.kubernetes.io/zone
            maxSkew: 1
            minDomains: 3
            whenUnsatisfiable: DoNotSchedule
      - op: copy
        from: /spec/selector
        path: /spec/template/spec/topologySpreadConstraints/0/labelSelector
