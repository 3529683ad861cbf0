# Generated from deploy/chart by `npm run manifests`.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: lts
  namespace: lts
spec:
  # Rules and dashboard expect a job name that begins with lts.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: { app.kubernetes.io/name: lts }
  podMetricsEndpoints:
    - port: metrics
      interval: 15s
