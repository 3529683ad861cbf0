# JobTrackers serve the other pods of the deployment.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: job-tracker
  namespace: {{ $.Release.Namespace }}
spec:
  podSelector:
    matchLabels: {{ include "lts.labels" "job-tracker" }}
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
  namespace: {{ $.Release.Namespace }}
spec:
  podSelector:
    matchLabels: {{ include "lts.labels" "job-client" }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: 7400 }
        - { protocol: TCP, port: 7470 }
      {{- if eq .Values.gateway.serviceType "ClusterIP" }}
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: lts }
        - namespaceSelector:
            matchLabels: { lts-client: "true" }
      {{- end }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: console
  namespace: {{ $.Release.Namespace }}
spec:
  podSelector:
    matchLabels: {{ include "lts.labels" "console" }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - { protocol: TCP, port: 7480 }
      {{- if not .Values.ingress.enabled }}
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: lts }
        - namespaceSelector:
            matchLabels: { lts-client: "true" }
      {{- end }}
---
# Closes all other ports. Prometheus gets in after: kubectl label namespace monitoring lts-monitoring=true
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: metrics
  namespace: {{ $.Release.Namespace }}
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
