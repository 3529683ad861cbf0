{{- range .Values.workers }}
{{- $worker := mergeOverwrite (deepCopy $.Values.workerDefaults) . }}
{{- $name := include "lts.workerName" . }}
---
# Nobody calls a worker: the Service only names the pods.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "lts.labels" $name }}
spec:
  clusterIP: None
  selector: {{ include "lts.labels" $name }}
---
{{ include "lts.budget" (dict "root" $ "name" $name) }}
---
# A StatefulSet for its disks, which keep the results that could not be delivered yet.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "lts.labels" $name }}
spec:
  serviceName: {{ $name }}
  {{- if not $.Values.autoscaling.enabled }}
  replicas: {{ $worker.replicas }}
  {{- end }}
  podManagementPolicy: Parallel
  {{- $env := dict
    "LTS_GROUP" .group
    "LTS_RUNNERS" (required "workers: an entry has no runners" .runners)
    "LTS_WORK_THREADS" $worker.workThreads
    "LTS_SHUTDOWN_GRACE" (printf "%ds" (int $worker.graceSeconds)) }}
  {{- include "lts.workload" (dict "root" $ "name" $name "command" "task-tracker" "values" $worker
    "access" "worker" "env" $env "stopSeconds" (add $worker.graceSeconds 20)) | nindent 2 }}
{{- end }}
