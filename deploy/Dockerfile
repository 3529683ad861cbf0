# One image for every role, which is its first argument: job-tracker, job-client, task-tracker, console, standalone, or any
# other lts command. From the root of the repository, or of the unpacked npm package:
#   docker build -f deploy/Dockerfile -t light-task-scheduler .
ARG NODE_VERSION=26.15.1

FROM node:${NODE_VERSION}-trixie-slim AS build
WORKDIR /build
COPY package*.json ./
# The npm package is already built, and has no lock file.
RUN if [ -f package-lock.json ]; then npm ci --no-audit --no-fund; else npm install --omit=dev --no-audit --no-fund; fi
COPY . .
RUN if [ -f deploy/build.mjs ]; then npm run --silent build; fi
# What the package publishes, and what that needs to run: no sources, tests or tools.
RUN npm pack --ignore-scripts --silent \
  && mkdir /app \
  && tar -xzf light-task-scheduler-*.tgz -C /app --strip-components=1 \
  && npm prune --omit=dev --no-audit --no-fund \
  && mv node_modules /app/

FROM node:${NODE_VERSION}-trixie-slim
ENV NODE_ENV=production LTS_DATA_DIR=/data LTS_PROBE_LISTEN=0.0.0.0:7491
# `lts store backup` needs a pg_dump that is at least as new as the server. Debian has 17, and PostgreSQL's own
# repository the other versions.
ARG POSTGRES_VERSION=18
RUN apt-get update \
  && if [ "$POSTGRES_VERSION" != 17 ]; then apt-get install -y --no-install-recommends ca-certificates postgresql-common \
    && /usr/share/postgresql-common/pgdg/apt.postgresql.org.sh -y; fi \
  && apt-get install -y --no-install-recommends tini curl postgresql-client-${POSTGRES_VERSION} \
  && rm -rf /var/lib/apt/lists/*
COPY --from=build /app /app
# `docker exec` finds lts, and runners that are mounted anywhere find light-task-scheduler/worker.
# Platforms that choose the uid give it the group 0.
RUN ln -s /app/dist/services/cli/main.js /usr/local/bin/lts \
  && mkdir /node_modules \
  && ln -s /app /node_modules/light-task-scheduler \
  && install -d -o 1000 -g 0 -m 0770 /data
# By number, so that Kubernetes can tell that it is not root: the user node.
USER 1000:1000
WORKDIR /app
# FailStores, and SQLite where it is the store: it has to outlive the container.
VOLUME /data
EXPOSE 7400 7401 7470 7480 7490 7491
# Drains: see docs/operations/deploy.md for how long each role may take.
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s --retries=3 CMD curl -sS --fail-with-body --noproxy "*" "http://$(echo "$LTS_PROBE_LISTEN" | sed 's/^:/0.0.0.0:/')/healthz"
# Process 1 ignores signals that it does not handle yet, and has to wait for orphans: tini does both for Node.js.
ENTRYPOINT ["/usr/bin/tini", "--", "node", "/app/dist/services/cli/main.js"]
CMD ["--help"]
