# Nobody calls a worker: the Service only names the pods of the StatefulSet.
apiVersion: v1
kind: Service
metadata:
  name: task-tracker
  namespace: lts
  labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: task-tracker }
spec:
  clusterIP: None
  selector: { app.kubernetes.io/name: lts, app.kubernetes.io/component: task-tracker }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: task-tracker
  namespace: lts
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: task-tracker }
---
# A StatefulSet for the disk: results that could not be delivered lie there, and a worker that comes back as the same node
# delivers them and gets what it had run at once, without waiting for the grace time of the tracker.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: task-tracker
  namespace: lts
  labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: task-tracker }
spec:
  serviceName: task-tracker
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: task-tracker }
  template:
    metadata:
      labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: task-tracker }
    spec:
      # LTS_GRACE for runs to end, 3 s for aborted ones to stop, 6 s to deliver results, and some to spare.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: task-tracker
          image: light-task-scheduler
          args: [task-tracker]
          envFrom:
            - configMapRef: { name: lts-settings }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: LTS_NODE_ID, value: $(POD_NAME) }
            - { name: LTS_GROUP, value: demo }
            # Samples; yours are part of an image of their own (FROM light-task-scheduler), or mounted.
            - { name: LTS_RUNNERS, value: /app/dist/services/standalone/sample-runners.js }
            - { name: LTS_GRACE, value: 40s }
            - { name: LTS_MAX_BLOCKED, value: 10m }
          ports:
            - { name: metrics, containerPort: 7490 }
          # Alive also without a tracker, which a restart would not mend. Not alive when blocked beyond LTS_MAX_BLOCKED.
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
            requests: { cpu: 500m, memory: 256Mi }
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
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 1Gi }
