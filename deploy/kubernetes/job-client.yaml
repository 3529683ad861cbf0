# The address for applications: job-client.lts:7400. gRPC keeps one connection, which stays with one gateway: clients that
# send much should balance by themselves (dns:/// and round_robin on the headless Service) or go through a gRPC proxy.
apiVersion: v1
kind: Service
metadata:
  name: job-client
  namespace: lts
  labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
spec:
  selector: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
  ports:
    - { name: grpc, port: 7400, targetPort: grpc, appProtocol: kubernetes.io/h2c }
---
apiVersion: v1
kind: Service
metadata:
  name: job-client-headless
  namespace: lts
  labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
spec:
  clusterIP: None
  selector: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
  ports:
    - { name: grpc, port: 7400, targetPort: grpc, appProtocol: kubernetes.io/h2c }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: job-client
  namespace: lts
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
---
# A StatefulSet for the disk: jobs that no tracker took in time lie there, and the same node sends them later.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: job-client
  namespace: lts
  labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
spec:
  serviceName: job-client-headless
  replicas: 2
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
  template:
    metadata:
      labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
    spec:
      # The pause of preStop, then SIGTERM drains: calls are answered and stored jobs are sent, within 20 s.
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
      containers:
        - name: job-client
          image: light-task-scheduler
          args: [job-client]
          envFrom:
            - configMapRef: { name: lts-settings }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: LTS_NODE_ID, value: $(POD_NAME) }
            - { name: LTS_LISTEN, value: "0.0.0.0:7400" }
            - { name: LTS_ADVERTISE, value: "$(POD_NAME).job-client-headless:7400" }
          # Kubernetes takes the pod out of the Service while it stops it, not before: until that has reached every node the
          # gateway goes on taking calls.
          lifecycle:
            preStop:
              exec: { command: [sleep, "5"] }
          ports:
            - { name: grpc, containerPort: 7400 }
            - { name: metrics, containerPort: 7490 }
          # Ready while a tracker answers or its disk has room for jobs.
          startupProbe:
            grpc: { port: 7400 }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            grpc: { port: 7400 }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            grpc: { port: 7400, service: ready }
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: { cpu: 250m, memory: 256Mi }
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
