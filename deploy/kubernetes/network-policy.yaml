# Generated from deploy/chart by `npm run manifests`.
# JobTrackers serve the other pods of the deployment.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: job-tracker
  namespace: lts
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-tracker }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: 7401 }
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: lts }
---
# Gateway and console also serve applications and workers after: kubectl label namespace shop lts-client=true
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: job-client
  namespace: lts
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: job-client }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: 7400 }
        - { protocol: TCP, port: 7470 }
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: lts }
        - namespaceSelector:
            matchLabels: { lts-client: "true" }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: console
  namespace: lts
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: lts, app.kubernetes.io/component: console }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: 7480 }
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: lts }
        - namespaceSelector:
            matchLabels: { lts-client: "true" }
---
# Closes all other ports. Prometheus gets in after: kubectl label namespace monitoring lts-monitoring=true
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: metrics
  namespace: lts
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: lts }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: 7490 }
      from:
        - namespaceSelector:
            matchLabels: { lts-monitoring: "true" }
