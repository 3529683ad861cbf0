# Generated from deploy/chart by `npm run manifests`.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: job-tracker
  namespace: lts
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-tracker }
---
# A JobTracker that is not ready still tells who owns what, so its name must resolve.
apiVersion: v1
kind: Service
metadata:
  name: job-tracker
  namespace: lts
  labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-tracker }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-tracker }
  ports:
    - { name: grpc, port: 7401, targetPort: grpc, appProtocol: kubernetes.io/h2c }
---
# A StatefulSet for its stable names. The queues are in PostgreSQL.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: job-tracker
  namespace: lts
  labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-tracker }
spec:
  serviceName: job-tracker
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-tracker }
  template:
    metadata:
      labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-tracker }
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
            matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-tracker }
      containers:
        - name: job-tracker
          image: light-task-scheduler:0.26.0
          args: [job-tracker]
          envFrom:
            - configMapRef: { name: lts-settings }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: LTS_ADVERTISE, value: "$(POD_NAME).job-tracker.$(POD_NAMESPACE).svc:7401" }
            - { name: LTS_LISTEN, value: "[::]:7401" }
            - { name: LTS_NODE_ID, value: "$(POD_NAME)" }
            - { name: LTS_POSTGRES_PASSWORD_FILE, value: "/secrets/password" }
            - { name: LTS_POSTGRES_URL, value: "postgres://lts@postgres:5432/lts" }
            - { name: LTS_STORE, value: "postgres" }
          ports:
            - { name: grpc, containerPort: 7401 }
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
              memory: 2Gi
            requests:
              cpu: "1"
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
            - { name: secrets, mountPath: /secrets, readOnly: true }
      volumes:
        - name: tmp
          emptyDir: { sizeLimit: 100Mi }
        - name: data
          emptyDir: { sizeLimit: 100Mi }
        - name: secrets
          secret:
            secretName: lts-postgres
            items:
              - { key: password, path: password }
