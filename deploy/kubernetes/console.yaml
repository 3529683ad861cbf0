# The console listens inside its pod only. To open it: kubectl -n lts port-forward deployment/console 7480
# For people without kubectl, give it an access folder (docs/guides/console.md) and a Service.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: console
  namespace: lts
  labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: console }
spec:
  replicas: 1
  selector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: console }
  template:
    metadata:
      labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: console }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: console
          image: light-task-scheduler
          args: [console]
          env:
            - { name: LTS_LISTEN, value: "127.0.0.1:7480" }
            - { name: LTS_TARGET, value: "job-client:7400" }
          livenessProbe:
            exec: { command: [node, -e, "require('node:net').connect(7480, '127.0.0.1', () => process.exit(0))"] }
            initialDelaySeconds: 10
            periodSeconds: 30
            timeoutSeconds: 10
          resources:
            requests: { cpu: 50m, memory: 128Mi }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
