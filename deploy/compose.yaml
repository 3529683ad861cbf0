# The whole cluster on one Docker host: three ZooKeepers, PostgreSQL, two JobTrackers, two TaskTrackers, an agent,
# a gateway and the console.
#
#   echo "POSTGRES_PASSWORD=$(openssl rand -hex 24)" > deploy/.env
#   docker compose -f deploy/compose.yaml up --build --wait
#   docker compose -f deploy/compose.yaml exec job-client lts job submit --task-id hello --group demo --type echo --payload world --wait
#
# Applications and workers on this host reach the gateway at 127.0.0.1:7400 (gRPC) and 127.0.0.1:7470 (JSON), browsers the console at
# 127.0.0.1:7480; nothing else is published. Three ZooKeepers on one host
# show how it is done; they protect from the loss of a host only when each runs on another.
name: lts

# What every LTS service has in common.
x-lts: &lts
  image: light-task-scheduler:0.26.0
  networks: [lts]
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

# Ready: it takes work now. Docker only shows it and waits for it at the start; it restarts nothing because of it.
x-healthcheck: &healthcheck
  test: [CMD, curl, -sS, --fail-with-body, --noproxy, "*", "http://127.0.0.1:7491/readyz"]
  interval: 5s
  timeout: 5s
  retries: 6
  start_period: 60s

x-job-tracker: &job-tracker
  <<: *lts
  command: [job-tracker]
  healthcheck: *healthcheck
  # A drain takes about 2 s.
  stop_grace_period: 30s
  depends_on:
    zookeeper-1: { condition: service_healthy }
    zookeeper-2: { condition: service_healthy }
    zookeeper-3: { condition: service_healthy }
    postgres: { condition: service_healthy }

x-job-tracker-environment: &job-tracker-environment
  LTS_LISTEN: 0.0.0.0:7401
  # Plain text, which is why no port of a tracker is published: only services of this network reach it.
  LTS_INSECURE: "true"
  LTS_ZOOKEEPER: zookeeper-1:2181,zookeeper-2:2181,zookeeper-3:2181
  LTS_STORE: postgres
  LTS_POSTGRES_URL: postgres://lts@postgres:5432/lts
  # The driver takes the password from here, so that it may hold any character.
  PGPASSWORD: &postgres-password ${POSTGRES_PASSWORD:?put POSTGRES_PASSWORD=... into deploy/.env; openssl rand -hex 24 makes a good one}

x-task-tracker: &task-tracker
  <<: *lts
  command: [task-tracker]
  healthcheck: *healthcheck
  # Runs may go on for LTS_SHUTDOWN_GRACE, then get 3 s to stop, then their results are delivered or stored.
  stop_grace_period: 60s
  depends_on: &workers-need
    job-tracker-1: { condition: service_healthy }
    job-tracker-2: { condition: service_healthy }

x-task-tracker-environment: &task-tracker-environment
  LTS_GROUP: demo
  # Samples such as echo and sleep. Yours: mount a module and name it here.
  LTS_RUNNERS: /app/dist/services/standalone/sample-runners.js
  LTS_TRACKERS: job-tracker-1:7401,job-tracker-2:7401
  LTS_ZOOKEEPER: zookeeper-1:2181,zookeeper-2:2181,zookeeper-3:2181
  LTS_SHUTDOWN_GRACE: 40s

x-zookeeper: &zookeeper
  image: zookeeper:3.10.0
  networks: [lts]
  restart: unless-stopped
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, zkServer.sh, status]
    interval: 5s
    timeout: 10s
    retries: 6
    start_period: 60s

x-zookeeper-environment: &zookeeper-environment
  ZOO_SERVERS: server.1=zookeeper-1:2888:3888;2181 server.2=zookeeper-2:2888:3888;2181 server.3=zookeeper-3:2888:3888;2181
  # Without these, snapshots and logs grow until the disk is full.
  ZOO_AUTOPURGE_PURGEINTERVAL: "24"
  ZOO_AUTOPURGE_SNAPRETAINCOUNT: "5"
  ZOO_ADMINSERVER_ENABLED: "false"

