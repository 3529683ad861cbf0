apiVersion: v1
kind: Namespace
metadata:
  name: lts
  labels:
    # Nothing here needs more.
    pod-security.kubernetes.io/enforce: restricted
---
# Nobody may connect, unless network-policy.yaml allows it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: deny-all-ingress
  namespace: lts
spec:
  podSelector: {}
  policyTypes: [Ingress]
