{{- $trackers := list }}
{{- range until (int .Values.tracker.replicas) }}
{{- $trackers = append $trackers (printf "job-tracker-%d.job-tracker:7401" .) }}
{{- end }}
{{- $data := dict "LTS_CLUSTER" "default" "LTS_TRACKERS" (join "," $trackers) "LTS_REFLECTION" true }}
{{- $_ := set $data "LTS_PROBE_LISTEN" (print .Values.listenHost ":7491") }}
{{- if eq .Values.registry "zookeeper" }}
{{- if not .Values.zookeeper.login }}{{ $_ = set $data "LTS_ZOOKEEPER" .Values.zookeeper.servers }}{{ end }}
{{- else }}
{{- $_ = set $data "LTS_REGISTRY" "postgres" }}
{{- end }}
{{- if .Values.access.enabled }}
{{- $_ = set $data "LTS_ACCESS" "/access" }}
{{- else }}
{{- $_ = set $data "LTS_INSECURE" true }}
{{- end }}
{{- if or .Values.monitoring.enabled (not .Values.access.enabled) }}
{{- $_ = set $data "LTS_METRICS_LISTEN" (print .Values.listenHost ":7490") }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: lts-settings
  namespace: {{ $.Release.Namespace }}
data:
  {{- range $name, $value := mergeOverwrite $data .Values.settings }}
  {{ $name }}: {{ include "lts.text" $value }}
  {{- end }}
