{{- if not (has .Values.registry (list "postgres" "zookeeper")) }}
{{- fail "registry must be postgres or zookeeper" }}
{{- end }}
{{- if and (not .Values.access.enabled) (or .Values.ingress.enabled (ne .Values.gateway.serviceType "ClusterIP")) }}
{{- fail "ingress and gateway.serviceType need access.enabled: without it, every caller may do everything" }}
{{- end }}
{{- if and .Values.access.enabled .Values.autoscaling.enabled (not .Values.monitoring.enabled) }}
{{- fail "with access, autoscaling needs monitoring.enabled: without it, the pods serve no metrics" }}
{{- end }}
{{- if hasKey .Values.settings "LTS_SHUTDOWN_GRACE" }}
{{- fail "set graceSeconds of the workers in place of settings.LTS_SHUTDOWN_GRACE, because Kubernetes must know it too" }}
{{- end }}
{{- $running := lookup "v1" "ConfigMap" .Release.Namespace "lts-settings" }}
{{- if and .Values.access.enabled $running (not (dig "data" "LTS_ACCESS" "" $running)) (not (hasKey .Values.settings "LTS_ACCEPT_PLAIN_TEXT")) }}
{{- fail "access would cut off the running workers, whose jobs would run twice; add settings.LTS_ACCEPT_PLAIN_TEXT=true, and remove it when all pods are replaced" }}
{{- end }}
{{- $names := list "job-tracker" "job-client" "job-client-headless" "console" "agent" }}
{{- range .Values.workers }}
{{- $name := include "lts.workerName" . }}
{{- if or (has $name $names) (not (regexMatch "^[a-z]([a-z0-9-]{0,50}[a-z0-9])?$" $name)) }}
{{- fail (printf "workers: the name %s is taken or invalid; give the entry a name of up to 52 of a-z 0-9 -" $name) }}
{{- end }}
{{- $worker := mergeOverwrite (deepCopy $.Values.workerDefaults) . }}
{{- range $variable, $value := dict "LTS_SHUTDOWN_GRACE" "graceSeconds" "LTS_WORK_THREADS" "workThreads" "LTS_GROUP" "group" }}
{{- if hasKey $worker.settings $variable }}
{{- fail (printf "workers: set %s of %s in place of %s, because Kubernetes must know it too" $value $name $variable) }}
{{- end }}
{{- end }}
{{- $names = append $names $name }}
{{- end }}
