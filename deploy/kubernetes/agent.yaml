# Coordinates the workflows and shards of groups whose workers are in other languages. Its folder has only the health socket.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: agent
  namespace: lts
  labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: agent }
spec:
  replicas: 1
  selector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: agent }
  template:
    metadata:
      labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: agent }
    spec:
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: agent
          image: light-task-scheduler
          args: [agent]
          envFrom:
            - configMapRef: { name: lts-settings }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: LTS_NODE_ID, value: $(POD_NAME) }
            - { name: LTS_COORDINATE, value: "*" }
          ports:
            - { name: metrics, containerPort: 7490 }
          startupProbe:
            exec: { command: [node, /app/dist/services/cli/main.js, node, check, --self] }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 24
          livenessProbe:
            exec: { command: [node, /app/dist/services/cli/main.js, node, check, --self] }
            periodSeconds: 20
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            exec: { command: [node, /app/dist/services/cli/main.js, node, check, --self, --ready] }
            periodSeconds: 10
            timeoutSeconds: 5
          resources:
            requests: { cpu: 100m, memory: 256Mi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: { sizeLimit: 100Mi }
        - name: data
          emptyDir: { sizeLimit: 10Mi }
