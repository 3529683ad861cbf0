# The JobTrackers decide what a problem is, so one rule covers all kinds. The other two cover what dead processes cannot report.
# If one Prometheus scrapes several clusters, add the label that tells them apart to `max by`, and copy LtsNoTracker for each.
groups:
  - name: lts
    rules:
      # Without `max by`, the alert would end and begin again whenever its group moves to another JobTracker.
      - alert: LtsProblem
        expr: max by (kind, node_group, severity) (lts_problem{severity!="info"} unless lts_problem == lts_problem_silenced) > 0
        for: 2m
        annotations:
          summary: "{{ $labels.kind }}{{ with $labels.node_group }} in group {{ . }}{{ end }}"
          description: Run "lts problem list", or open the home page of the console, to see the cause.

      - alert: LtsNoTracker
        expr: absent(lts_partitions)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No JobTracker reports metrics
          description: Either Prometheus cannot scrape the JobTrackers, or all of them are down. If they are down, no job starts and no schedule fires.

      - alert: LtsProcessDown
        expr: up{job=~"lts.*"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes"
          description: The process is down or unreachable. The Targets page of Prometheus shows the error.
