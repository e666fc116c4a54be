{{/* The client that the notes show and helm test uses. It is empty if the chart generates none. */}}
{{- define "hypersync.exampleClient" -}}
{{- $clients := include "hypersync.clients" . | fromJson | keys | sortAlpha }}
{{- if and $clients (include "hypersync.mayGenerate" .) }}{{ ternary "admin" (first $clients) (has "admin" $clients) }}{{ end }}
{{- end }}

{{/* The pod of helm test. It stays until the next test, so that its log can be read. */}}
{{- define "hypersync.testPod" -}}
{{- $name := include "hypersync.name" . }}
{{- $client := include "hypersync.exampleClient" . }}
{{- /* A service mesh's ordinary sidecar would keep the pod running. */}}
{{- $labels := dict "sidecar.istio.io/inject" "false" "kuma.io/sidecar-injection" "disabled" }}
{{- $annotations := dict "helm.sh/hook" "test" "linkerd.io/inject" "disabled" "consul.hashicorp.com/connect-inject" "false" -}}
apiVersion: v1
kind: Pod
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (print $name "-cluster-test") "app" "hypersync-test" "labels" $labels "annotations" $annotations) }}
spec:
  {{- include "hypersync.pod" . | nindent 2 }}
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- with (.Values.affinity | default dict).nodeAffinity }}
  affinity: { nodeAffinity: {{ toJson . }} }
  {{- end }}
  containers:
    - name: test
      {{- include "hypersync.container" . | nindent 6 }}
      {{- /* The script is an argument, so that the test is one object. Kubernetes expands $(NAME) in arguments. */}}
      command: [node, --input-type=module-typescript, --eval, {{ .Files.Get "files/check-cluster.ts" | replace "$" "$$" | toJson }}]
      args: ["https://{{ include "hypersync.service" . }}.{{ .Release.Namespace }}.svc:8443", {{ $name }}-client, /client, "60"]
      resources: {{ toJson .Values.rollout.resources }}
      {{- with $client }}
      volumeMounts: [{ name: client, mountPath: /client, readOnly: true }]
  volumes:
    - name: client
      # The Secret is missing if the identities are the user's own.
      secret:
        secretName: {{ $name }}-client-{{ . }}
        optional: true
        items: [{ key: ca.crt, path: ca.crt }, { key: token, path: token }]
      {{- end }}
{{- end }}
