# Headless Service that gives each pod a DNS name, such as {{ .Release.Name }}-0.{{ .Release.Name }}-peers, for members and clients.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
spec:
  clusterIP: None
  # Members must find each other before any of them can be ready.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: hypersync, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
  ports:
    - { name: peers, port: 7000 }
    - { name: clients, port: 7100 }
    - { name: api, port: 8443 }
