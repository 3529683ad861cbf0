{{- if .Values.monitoring.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: lts
  namespace: {{ $.Release.Namespace }}
  {{- with .Values.monitoring.labels }}
  labels: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- /* Limits each selector to this release: the JobTrackers of another one would hide that these are gone. */}}
{{- $rules := .Files.Get "files/rules.yaml" | fromYaml }}
{{- range $rules.groups }}
{{- range .rules }}
{{- $own := regexReplaceAll `\b(lts_\w+|up)\b(?:\{([^}]*)\})?` .expr (printf "${1}{namespace=%q,${2}}" $.Release.Namespace) }}
{{- $_ := set . "expr" ($own | replace ",}" "}" | replace " by (" " by (namespace, ") }}
{{- end }}
{{- end }}
spec: {{- toYaml $rules | nindent 2 }}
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
