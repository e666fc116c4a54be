# The usage metrics name customers, so they are reachable only at a pod's own address.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{ include "registry.labels" . }}
spec:
  selector: {{ include "registry.labels" . }}
  ports: [{ name: http, port: 80, targetPort: http }]
