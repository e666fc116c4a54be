{{- include "hypersync.defaults" . -}}
{{- include "hypersync.checks" . -}}
{{- include "hypersync.scheduleChecks" . -}}
{{- $name := include "hypersync.name" . }}
{{- $selector := include "hypersync.selector" (list . "hypersync") | fromJson }}
{{- $license := include "hypersync.licenseSecret" . }}
{{- $certificates := ternary "" "/certificates" (empty .Values.certManager.issuer.name) }}
{{- $hasBackups := or .Values.backups.to (include "hypersync.restores" .) }}
{{- $declaresReplicas := include "hypersync.declaresReplicas" . }}
{{- $annotations := dict }}
{{- if .Values.rollout.job }}
{{- $key := ternary "hypersync/desired" "hypersync/rollout" (empty $declaresReplicas) }}
{{- $annotations = dict "hypersync/change" (include "hypersync.change" .) $key (include "hypersync.rolloutSettings" . | fromYaml | toJson) }}
{{- end }}
{{- $settings := print (include "hypersync.scriptsDigest" .) (include "hypersync.nodeValues" .) (include "hypersync.files" .) | sha256sum }}
{{- $podAnnotations := merge (dict "kubectl.kubernetes.io/default-container" "node" "hypersync/settings" $settings) (.Values.podAnnotations | default dict) }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "hypersync.metadata" (dict "root" . "name" $name "annotations" $annotations) }}
spec:
  serviceName: {{ $name }}-peers
  {{- if $declaresReplicas }}
  replicas: {{ .Values.replicas }}
  {{- else }}
  # The rollout sets replicas, because it must remove a member before Kubernetes deletes its pod.
  {{- end }}
  # Start pods in parallel, because none is ready without a quorum.
  podManagementPolicy: Parallel
  # With that policy, a RollingUpdate deletes a ready pod even while another is down. rollout.yaml replaces pods instead.
  {{- if include "hypersync.convertsStrategy" . }}
  updateStrategy: { type: RollingUpdate, rollingUpdate: { partition: {{ .Values.replicas }} } }
  {{- else }}
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  {{- end }}
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata: {{- include "hypersync.metadata" (dict "root" . "labels" .Values.podLabels "annotations" $podAnnotations) }}
    spec:
      {{- include "hypersync.pod" . | nindent 6 }}
      automountServiceAccountToken: {{ or .Values.rollout.job .Values.endpointSlices }}
      {{- if or .Values.rollout.job .Values.endpointSlices .Values.serviceAccount.name }}
      serviceAccountName: {{ include "hypersync.account" . | quote }}
      # Kubernetes fills each of the two from the other, so a rollback can remove the account only if it removes both.
      serviceAccount: {{ include "hypersync.account" . | quote }}
      {{- end }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      affinity:
        {{- range $kind, $rules := .Values.affinity }}
        {{ $kind }}: {{ toJson $rules }}
        {{- end }}
        {{- if not (hasKey (.Values.affinity | default dict) "podAntiAffinity") }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ toJson $selector }}
        {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ set (deepCopy .) "labelSelector" (.labelSelector | default (dict "matchLabels" $selector)) | toJson }}
        {{- end }}
      {{- end }}
      initContainers:
        # Copies this pod's keys out of the shared Secret, so the node container never sees other nodes' keys.
        - name: identity
          command: [sh, /chart/prepare.sh, {{ quote $certificates }}]
          {{- include "hypersync.identityContainer" . | nindent 10 }}
            - { name: chart, mountPath: /chart, readOnly: true }
            - { name: chart-files, mountPath: /files, readOnly: true }
            - { name: settings, mountPath: /settings }
            - { name: data, mountPath: /var/lib/hypersync-node, readOnly: true }
        - name: install
          {{- include "hypersync.container" . | nindent 10 }}
          command: [hypersync-install]
          {{- include "hypersync.env" (list . (include "hypersync.installEnv" .)) | nindent 10 }}
          # A ResourceQuota requires these on every container. Init containers run in sequence, so they add nothing.
          resources: {{ toJson .Values.resources }}
          {{- include "hypersync.installMounts" . | nindent 10 }}
      containers:
        - name: node
          {{- include "hypersync.container" . | nindent 10 }}
          command: [sh, /settings/start.sh]
          {{- include "hypersync.env" (list . (include "hypersync.nodeEnv" .)) | nindent 10 }}
          ports:
            - { name: peers, containerPort: 7000 }
            - { name: clients, containerPort: 7100 }
            - { name: api, containerPort: 8443 }
            {{- if .Values.etcd.enabled }}
            - { name: etcd, containerPort: 2379 }
            {{- end }}
          {{- if .Values.rollout.job }}
          lifecycle:
            preStop: { exec: { command: [node, /settings/pre-stop.mjs, {{ quote $name }}] } }
          {{- end }}
          # Allows 30 minutes, because a node that joins a running cluster waits until it is added as a member.
          startupProbe:
            httpGet: { path: /startupz, port: api, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: { path: /livez, port: api, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          readinessProbe:
            httpGet: { path: /readyz, port: api, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 5
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: installation, mountPath: /var/lib/hypersync, readOnly: true }
            - { name: data, mountPath: /var/lib/hypersync-node }
            - { name: identity, mountPath: /etc/hypersync, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            - { name: run, mountPath: /run/hypersync }
            {{- if .Values.rollout.job }}
            - { name: record, mountPath: /record, readOnly: true }
            {{- end }}
            {{- if .Values.backups.to }}
            - { name: backup-staging, mountPath: /var/lib/hypersync-backups, readOnly: true }
            {{- end }}
            {{- include "hypersync.sharedMounts" . | nindent 12 }}
        # Copies renewed certificates and changed tokens. The node notices them and reloads.
        - name: identity-refresh
          command: [sh, /settings/copy-identity.sh, /settings/identities, {{ quote $certificates }}, /etc/hypersync, "2"]
          {{- include "hypersync.identityContainer" . | nindent 10 }}
            - { name: settings, mountPath: /settings, readOnly: true }
        {{- if $license }}
        # Saves the license's successor when the vendor has published one. The node notices it without a restart.
        - name: license
          {{- include "hypersync.container" . | nindent 10 }}
          command: [sh, /settings/watch-license.sh]
          {{- include "hypersync.env" (list . (include "hypersync.sourceEnv" .)) | nindent 10 }}
          resources:
            requests: { cpu: 5m, memory: 16Mi }
            limits: { cpu: 500m, memory: 512Mi }
          {{- include "hypersync.installMounts" . | nindent 10 }}
        {{- end }}
        {{- with .Values.backups }}
        {{- if .to }}
        - name: backups
          {{- $arguments := list "schedule" (print "--to=" .to) (print "--every=" .every) (print "--keep=" .keep) }}
          {{- with .at }}{{ $arguments = append $arguments (print "--at=" .) }}{{ end }}
          {{- with .keysTo }}{{ $arguments = append $arguments (print "--keys-to=" .) }}{{ end }}
          {{- with .passphraseFile }}{{ $arguments = append $arguments (print "--passphrase-file=" .) }}{{ end }}
          {{- include "hypersync.backupContainer" (list $ $arguments) | nindent 10 }}
        {{- end }}
        {{- end }}
        {{- with .Values.restore }}
        {{- if include "hypersync.restores" $ }}
        # Keeps the pod out of the client Service until a new cluster has been restored.
        - name: restore
          startupProbe:
            exec: { command: [test, -e, /tmp/restored] }
            periodSeconds: 2
            failureThreshold: 43200
          {{- $arguments := list "restore" (.backup | default "latest") (print "--from=" (.from | default $.Values.backups.to)) }}
          {{- with $.Values.backups.to }}{{ $arguments = append $arguments (print "--to=" .) }}{{ end }}
          {{- $arguments = concat $arguments (.args | default list | compact) }}
          {{- with $.Values.backups.keysTo }}{{ $arguments = append $arguments (print "--keys-from=" .) }}{{ end }}
          {{- with $.Values.backups.passphraseFile }}{{ $arguments = append $arguments (print "--passphrase-file=" .) }}{{ end }}
          {{- include "hypersync.backupContainer" (list $ $arguments) | nindent 10 }}
            - { name: data, mountPath: /var/lib/hypersync-node }
        {{- end }}
        {{- end }}
      volumes:
        # defaultMode 288 is octal 0440.
        - { name: identity, emptyDir: { medium: Memory } }
        - { name: tmp, emptyDir: {} }
        - { name: identities, secret: { secretName: {{ .Values.identitiesSecret | quote }}, defaultMode: 288, optional: true } }
        {{- if include "hypersync.mayGenerate" . }}
        - { name: generated, secret: { secretName: {{ $name }}-members, defaultMode: 288, optional: true } }
        {{- end }}
        {{- if $certificates }}
        - name: certificates
          projected:
            defaultMode: 288
            # The Secrets are optional, so that a pod does not depend on the certificates of the others. The list is
            # rounded up, so that most changes of replicas replace no pod.
            sources:
              {{- range until (div (add .Values.replicas 7) 8 | mul 8 | int) }}
              {{- $pod := printf "%s-%d" $name . }}
              - secret:
                  name: {{ $pod }}-tls
                  optional: true
                  items:
                    - { key: tls.crt, path: {{ $pod }}.node.crt }
                    - { key: tls.key, path: {{ $pod }}.node.key }
                    - { key: ca.crt, path: {{ $pod }}.ca.crt }
              {{- end }}
        {{- end }}
        {{- range $volume, $secret := dict "license" $license "mirror" .Values.install.tokenSecret }}
        {{- if $secret }}
        - { name: {{ $volume }}, secret: { secretName: {{ quote $secret }}, defaultMode: 288 } }
        {{- end }}
        {{- end }}
        - { name: chart, configMap: { name: {{ $name }}-rollout } }
        - { name: chart-files, configMap: { name: {{ $name }}-node-files } }
        - { name: settings, emptyDir: {} }
        - { name: run, emptyDir: {} }
        {{- if .Values.rollout.job }}
        - name: record
          projected:
            sources:
              - configMap: { name: {{ $name }}-cluster, optional: true }
              - downwardAPI:
                  items: [{ path: digest, fieldRef: { fieldPath: "metadata.annotations['hypersync/record']" } }]
        {{- end }}
        {{- if and $hasBackups .Values.backups.credentialsSecret }}
        # A missing Secret must fail the backups, and not keep the node from starting.
        - { name: bucket, secret: { secretName: {{ quote .Values.backups.credentialsSecret }}, defaultMode: 288, optional: true } }
        {{- end }}
        {{- if and $hasBackups (not (include "hypersync.hasOwnStaging" .)) }}
        - { name: backup-staging, emptyDir: {} }
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    {{- include "hypersync.claimTemplates" . }}
