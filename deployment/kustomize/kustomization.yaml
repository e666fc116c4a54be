# For settings that the chart has no value for, and for kubectl or GitOps workflows. Copy this directory and follow
# the manual's page on Kubernetes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# The output of helm template.
resources: [chart.yaml]
patches:
  # The Job only lets Helm and Argo CD wait. A Job cannot be changed, so it would make a new image or label fail.
  - target: { kind: Job, labelSelector: app.kubernetes.io/name=hypersync-rollout }
    patch: |
      apiVersion: batch/v1
      kind: Job
      metadata: { name: any }
      $patch: delete
  # The chart only prefers separate machines. This requires an even spread over three zones, so that a majority
  # survives the loss of one zone.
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
