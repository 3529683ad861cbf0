# Generated from deploy/chart by `npm run manifests`.
# Coordinates the workflows and shards of groups whose workers are in other languages.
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
            matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: agent }
      containers:
        - name: agent
          image: light-task-scheduler:0.26.0
          args: [agent]
          envFrom:
            - configMapRef: { name: lts-settings }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: LTS_COORDINATE, value: "*" }
            - { name: LTS_NODE_ID, value: "$(POD_NAME)" }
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
              cpu: 100m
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
        - name: data
          emptyDir: { sizeLimit: 100Mi }
