# The address for browsers.
apiVersion: v1
kind: Service
metadata:
  name: console
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "lts.labels" "console" }}
spec:
  selector: {{ include "lts.labels" "console" }}
  ports:
    - { name: {{ ternary "https" "http" .Values.access.enabled }}, port: 7480, targetPort: http }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: console
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "lts.labels" "console" }}
spec:
  replicas: {{ .Values.console.replicas }}
  {{- $env := dict
    "LTS_LISTEN" (print .Values.listenHost ":7480")
    "LTS_TARGET" "job-client:7400"
    "LTS_ALLOWED_HOSTS" "console,console.$(POD_NAMESPACE),console.$(POD_NAMESPACE).svc,console.$(POD_NAMESPACE).svc.cluster.local" }}
  {{- include "lts.workload" (dict "root" . "name" "console" "command" "console" "values" .Values.console
    "access" "gateway" "env" $env "httpPort" 7480 "balanced" true) | nindent 2 }}
