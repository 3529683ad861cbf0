# Coordinates the workflows and shards of groups whose workers are in other languages.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: agent
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "lts.labels" "agent" }}
spec:
  replicas: {{ .Values.agent.replicas }}
  {{- include "lts.workload" (dict "root" . "name" "agent" "command" "agent" "values" .Values.agent
    "access" "worker" "env" (dict "LTS_COORDINATE" "*")) | nindent 2 }}