services:
  zookeeper-1:
    <<: *zookeeper
    environment: { <<: *zookeeper-environment, ZOO_MY_ID: "1" }
    volumes: ["zookeeper-1-data:/data", "zookeeper-1-log:/datalog"]

  zookeeper-2:
    <<: *zookeeper
    environment: { <<: *zookeeper-environment, ZOO_MY_ID: "2" }
    volumes: ["zookeeper-2-data:/data", "zookeeper-2-log:/datalog"]

  zookeeper-3:
    <<: *zookeeper
    environment: { <<: *zookeeper-environment, ZOO_MY_ID: "3" }
    volumes: ["zookeeper-3-data:/data", "zookeeper-3-log:/datalog"]

  # fsync, full_page_writes and synchronous_commit are on by default: leave them so, or acked jobs can be lost.
  postgres:
    # Not 19 yet: the tests have not run on it, and our image has pg_dump 18.
    image: postgres:18.7-trixie
    networks: [lts]
    restart: unless-stopped
    stop_grace_period: 60s
    shm_size: 256mb
    environment:
      POSTGRES_USER: lts
      POSTGRES_DB: lts
      POSTGRES_PASSWORD: *postgres-password
    # If this volume holds data of an older PostgreSQL, the image refuses to start. docs/operations/deploy.md has the steps.
    volumes: ["postgres-data:/var/lib/postgresql"]
    healthcheck:
      test: [CMD, pg_isready, --username, lts, --dbname, lts, --host, 127.0.0.1]
      interval: 5s
      timeout: 5s
      retries: 6
      start_period: 60s

  job-tracker-1:
    <<: *job-tracker
    # Builds the image of all services here: several builds of one name at the same time get into each other's way.
    build:
      context: ..
      dockerfile: deploy/Dockerfile
    environment: { <<: *job-tracker-environment, LTS_NODE_ID: job-tracker-1, LTS_ADVERTISE: "job-tracker-1:7401" }
    volumes: ["job-tracker-1-data:/data"]

  job-tracker-2:
    <<: *job-tracker
    environment: { <<: *job-tracker-environment, LTS_NODE_ID: job-tracker-2, LTS_ADVERTISE: "job-tracker-2:7401" }
    volumes: ["job-tracker-2-data:/data"]

  # Each worker has a folder of its own: results that it could not deliver lie there.
  task-tracker-1:
    <<: *task-tracker
    environment: { <<: *task-tracker-environment, LTS_NODE_ID: task-tracker-1 }
    volumes: ["task-tracker-1-data:/data"]

  task-tracker-2:
    <<: *task-tracker
    environment: { <<: *task-tracker-environment, LTS_NODE_ID: task-tracker-2 }
    volumes: ["task-tracker-2-data:/data"]

  # Coordinates the workflows and shards of groups whose workers are in other languages.
  agent:
    <<: *lts
    command: [agent]
    environment:
      LTS_COORDINATE: "*"
      LTS_NODE_ID: agent
      LTS_TRACKERS: job-tracker-1:7401,job-tracker-2:7401
    volumes: ["agent-data:/data"]
    healthcheck: *healthcheck
    stop_grace_period: 30s
    depends_on: *workers-need

  job-client:
    <<: *lts
    command: [job-client]
    environment:
      LTS_LISTEN: 0.0.0.0:7400
      LTS_HTTP_LISTEN: 0.0.0.0:7470
      LTS_ALLOWED_HOSTS: job-client
      # Plain text: published on loopback only. Put a proxy with TLS in front of it for other machines.
      LTS_INSECURE: "true"
      LTS_REFLECTION: "true"
      LTS_NODE_ID: job-client-1
      LTS_TRACKERS: job-tracker-1:7401,job-tracker-2:7401
      LTS_ZOOKEEPER: zookeeper-1:2181,zookeeper-2:2181,zookeeper-3:2181
    ports: ["127.0.0.1:7400:7400", "127.0.0.1:7470:7470"]
    # Jobs that no tracker took in time lie there.
    volumes: ["job-client-data:/data"]
    healthcheck: *healthcheck
    # Calls are answered or stored within LTS_SUBMIT_TIMEOUT (3 s) and 2 s.
    stop_grace_period: 30s
    depends_on: *workers-need

  console:
    <<: *lts
    command: [console]
    environment:
      LTS_LISTEN: 0.0.0.0:7480
      # Plain text and without a login: published on loopback only.
      LTS_INSECURE: "true"
      LTS_TARGET: job-client:7400
    ports: ["127.0.0.1:7480:7480"]
    healthcheck: *healthcheck
    stop_grace_period: 30s
    depends_on:
      job-client: { condition: service_healthy }

networks:
  lts: {}

volumes:
  zookeeper-1-data: {}
  zookeeper-1-log: {}
  zookeeper-2-data: {}
  zookeeper-2-log: {}
  zookeeper-3-data: {}
  zookeeper-3-log: {}
  postgres-data: {}
  job-tracker-1-data: {}
  job-tracker-2-data: {}
  task-tracker-1-data: {}
  task-tracker-2-data: {}
  agent-data: {}
  job-client-data: {}
