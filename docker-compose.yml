# Four nodes, and nginx before them, on one machine:
#
#     docker compose up -d --build    (or docker-compose; from this folder, which the paths below hang on)
#     docker compose up -d --scale worker=2
#     docker compose --profile monitoring up -d
#     docker compose down             (with -v the data, too)
#
# `./boot.sh docker` does the same and chooses what depends on the machine. Variables, from the environment
# or a file .env: HTTP_PORT (80), NODE_1_PORT … NODE_4_PORT (5001 … 5004), TESTMESH_BIND (127.0.0.1: where the
# ports are published), HOST_REAL_IP (the machine's address that nodes elsewhere reach these at; ignored
# without TESTMESH_BIND), TESTMESH_CA_BUNDLE, PIP_INDEX_URL, HTTPS_PROXY, and the limits below. docs/operators/docker.md
# has what they mean, and how keys and tokens get into the volume `secrets`.

x-node: &node
  image: ${TESTMESH_IMAGE:-testmesh}
  pull_policy: never # node-1 builds it
  restart: unless-stopped
  # Nobody's rights, and the calls that the sandbox of the tests is made of (deploy/seccomp/reasons.txt).
  # The engine's AppArmor profile, where a machine has one, forbids every mount, those of a sandbox too.
  user: "1000:1000"
  cap_drop: [ALL]
  security_opt:
    - no-new-privileges:true
    - seccomp:${TESTMESH_SECCOMP:-./deploy/seccomp/testmesh.json}
    - apparmor:${TESTMESH_APPARMOR:-unconfined}
  read_only: true
  tmpfs: [/tmp]
  pids_limit: 16384
  mem_limit: ${TESTMESH_NODE_MEMORY:-3g}
  cpus: ${TESTMESH_NODE_CPUS:-0}
  ulimits: {core: 0}
  # Longer than a drain (--drain-timeout).
  stop_grace_period: 45s
  logging: &logging
    driver: json-file
    options: {max-size: 16m, max-file: "4"}

x-environment: &environment
  TESTMESH_JOIN: "node-1:${NODE_1_PORT:-5001},node-2:${NODE_2_PORT:-5002},node-3:${NODE_3_PORT:-5003},node-4:${NODE_4_PORT:-5004},${TESTMESH_JOIN:-}"
  TESTMESH_BIND: ${TESTMESH_BIND:-127.0.0.1}
  TESTMESH_HOST: "node-1,node-2,node-3,node-4,worker,front,${TESTMESH_HOST:-}"
  # The front has another address at each start, in one of the ranges that engines give to networks.
  TESTMESH_TRUSTED_PROXY: ${TESTMESH_TRUSTED_PROXY:-10.0.0.0/8,172.16.0.0/12,192.168.0.0/16}
  TESTMESH_SLOTS: ${TESTMESH_SLOTS:-1}
  TESTMESH_UPLOAD_MAX: ${TESTMESH_UPLOAD_MAX:-512M}
  TESTMESH_MODULE_TIMEOUT: ${TESTMESH_MODULE_TIMEOUT:-}
  TESTMESH_MODULE_MEMORY: ${TESTMESH_MODULE_MEMORY:-}
  TESTMESH_ENVS_MAX_BYTES: ${TESTMESH_ENVS_MAX_BYTES:-}
  TESTMESH_INDEX_HOST: ${TESTMESH_INDEX_HOST:-}
  TESTMESH_ALLOW_INDEX: ${TESTMESH_ALLOW_INDEX:-}
  TESTMESH_GIT_HOST: ${TESTMESH_GIT_HOST:-}
  TESTMESH_GIT_ALLOW_ADDRESS: ${TESTMESH_GIT_ALLOW_ADDRESS:-}
  TESTMESH_STATUS_API: ${TESTMESH_STATUS_API:-}
  TESTMESH_LOG_LEVEL: ${TESTMESH_LOG_LEVEL:-}
  PIP_INDEX_URL: ${PIP_INDEX_URL:-}
  PIP_EXTRA_INDEX_URL: ${PIP_EXTRA_INDEX_URL:-}
  HTTP_PROXY: ${HTTP_PROXY:-}
  HTTPS_PROXY: ${HTTPS_PROXY:-}
  NO_PROXY: ${NO_PROXY:-}

