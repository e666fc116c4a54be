{{- define "hypersync.claimTemplates" }}
    {{- range $claim := list "installation" "data" }}
    # The API server adds apiVersion and kind, and Argo CD would report that as a difference.
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: { name: {{ $claim }} }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ get $.Values.storage $claim }} } }
    {{- end }}
{{- end }}
