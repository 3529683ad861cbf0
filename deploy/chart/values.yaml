# The image of deploy/Dockerfile, which you build and push.
image:
  repository: light-task-scheduler
  # Default: the version of the chart.
  tag: ""
  pullSecrets: []

# A Secret that you create. Its key `password` is that of PostgreSQL, and can change while the pods run.
existingSecret: lts-postgres

postgres:
  # Without the password.
  url: postgres://lts@postgres:5432/lts

# postgres or zookeeper. See docs/operations/cluster.md before you change it in a running cluster.
registry: postgres

zookeeper:
  servers: zookeeper:2181
  # JobTrackers and gateways log in with the key `zookeeper-login` of the Secret, which has user:password.
  login: false

# TLS and tokens. Each Secret has the files of one folder of `lts access init`.
access:
  enabled: false
  secrets:
    tracker: lts-access-tracker
    gateway: lts-access-gateway
    worker: lts-access-worker

# Variables for all pods, such as LTS_LOG_LEVEL. Each service below takes its own `settings` too.
settings: { LTS_MAX_BLOCKED: 10m }

# Serves IPv4 and IPv6. Use 0.0.0.0 on nodes whose kernel has no IPv6.
listenHost: "[::]"

# Set the three ids to null where the platform assigns them.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  seccompProfile: { type: RuntimeDefault }

# Each service below, and each worker, also takes podAnnotations, podLabels, serviceAccountName, nodeSelector, tolerations,
# affinity, priorityClassName, topologySpreadConstraints, initContainers, sidecars, volumes and volumeMounts. Gateway and
# workers take storageClass, and the gateway serviceAnnotations.
tracker:
  replicas: 3
  resources: { requests: { cpu: "1", memory: 512Mi }, limits: { memory: 2Gi } }

gateway:
  replicas: 2
  # LoadBalancer or NodePort lets in applications and workers from outside the cluster, and needs access.
  serviceType: ClusterIP
  storage: 1Gi
  resources: { requests: { cpu: 250m, memory: 256Mi }, limits: { memory: 1Gi } }

console:
  replicas: 1
  resources: { requests: { cpu: 50m, memory: 128Mi }, limits: { memory: 512Mi } }

agent:
  replicas: 1
  resources: { requests: { cpu: 100m, memory: 256Mi }, limits: { memory: 1Gi } }

# A relay for the outbox of each entry. An entry needs `name`, and `from`, the URL of its database without the password. It
# may have `passwordSecret`, a Secret with the key `password`, and any value of a service. With access it needs `accessSecret`.
relays: []

relayDefaults:
  replicas: 2
  resources: { requests: { cpu: 50m, memory: 128Mi }, limits: { memory: 512Mi } }

# A StatefulSet for each entry. An entry needs `group` and `runners`. It may have `name` (default: task-tracker-GROUP),
# `image`, `accessSecret`, `settings`, `envFrom`, and any value of workerDefaults.
workers:
  - name: task-tracker
    group: demo
    runners: /app/dist/services/standalone/sample-runners.js

workerDefaults:
  # With autoscaling, the minimum.
  replicas: 3
  maxReplicas: 20
  workThreads: 64
  # Time for runs to end when a pod stops.
  graceSeconds: 40
  settings: {}
  storage: 1Gi
  resources: { requests: { cpu: 500m, memory: 256Mi }, limits: { memory: 1Gi } }

# For the console and its HTTP calls. Needs access, so tell your controller that the backend speaks HTTPS.
ingress:
  enabled: false
  host: ""
  className: ""
  annotations: {}
  tlsSecret: ""

# A ScaledObject of KEDA for each entry of `workers`.
autoscaling:
  enabled: false
  prometheus: http://prometheus-operated.monitoring:9090

# A PodMonitor and a PrometheusRule for the Prometheus Operator, and the dashboard as a ConfigMap. With access, scrapes
# send the key `metrics-token` of the Secret.
monitoring:
  enabled: false
  # Labels by which your Prometheus selects them.
  labels: {}
