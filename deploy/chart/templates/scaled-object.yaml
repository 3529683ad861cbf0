{{- if .Values.autoscaling.enabled }}
{{- range .Values.workers }}
{{- $worker := mergeOverwrite (deepCopy $.Values.workerDefaults) . }}
{{- $name := include "lts.workerName" . }}
{{- /* Other releases may have a group of this name. A scrape without the Operator may set no namespace. */}}
{{- $series := printf "namespace=~\"%s|\",node_group=%q" $.Release.Namespace .group }}
---
# The trigger that asks for more replicas wins. The StatefulSet must have no `replicas`, or each apply resets the number.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
spec:
  scaleTargetRef: { kind: StatefulSet, name: {{ $name }} }
  # With one worker, the group always has its series.
  minReplicaCount: {{ max 1 $worker.replicas }}
  maxReplicaCount: {{ $worker.maxReplicas }}
  triggers:
    # One replica for every {{ $worker.workThreads }} jobs that run or could run: the --work-threads of a worker.
    - type: prometheus
      name: backlog
      metricType: AverageValue
      metadata:
        serverAddress: {{ $.Values.autoscaling.prometheus }}
        query: >-
          max(lts_slots{ {{- $series }},state="busy"})
          + max(lts_jobs{ {{- $series }},state="ready"}) * (1 - max(lts_group_paused{ {{- $series }}}))
        threshold: "{{ $worker.workThreads }}"
        # A group has no series while it moves. That must not count as an empty queue.
        ignoreNullValues: "false"
    # More replicas while the oldest job has waited for more than 60 s and no slot is free. A blocked worker has no free slot.
    - type: prometheus
      name: age
      metricType: Value
      metadata:
        serverAddress: {{ $.Values.autoscaling.prometheus }}
        query: >-
          max(lts_ready_oldest_age_seconds{ {{- $series }}})
          * (max(lts_slots{ {{- $series }},state="free"}) == bool 0) * (1 - max(lts_group_paused{ {{- $series }}}))
        threshold: "60"
        ignoreNullValues: "false"
{{- end }}
{{- end }}
