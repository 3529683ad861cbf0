# A JobTracker that is not ready still tells who owns what, so its name must resolve.
apiVersion: v1
kind: Service
metadata:
  name: job-tracker
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "lts.labels" "job-tracker" }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "lts.labels" "job-tracker" }}
  ports:
    - { name: grpc, port: 7401, targetPort: grpc{{ if not .Values.access.enabled }}, appProtocol: kubernetes.io/h2c{{ end }} }
---
{{ include "lts.budget" (dict "root" $ "name" "job-tracker") }}
---
# A StatefulSet for its stable names. The queues are in PostgreSQL.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: job-tracker
  namespace: {{ $.Release.Namespace }}
  labels: {{ include "lts.labels" "job-tracker" }}
spec:
  serviceName: job-tracker
  replicas: {{ .Values.tracker.replicas }}
  podManagementPolicy: Parallel
  {{- $env := dict
    "LTS_LISTEN" (print .Values.listenHost ":7401")
    "LTS_ADVERTISE" "$(POD_NAME).job-tracker.$(POD_NAMESPACE).svc:7401"
    "LTS_STORE" "postgres"
    "LTS_POSTGRES_URL" .Values.postgres.url
    "LTS_POSTGRES_PASSWORD_FILE" "/secrets/password" }}
  {{- include "lts.workload" (dict "root" . "name" "job-tracker" "command" "job-tracker" "values" .Values.tracker
    "access" "tracker" "env" $env "port" 7401) | nindent 2 }}
