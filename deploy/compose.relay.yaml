# Adds a relay, which submits the rows of the table lts_submit in the database of an application (docs/guides/outbox.md).
#
#   echo "OUTBOX_URL=postgres://shop:PASSWORD@db.example.com/shop" >> deploy/.env
#   docker compose -f deploy/compose.yaml -f deploy/compose.relay.yaml up --build --wait
services:
  relay:
    image: light-task-scheduler:0.26.0
    command: [relay]
    networks: [lts]
    restart: unless-stopped
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    environment:
      LTS_FROM: ${OUTBOX_URL:?give the URL of the application database as OUTBOX_URL in deploy/.env}
      LTS_TRACKERS: job-tracker-1:7401,job-tracker-2:7401
      # With compose.access.yaml, make a token with the role submit for the relay, and use these two lines.
      # LTS_ACCESS: /access
    # volumes: ["./access/relay:/access:ro"]
    healthcheck:
      test: [CMD, curl, -sS, --fail-with-body, --noproxy, "*", "http://127.0.0.1:7491/readyz"]
      interval: 5s
      timeout: 5s
      retries: 6
      start_period: 60s
    stop_grace_period: 30s
    depends_on:
      job-tracker-1: { condition: service_healthy }
