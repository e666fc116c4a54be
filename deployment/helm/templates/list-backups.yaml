{{- include "hypersync.defaults" . -}}
{{- $arguments := list "list" }}
{{- range list .Values.backups.to .Values.restore.from | compact | uniq }}{{ $arguments = append $arguments (print "--from=" .) }}{{ end }}
{{- if rest $arguments }}
{{- $name := include "hypersync.name" . }}
{{- $license := include "hypersync.licenseSecret" . }}
{{- /* The name of a CronJob has at most 52 characters. */}}
{{- $prefix := ternary $name (print (trunc 30 $name) "-" (sha256sum $name | trunc 8)) (le (len $name) 39) }}
# It never runs by itself. kubectl create job --from=cronjob/NAME lists the backups, and needs no member.
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "hypersync.metadata" (dict "root" . "name" (print $prefix "-list-backups") "app" "hypersync-list-backups" "annotations" (dict "argocd.argoproj.io/ignore-healthcheck" "true")) }}
spec:
  schedule: "@yearly"
  suspend: true
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        {{- /* A service mesh's sidecar would keep the Job running. */}}
        {{- $labels := merge (dict "sidecar.istio.io/inject" "false" "kuma.io/sidecar-injection" "disabled") (.Values.podLabels | default dict) }}
        {{- $annotations := merge (dict "linkerd.io/inject" "disabled" "consul.hashicorp.com/connect-inject" "false") (.Values.podAnnotations | default dict) }}
        metadata: {{- include "hypersync.metadata" (dict "root" . "app" "hypersync-list-backups" "labels" $labels "annotations" $annotations) | indent 4 | trimPrefix "    " }}
        spec:
          restartPolicy: Never
          {{- include "hypersync.pod" . | nindent 10 }}
          automountServiceAccountToken: false
          {{- if or .Values.rollout.job .Values.endpointSlices .Values.serviceAccount.name }}
          # The bucket may know the members by their account.
          serviceAccountName: {{ include "hypersync.account" . | quote }}
          serviceAccount: {{ include "hypersync.account" . | quote }}
          {{- end }}
          {{- with (.Values.affinity | default dict).nodeAffinity }}
          affinity: { nodeAffinity: {{ toJson . }} }
          {{- end }}
          containers:
            - name: list
              {{- $env := include "hypersync.installEnv" . }}
              {{- if .Values.install.ca }}{{ $env = print $env "\n- { name: NODE_EXTRA_CA_CERTS, value: /settings/files/extra-ca.crt }" }}{{ end }}
              {{- /* As in the members' pods, only a proxy in extraEnv applies to the bucket. */}}
              {{- if and .Values.install.proxy (not (contains `"name":"HTTPS_PROXY"` (toJson .Values.extraEnv))) }}
              {{- $env = print $env "\n- { name: PROXY_IS_FOR_INSTALLER, value: \"true\" }" }}
              {{- end }}
              {{- include "hypersync.backupCommand" (list . $arguments $env) | nindent 14 }}
              {{- include "hypersync.installMounts" . | nindent 14 }}
                {{- if .Values.backups.credentialsSecret }}
                - { name: bucket, mountPath: /bucket, readOnly: true }
                {{- end }}
          volumes:
            - { name: installation, emptyDir: {} }
            - { name: data, emptyDir: {} }
            - { name: tmp, emptyDir: {} }
            - name: settings
              projected:
                sources:
                  - configMap: { name: {{ $name }}-rollout, items: [{ key: backups.sh, path: backups.sh }] }
                  {{- with include "hypersync.files" . | fromJson }}
                  - configMap:
                      name: {{ $name }}-node-files
                      items:
                        {{- range $file, $_ := . }}
                        - {{ dict "key" $file "path" (print "files/" $file) | toJson }}
                        {{- end }}
                  {{- end }}
            {{- range $volume, $secret := dict "license" $license "mirror" .Values.install.tokenSecret "bucket" .Values.backups.credentialsSecret }}
            {{- if $secret }}
            - { name: {{ $volume }}, secret: { secretName: {{ quote $secret }}, defaultMode: 288, optional: true } }
            {{- end }}
            {{- end }}
            {{- range .Values.extraVolumes }}
            - {{ toJson . }}
            {{- end }}
{{- end }}
