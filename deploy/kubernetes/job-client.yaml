# Generated from deploy/chart by `npm run manifests`.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: job-client
  namespace: lts
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
---
# The address for applications and for workers in other namespaces.
apiVersion: v1
kind: Service
metadata:
  name: job-client
  namespace: lts
  labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
spec:
  type: ClusterIP
  selector: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
  ports:
    - { name: grpc, port: 7400, targetPort: grpc, appProtocol: kubernetes.io/h2c }
    - { name: http, port: 7470, targetPort: http }
---
# A connection stays with one gateway. Clients that send much can balance over this name, with dns:/// and round_robin.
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
# A StatefulSet for its disks, which keep the jobs that no JobTracker has accepted yet.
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
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 1000
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
      containers:
        - name: job-client
          image: light-task-scheduler:0.26.0
          args: [job-client]
          envFrom:
            - configMapRef: { name: lts-settings }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: LTS_ADVERTISE, value: "$(POD_NAME).job-client-headless.$(POD_NAMESPACE).svc:7400" }
            - { name: LTS_ALLOWED_HOSTS, value: "job-client,job-client.$(POD_NAMESPACE),job-client.$(POD_NAMESPACE).svc,job-client.$(POD_NAMESPACE).svc.cluster.local" }
            - { name: LTS_HTTP_LISTEN, value: "[::]:7470" }
            - { name: LTS_LISTEN, value: "[::]:7400" }
            - { name: LTS_NODE_ID, value: "$(POD_NAME)" }
          # A pod is removed from its Service only while it is already stopping.
          lifecycle:
            preStop:
              exec: { command: [sleep, "5"] }
          ports:
            - { name: grpc, containerPort: 7400 }
            - { name: http, containerPort: 7470 }
            - { name: metrics, containerPort: 7490 }
            - { name: probes, containerPort: 7491 }
          startupProbe:
            httpGet: { path: /healthz, port: probes }
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: { path: /healthz, port: probes }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          readinessProbe:
            httpGet: { path: /readyz, port: probes }
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 250m
              memory: 256Mi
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
