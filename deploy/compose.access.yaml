# TLS and tokens for compose.yaml or compose.postgres.yaml, with the folders of "lts access init" (docs/operations/access.md):
#
#   npx lts access init --dir deploy/access
#   sudo chown -R 1000:1000 deploy/access/tracker deploy/access/gateway deploy/access/worker
#   docker compose -f deploy/compose.yaml -f deploy/compose.access.yaml up --build --wait
#
# deploy/access/authority signs certificates and tokens: keep it elsewhere.

x-job-tracker: &job-tracker
  environment: { LTS_ACCESS: /access }
  volumes: ["./access/tracker:/access:ro"]

x-task-tracker: &task-tracker
  environment: { LTS_ACCESS: /access }
  volumes: ["./access/worker:/access:ro"]

services:
  job-tracker-1: *job-tracker
  job-tracker-2: *job-tracker
  task-tracker-1: *task-tracker
  task-tracker-2: *task-tracker
  agent: *task-tracker
  job-client:
    environment: { LTS_ACCESS: /access }
    volumes: ["./access/gateway:/access:ro"]
  # It passes on the tokens of the people who log in, and needs only the certificates of this folder.
  console:
    environment: { LTS_ACCESS: /access }
    volumes: ["./access/gateway:/access:ro"]
