# Four nodes on one machine. Start them with `docker compose up`, and roll out changes with `deploy.sh --compose`.
# Settings go into .env, and a license into license/license.jwt. Certificates and configurations appear in cluster/.
name: hypersync

x-hardened: &hardened
  image: hypersync:0.6.0
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: [/tmp]

# These services pass files between you and the image's user. That takes root, so they have no network.
x-files: &files
  <<: *hardened
  user: "0:0"
  cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
  network_mode: none

# Nothing here depends on .env, because Compose stops all changed services at once, before the installer has run.
x-node: &node
  <<: *hardened
  command: [hypersync, serve]
  depends_on: { identities: { condition: service_completed_successfully } }
  restart: unless-stopped
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, hypersync-compose, ready]
    start_period: 60s

services:
  license:
    <<: *files
    command: [hypersync-compose, license]
    volumes: ["./compose.yaml:/project/compose.yaml:ro", "./license:/project/license", "license:/license"]
  install:
    <<: *hardened
    command: [hypersync-compose, install]
    depends_on: { license: { condition: service_completed_successfully } }
    env_file: [{ path: .env, required: false }]
    environment:
      HYPERSYNC_TIER: ${HYPERSYNC_TIER:-CORE}
      HYPERSYNC_REVISION: ${HYPERSYNC_REVISION:-1}
      HYPERSYNC_RELEASE: ${HYPERSYNC_RELEASE:-}
      HYPERSYNC_CHANNEL: ${HYPERSYNC_CHANNEL:-}
      HYPERSYNC_LICENSE: ${HYPERSYNC_LICENSE:-}
      HYPERSYNC_ALLOW_LOSS: ${HYPERSYNC_ALLOW_LOSS:-false}
    volumes: &installer-volumes
      - installation:/var/lib/hypersync
      - license:/license:ro
      # The installer refuses a change after which one of these nodes could not start.
      - n1:/var/lib/hypersync-nodes/n1:ro
      - n2:/var/lib/hypersync-nodes/n2:ro
      - n3:/var/lib/hypersync-nodes/n3:ro
      - n4:/var/lib/hypersync-nodes/n4:ro
  # Saves a renewed license when the vendor has published one. The nodes notice it without a restart.
  watch-license:
    <<: *hardened
    command: [hypersync-compose, watch-license]
    depends_on: { install: { condition: service_completed_successfully } }
    restart: unless-stopped
    env_file: [{ path: .env, required: false }]
    volumes: *installer-volumes
  identities:
    <<: *files
    command: [hypersync-compose, identities, "${HYPERSYNC_MECHANISM:-simple-bft}"]
    depends_on: { install: { condition: service_completed_successfully } }
    volumes:
      - installation:/var/lib/hypersync:ro
      - ./compose.yaml:/project/compose.yaml:ro
      - ./cluster:/project/cluster
      # These nodes become the founders.
      - n1:/var/lib/hypersync-nodes/n1:ro
      - n2:/var/lib/hypersync-nodes/n2:ro
      - n3:/var/lib/hypersync-nodes/n3:ro
      - n4:/var/lib/hypersync-nodes/n4:ro
  renew:
    <<: *files
    command: [hypersync-compose, renew]
    depends_on: { identities: { condition: service_completed_successfully } }
    restart: unless-stopped
    volumes: ["installation:/var/lib/hypersync:ro", "./cluster:/project/cluster"]
  n1:
    <<: *node
    entrypoint: [hypersync-compose, node, n1]
    ports: ["127.0.0.1:7101:7100", "127.0.0.1:7201:8000"]
    volumes: ["installation:/var/lib/hypersync:ro", "clusters:/var/lib/hypersync-clusters", "n1:/var/lib/hypersync-node", "./cluster/n1:/etc/hypersync:ro"]
  n2:
    <<: *node
    entrypoint: [hypersync-compose, node, n2]
    ports: ["127.0.0.1:7102:7100", "127.0.0.1:7202:8000"]
    volumes: ["installation:/var/lib/hypersync:ro", "clusters:/var/lib/hypersync-clusters", "n2:/var/lib/hypersync-node", "./cluster/n2:/etc/hypersync:ro"]
  n3:
    <<: *node
    entrypoint: [hypersync-compose, node, n3]
    ports: ["127.0.0.1:7103:7100", "127.0.0.1:7203:8000"]
    volumes: ["installation:/var/lib/hypersync:ro", "clusters:/var/lib/hypersync-clusters", "n3:/var/lib/hypersync-node", "./cluster/n3:/etc/hypersync:ro"]
  n4:
    <<: *node
    entrypoint: [hypersync-compose, node, n4]
    ports: ["127.0.0.1:7104:7100", "127.0.0.1:7204:8000"]
    volumes: ["installation:/var/lib/hypersync:ro", "clusters:/var/lib/hypersync-clusters", "n4:/var/lib/hypersync-node", "./cluster/n4:/etc/hypersync:ro"]

volumes: { installation: , license: , clusters: , n1: , n2: , n3: , n4: }
