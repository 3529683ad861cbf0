# Prometheus and Grafana for compose.yaml or compose.postgres.yaml (docs/operations/monitoring.md):
#
#   echo "GRAFANA_PASSWORD=$(openssl rand -hex 24)" >> deploy/.env
#   docker compose -f deploy/compose.yaml -f deploy/compose.metrics.yaml up --build --wait
#
# Browsers reach Prometheus at 127.0.0.1:9090, and Grafana at 127.0.0.1:3000 as the user admin.

# Without a token: the port is not published, so only services of this network reach it.
x-scraped: &scraped
  environment: { LTS_METRICS_LISTEN: "0.0.0.0:7490", LTS_INSECURE: "true" }

services:
  job-tracker-1: *scraped
  job-tracker-2: *scraped
  task-tracker-1: *scraped
  task-tracker-2: *scraped
  job-client: *scraped
  agent: *scraped
  console: *scraped

  prometheus:
    image: prom/prometheus:v3.17.0
    networks: [lts]
    restart: unless-stopped
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./metrics/prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ./metrics/rules.yaml:/etc/prometheus/rules.yaml:ro
      - prometheus-data:/prometheus

  grafana:
    image: grafana/grafana:13.2.3
    networks: [lts]
    restart: unless-stopped
    ports: ["127.0.0.1:3000:3000"]
    environment:
      GF_SECURITY_ADMIN_PASSWORD: ${GRAFANA_PASSWORD:?put GRAFANA_PASSWORD=... into deploy/.env; openssl rand -hex 24 makes a good one}
    volumes:
      - ./metrics/grafana-datasource.yaml:/etc/grafana/provisioning/datasources/lts.yaml:ro
      - ./metrics/grafana-provider.yaml:/etc/grafana/provisioning/dashboards/lts.yaml:ro
      - ./metrics/dashboard.json:/etc/grafana/dashboards/lts.json:ro
      - grafana-data:/var/lib/grafana

volumes:
  prometheus-data: {}
  grafana-data: {}
