# Name your image below, and your ZooKeeper and PostgreSQL in external.yaml. docs/operations/deploy.md has the steps.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: lts
resources:
  - namespace.yaml
  - external.yaml
  - job-tracker.yaml
  - job-client.yaml
  - console.yaml
  - task-tracker.yaml
  - agent.yaml
  - network-policy.yaml
# The name gets a hash of the content, so a change of the settings rolls the pods.
configMapGenerator:
  - name: lts-settings
    envs: [settings.env]
images:
  - name: light-task-scheduler
    newName: registry.example.com/light-task-scheduler
    newTag: 0.26.0
