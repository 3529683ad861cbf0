# Scrapes the cluster of compose.metrics.yaml. Rules and dashboard expect job names that begin with lts.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [rules.yaml]

scrape_configs:
  # With compose.access.yaml, these services use TLS: see docs/operations/monitoring.md.
  - job_name: lts-servers
    static_configs:
      - targets: ["job-tracker-1:7490", "job-tracker-2:7490", "job-client:7490", "console:7490"]
  - job_name: lts-workers
    static_configs:
      - targets: ["task-tracker-1:7490", "task-tracker-2:7490", "agent:7490"]
