{{- if .Values.monitoring.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: lts
  namespace: {{ $.Release.Namespace }}
  {{- with .Values.monitoring.labels }}
  labels: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  # Rules and dashboard expect a job name that begins with lts.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: { app.kubernetes.io/name: lts }
  podMetricsEndpoints:
    - port: metrics
      interval: 15s
      {{- if .Values.access.enabled }}
      authorization: { credentials: { name: {{ .Values.existingSecret }}, key: metrics-token } }
    - port: metrics-tls
      interval: 15s
      authorization: { credentials: { name: {{ .Values.existingSecret }}, key: metrics-token } }
      scheme: https
      tlsConfig:
        serverName: server.lts.internal
        ca: { secret: { name: {{ .Values.access.secrets.tracker }}, key: ca.crt } }
      {{- end }}
{{- end }}
