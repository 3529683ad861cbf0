{{- range .Values.relays }}
{{- $name := printf "relay-%s" .name }}
{{- $relay := mergeOverwrite (deepCopy $.Values.relayDefaults) . }}
{{- $env := dict "LTS_FROM" .from }}
{{- if and $.Values.access.enabled (not $relay.accessSecret) }}
{{- fail (printf "relays: %s needs an accessSecret, with a token that has the role submit for its groups" .name) }}
{{- end }}
{{- with $relay.passwordSecret }}
{{- $_ := set $env "LTS_FROM_PASSWORD_FILE" "/outbox/password" }}
{{- $_ = set $relay "volumes" (append ($relay.volumes | default list) (dict "name" "outbox" "secret" (dict "secretName" .))) }}
{{- $_ = set $relay "volumeMounts" (append ($relay.volumeMounts | default list) (dict "name" "outbox" "mountPath" "/outbox" "readOnly" true)) }}
{{- end }}
---
# Submits the rows of the table lts_submit in the database of an application.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "lts.labels" $name }}
spec:
  replicas: {{ $relay.replicas }}
  {{- include "lts.workload" (dict "root" $ "name" $name "command" "relay" "values" $relay "access" "worker" "env" $env) | nindent 2 }}
{{- end }}
