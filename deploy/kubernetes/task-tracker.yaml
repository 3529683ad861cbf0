# Generated from deploy/chart by `npm run manifests`.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: task-tracker
  namespace: lts
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: task-tracker }
---
# Nobody calls a worker: the Service only names the pods.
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
# A StatefulSet for its disks, which keep the results that could not be delivered yet.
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
      terminationGracePeriodSeconds: 60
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
            matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: task-tracker }
      containers:
        - name: task-tracker
          image: light-task-scheduler:0.26.0
          args: [task-tracker]
          envFrom:
            - configMapRef: { name: lts-settings }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: LTS_GROUP, value: "demo" }
            - { name: LTS_NODE_ID, value: "$(POD_NAME)" }
            - { name: LTS_RUNNERS, value: "/app/dist/services/standalone/sample-runners.js" }
            - { name: LTS_SHUTDOWN_GRACE, value: "40s" }
            - { name: LTS_WORK_THREADS, value: "64" }
          ports:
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
              cpu: 500m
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
