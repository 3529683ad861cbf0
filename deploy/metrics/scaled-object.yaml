# Generated from deploy/chart by `npm run manifests`.
# The trigger that asks for more replicas wins. The StatefulSet must have no `replicas`, or each apply resets the number.
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: task-tracker
  namespace: lts
spec:
  scaleTargetRef: { kind: StatefulSet, name: task-tracker }
  # With one worker, the group always has its series.
  minReplicaCount: 1
  maxReplicaCount: 20
  triggers:
    # One replica for every 64 jobs that run or could run: the --work-threads of a worker.
    - type: prometheus
      name: backlog
      metricType: AverageValue
      metadata:
        serverAddress: http://prometheus-operated.monitoring:9090
        query: >-
          max(lts_slots{namespace=~"lts|",node_group="demo",state="busy"})
          + max(lts_jobs{namespace=~"lts|",node_group="demo",state="ready"}) * (1 - max(lts_group_paused{namespace=~"lts|",node_group="demo"}))
        threshold: "64"
        # A group has no series while it moves. That must not count as an empty queue.
        ignoreNullValues: "false"
    # More replicas while the oldest job has waited for more than 60 s and no slot is free. A blocked worker has no free slot.
    - type: prometheus
      name: age
      metricType: Value
      metadata:
        serverAddress: http://prometheus-operated.monitoring:9090
        query: >-
          max(lts_ready_oldest_age_seconds{namespace=~"lts|",node_group="demo"})
          * (max(lts_slots{namespace=~"lts|",node_group="demo",state="free"}) == bool 0) * (1 - max(lts_group_paused{namespace=~"lts|",node_group="demo"}))
        threshold: "60"
        ignoreNullValues: "false"
