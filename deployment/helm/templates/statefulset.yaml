apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name | quote }}
  labels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.replicas }}
  # Start pods in parallel, because none is ready without a quorum. Updates still roll one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
  template:
    metadata:
      labels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
    spec:
      automountServiceAccountToken: {{ .Values.endpointSlices }}
      {{- if .Values.endpointSlices }}
      serviceAccountName: {{ .Release.Name | quote }}
      {{- end }}
      {{- if .Values.image.pullSecret }}
      imagePullSecrets: [{ name: {{ .Values.image.pullSecret | quote }} }]
      {{- end }}
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
      initContainers:
        # Copies this pod's keys out of the shared Secret, so the node container never sees other nodes' keys.
        - name: identity
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - sh
            - -ec
            - |
              for file in node.yaml node.crt node.key ca.crt signing.key; do
                install -m 0400 "/identities/$POD_NAME.$file" "/etc/hypersync/$file"
              done
              install -m 0400 /identities/api.tokens /etc/hypersync/api.tokens
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          # A ResourceQuota requires these on every container. Init containers run in sequence, so they add nothing.
          resources: &needed
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext: &confined
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: identities, mountPath: /identities, readOnly: true }
            - { name: identity, mountPath: /etc/hypersync }
        - name: install
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [hypersync-install]
          env:
            - { name: HYPERSYNC_TIER, value: {{ .Values.tier | quote }} }
            - { name: HYPERSYNC_REVISION, value: {{ .Values.revision | int64 | quote }} }
            - { name: HYPERSYNC_ALLOW_LOSS, value: {{ .Values.allowLoss | quote }} }
            {{- if .Values.licenseSecret }}
            - { name: HYPERSYNC_LICENSE, value: /license/license.jwt }
            {{- end }}
          resources: *needed
          securityContext: *confined
          volumeMounts:
            - { name: installation, mountPath: /var/lib/hypersync }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.licenseSecret }}
            - { name: license, mountPath: /license, readOnly: true }
            {{- end }}
      containers:
        - name: node
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [hypersync, serve]
          env:
            # The kubelet probes from outside the pod. Listening on a non-loopback address requires API tokens.
            - { name: CONSENSUS_API_ADDRESS, value: "0.0.0.0:8443" }
            - { name: CONSENSUS_API_TOKENS, value: /etc/hypersync/api.tokens }
            {{- if .Values.endpointSlices }}
            - { name: CONSENSUS_DISCOVERY, value: "kubernetes:{{ .Release.Name }}-peers" }
            {{- end }}
          ports:
            - { name: peers, containerPort: 7000 }
            - { name: clients, containerPort: 7100 }
            - { name: api, containerPort: 8443 }
          # Allows 30 minutes, because a node that joins a running cluster waits until it is added as a member.
          startupProbe:
            httpGet: { path: /startupz, port: api, scheme: HTTPS }
            periodSeconds: 2
            failureThreshold: 900
          livenessProbe:
            httpGet: { path: /livez, port: api, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: api, scheme: HTTPS }
            periodSeconds: 5
            timeoutSeconds: 5
          resources: *needed
          securityContext: *confined
          volumeMounts:
            - { name: installation, mountPath: /var/lib/hypersync, readOnly: true }
            - { name: data, mountPath: /var/lib/hypersync-node }
            - { name: identity, mountPath: /etc/hypersync, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        # defaultMode 288 is octal 0440.
        - { name: identity, emptyDir: { medium: Memory } }
        - { name: tmp, emptyDir: {} }
        - { name: identities, secret: { secretName: {{ .Values.identitiesSecret | quote }}, defaultMode: 288 } }
        {{- if .Values.licenseSecret }}
        - { name: license, secret: { secretName: {{ .Values.licenseSecret | quote }}, defaultMode: 288 } }
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: installation }
      spec:
        accessModes: [ReadWriteOnce]
        {{- if .Values.storage.className }}
        storageClassName: {{ .Values.storage.className | quote }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.installation }} } }
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- if .Values.storage.className }}
        storageClassName: {{ .Values.storage.className | quote }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.data }} } }
