# An example to start from: kubectl apply -k deploy/kubernetes
# Before: build and push the image and name it below, name your ZooKeeper and PostgreSQL in external.yaml, and
#   kubectl -n lts create secret generic lts-postgres --from-literal=password=...
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: lts
resources:
  - namespace.yaml
  - external.yaml
  - settings.yaml
  - job-tracker.yaml
  - job-client.yaml
  - console.yaml
  - task-tracker.yaml
  - agent.yaml
  - network-policy.yaml
images:
  - name: light-task-scheduler
    newName: registry.example.com/light-task-scheduler
    newTag: 0.23.0
