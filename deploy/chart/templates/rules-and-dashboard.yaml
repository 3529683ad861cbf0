{{- if .Values.monitoring.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: lts
  namespace: {{ $.Release.Namespace }}
  {{- with .Values.monitoring.labels }}
  labels: {{- toYaml . | nindent 4 }}
  {{- end }}
spec: {{- .Files.Get "files/rules.yaml" | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: lts-dashboard
  namespace: {{ $.Release.Namespace }}
  labels: { grafana_dashboard: "1" }
data:
  lts.json: {{ .Files.Get "files/dashboard.json" | quote }}
{{- end }}