services:
  node-1:
    <<: *node
    # For all nodes: several builds of one tag at the same time can fail.
    pull_policy: if_not_present
    build:
      context: .
      args:
        JOBS: ${TESTMESH_JOBS:-}
        VERSION: ${TESTMESH_VERSION:-}
        REVISION: ${TESTMESH_REVISION:-}
        TESTMESH_PYTHON_VERSIONS: ${TESTMESH_PYTHON_VERSIONS:-}
        UV_PYTHON_INSTALL_MIRROR: ${UV_PYTHON_INSTALL_MIRROR:-}
        PIP_INDEX_URL: ${PIP_INDEX_URL:-}
        HTTP_PROXY: ${HTTP_PROXY:-}
        HTTPS_PROXY: ${HTTPS_PROXY:-}
        NO_PROXY: ${NO_PROXY:-}
    environment:
      <<: *environment
      HOST_REAL_IP: ${HOST_REAL_IP:-}
      TESTMESH_NAME: node-1
      TESTMESH_PORT: ${NODE_1_PORT:-5001}
    ports:
      - "${TESTMESH_BIND:-127.0.0.1}:${NODE_1_PORT:-5001}:${NODE_1_PORT:-5001}/tcp"
      - "${TESTMESH_BIND:-127.0.0.1}:${NODE_1_PORT:-5001}:${NODE_1_PORT:-5001}/udp"
    volumes:
      - data-1:/var/lib/testmesh
      - &secrets secrets:/var/lib/testmesh-secrets
      - &ca-bundle "${TESTMESH_CA_BUNDLE:-/dev/null}:/srv/testmesh/ca.crt:ro"

  node-2:
    <<: *node
    environment:
      <<: *environment
      HOST_REAL_IP: ${HOST_REAL_IP:-}
      TESTMESH_NAME: node-2
      TESTMESH_PORT: ${NODE_2_PORT:-5002}
    ports:
      - "${TESTMESH_BIND:-127.0.0.1}:${NODE_2_PORT:-5002}:${NODE_2_PORT:-5002}/tcp"
      - "${TESTMESH_BIND:-127.0.0.1}:${NODE_2_PORT:-5002}:${NODE_2_PORT:-5002}/udp"
    volumes: ["data-2:/var/lib/testmesh", *secrets, *ca-bundle]

  node-3:
    <<: *node
    environment:
      <<: *environment
      HOST_REAL_IP: ${HOST_REAL_IP:-}
      TESTMESH_NAME: node-3
      TESTMESH_PORT: ${NODE_3_PORT:-5003}
    ports:
      - "${TESTMESH_BIND:-127.0.0.1}:${NODE_3_PORT:-5003}:${NODE_3_PORT:-5003}/tcp"
      - "${TESTMESH_BIND:-127.0.0.1}:${NODE_3_PORT:-5003}:${NODE_3_PORT:-5003}/udp"
    volumes: ["data-3:/var/lib/testmesh", *secrets, *ca-bundle]

  node-4:
    <<: *node
    environment:
      <<: *environment
      HOST_REAL_IP: ${HOST_REAL_IP:-}
      TESTMESH_NAME: node-4
      TESTMESH_PORT: ${NODE_4_PORT:-5004}
    ports:
      - "${TESTMESH_BIND:-127.0.0.1}:${NODE_4_PORT:-5004}:${NODE_4_PORT:-5004}/tcp"
      - "${TESTMESH_BIND:-127.0.0.1}:${NODE_4_PORT:-5004}:${NODE_4_PORT:-5004}/udp"
    volumes: ["data-4:/var/lib/testmesh", *secrets, *ca-bundle]

  # More of them: --scale worker=N. None is published, each has data of its own, which goes with it.
  worker:
    <<: *node
    scale: 0
    environment:
      <<: *environment
      TESTMESH_PORT: 5000
    volumes: [/var/lib/testmesh, *secrets, *ca-bundle]

  front:
    image: ${TESTMESH_FRONT_IMAGE:-testmesh-front}
    build:
      context: .
      dockerfile: nginx/Dockerfile
      args:
        VERSION: ${TESTMESH_VERSION:-}
        REVISION: ${TESTMESH_REVISION:-}
        HTTP_PROXY: ${HTTP_PROXY:-}
        HTTPS_PROXY: ${HTTPS_PROXY:-}
        NO_PROXY: ${NO_PROXY:-}
    restart: unless-stopped
    user: "1000:1000"
    cap_drop: [ALL]
    security_opt: [no-new-privileges:true]
    read_only: true
    # nginx keeps an upload with an Idempotency-Key in a file, which in a tmpfs would count as memory.
    volumes: ["front:/tmp"]
    # A node's name that is in no container now is nobody's: never one of the local network's.
    dns_search: "."
    pids_limit: 64
    mem_limit: 256m
    stop_grace_period: 20s
    environment:
      TESTMESH_NODES: "node-1:${NODE_1_PORT:-5001} node-2:${NODE_2_PORT:-5002} node-3:${NODE_3_PORT:-5003} node-4:${NODE_4_PORT:-5004} worker:5000"
      TESTMESH_UPLOAD_MAX: ${TESTMESH_UPLOAD_MAX:-512M}
    ports:
      - "${TESTMESH_BIND:-127.0.0.1}:${HTTP_PORT:-80}:8080"
    logging: *logging

  # --profile monitoring: both on the loopback alone, for they ask for no password.
  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.17.1}
    profiles: [monitoring]
    restart: unless-stopped
    cap_drop: [ALL]
    security_opt: [no-new-privileges:true]
    mem_limit: 1g
    volumes:
      - ./deploy/prometheus:/etc/prometheus:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]
    logging: *logging

  grafana:
    image: ${GRAFANA_IMAGE:-grafana/grafana:13.2.3}
    profiles: [monitoring]
    restart: unless-stopped
    cap_drop: [ALL]
    security_opt: [no-new-privileges:true]
    mem_limit: 512m
    environment:
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana/dashboards/testmesh.json
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_ANALYTICS_REPORTING_ENABLED: "false"
    volumes:
      - ./deploy/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./deploy/grafana/dashboards:/var/lib/grafana/dashboards:ro
    ports: ["127.0.0.1:${GRAFANA_PORT:-3000}:3000"]
    logging: *logging

volumes:
  front:
  prometheus:
  data-1:
  data-2:
  data-3:
  data-4:
  secrets:
