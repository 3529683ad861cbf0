# The address for applications and for workers in other namespaces.
apiVersion: v1
kind: Service
metadata:
  name: job-client
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "lts.labels" "job-client" }}
  {{- with .Values.gateway.serviceAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.gateway.serviceType }}
  selector: {{ include "lts.labels" "job-client" }}
  ports:
    - { name: grpc, port: 7400, targetPort: grpc{{ if not .Values.access.enabled }}, appProtocol: kubernetes.io/h2c{{ end }} }
    - { name: {{ ternary "https" "http" .Values.access.enabled }}, port: 7470, targetPort: http }
---
# A connection stays with one gateway. Clients that send much can balance over this name, with dns:/// and round_robin.
apiVersion: v1
kind: Service
metadata:
  name: job-client-headless
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "lts.labels" "job-client" }}
spec:
  clusterIP: None
  selector: {{ include "lts.labels" "job-client" }}
  ports:
    - { name: grpc, port: 7400, targetPort: grpc{{ if not .Values.access.enabled }}, appProtocol: kubernetes.io/h2c{{ end }} }
---
{{ include "lts.budget" (dict "root" $ "name" "job-client") }}
---
# A StatefulSet for its disks, which keep the jobs that no JobTracker has accepted yet.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: job-client
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "lts.labels" "job-client" }}
spec:
  serviceName: job-client-headless
  replicas: {{ .Values.gateway.replicas }}
  podManagementPolicy: Parallel
  {{- $env := dict
    "LTS_LISTEN" (print .Values.listenHost ":7400")
    "LTS_HTTP_LISTEN" (print .Values.listenHost ":7470")
    "LTS_ALLOWED_HOSTS" "job-client,job-client.$(POD_NAMESPACE),job-client.$(POD_NAMESPACE).svc,job-client.$(POD_NAMESPACE).svc.cluster.local"
    "LTS_ADVERTISE" "$(POD_NAME).job-client-headless.$(POD_NAMESPACE).svc:7400" }}
  {{- include "lts.workload" (dict "root" . "name" "job-client" "command" "job-client" "values" .Values.gateway
    "access" "gateway" "env" $env "port" 7400 "httpPort" 7470 "balanced" true) | nindent 2 }}
