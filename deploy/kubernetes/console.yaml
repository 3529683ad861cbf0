# Generated from deploy/chart by `npm run manifests`.
# The address for browsers.
apiVersion: v1
kind: Service
metadata:
  name: console
  namespace: lts
  labels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: console }
spec:
  selector: { app.kubernetes.io/name: lts, app.kubernetes.io/component: console }
  ports:
    - { name: http, port: 7480, targetPort: http }
---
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
            matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: console }
      containers:
        - name: console
          image: light-task-scheduler:0.26.0
          args: [console]
          envFrom:
            - configMapRef: { name: lts-settings }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: LTS_ALLOWED_HOSTS, value: "console,console.$(POD_NAMESPACE),console.$(POD_NAMESPACE).svc,console.$(POD_NAMESPACE).svc.cluster.local" }
            - { name: LTS_LISTEN, value: "[::]:7480" }
            - { name: LTS_NODE_ID, value: "$(POD_NAME)" }
            - { name: LTS_TARGET, value: "job-client:7400" }
          # A pod is removed from its Service only while it is already stopping.
          lifecycle:
            preStop:
              exec: { command: [sleep, "5"] }
          ports:
            - { name: http, containerPort: 7480 }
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
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 128Mi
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
          emptyDir: { sizeLimit: 100Mi }
