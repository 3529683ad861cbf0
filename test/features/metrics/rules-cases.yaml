# For `promtool test rules`.
rule_files: [../../../deploy/metrics/rules.yaml]
evaluation_interval: 1m
tests:
  - name: a problem is one alert, also when its group moves with a scrape from both owners
    interval: 1m
    input_series:
      - { series: 'lts_problem{instance="a",kind="NO_WORKER",node_group="mail",severity="critical"}', values: 1x4 stale }
      - { series: 'lts_problem{instance="b",kind="NO_WORKER",node_group="mail",severity="critical"}', values: _x4 1x3 stale }
    alert_rule_test:
      - { eval_time: 1m, alertname: LtsProblem, exp_alerts: [] }
      - eval_time: 4m
        alertname: LtsProblem
        exp_alerts: &noWorker
          - exp_labels: { kind: NO_WORKER, node_group: mail, severity: critical }
            exp_annotations:
              summary: NO_WORKER in group mail
              description: Run "lts problem list", or open the home page of the console, to see the cause.
      - { eval_time: 5m, alertname: LtsProblem, exp_alerts: *noWorker }
      - { eval_time: 8m, alertname: LtsProblem, exp_alerts: [] }

  - name: a problem is no alert while a silence covers all of its kind
    interval: 1m
    input_series:
      - { series: 'lts_problem{instance="a",kind="NO_WORKER",node_group="mail",severity="critical"}', values: 1x4 2x4 }
      - { series: 'lts_problem_silenced{instance="a",kind="NO_WORKER",node_group="mail",severity="critical"}', values: 1x9 }
    alert_rule_test:
      - { eval_time: 4m, alertname: LtsProblem, exp_alerts: [] }
      - { eval_time: 9m, alertname: LtsProblem, exp_alerts: *noWorker }

  - name: a problem of the whole cluster names no group
    interval: 1m
    input_series:
      - { series: 'lts_problem{instance="a",kind="STORE_AWAY",severity="critical"}', values: 1x3 }
      - { series: 'lts_problem{instance="b",kind="STORE_AWAY",severity="critical"}', values: 1x3 }
    alert_rule_test:
      - eval_time: 2m
        alertname: LtsProblem
        exp_alerts:
          - exp_labels: { kind: STORE_AWAY, severity: critical }
            exp_annotations:
              summary: STORE_AWAY
              description: Run "lts problem list", or open the home page of the console, to see the cause.

  - name: one dead tracker is a warning, the last one is critical, and other programs are ignored
    interval: 1m
    input_series:
      - { series: 'lts_partitions{instance="a"}', values: 64 stale }
      - { series: 'lts_partitions{instance="b"}', values: 64x7 stale }
      - { series: 'up{job="lts/lts",instance="a"}', values: 1 0x10 }
      - { series: 'up{job="lts/lts",instance="b"}', values: 1x7 0x3 }
      - { series: 'up{job="node",instance="c"}', values: 0x10 }
    alert_rule_test:
      - { eval_time: 3m, alertname: LtsProcessDown, exp_alerts: [] }
      - eval_time: 7m
        alertname: LtsProcessDown
        exp_alerts:
          - exp_labels: { job: lts/lts, instance: a, severity: warning }
            exp_annotations:
              summary: a does not answer scrapes
              description: The process is down or unreachable. The Targets page of Prometheus shows the error.
      - { eval_time: 7m, alertname: LtsNoTracker, exp_alerts: [] }
      - eval_time: 9m
        alertname: LtsNoTracker
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: No JobTracker reports metrics
              description: Either Prometheus cannot scrape the JobTrackers, or all of them are down. If they are down, no job starts and no schedule fires.
