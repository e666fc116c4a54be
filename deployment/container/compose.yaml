# Four nodes on one machine. First create their certificates and configuration, readable by the image's user:
#   hypersync certs --mechanism simple-bft --nodes n1=n1:7000,n2=n2:7000,n3=n3:7000,n4=n4:7000 --out cluster
#   sudo chown -R 10001 cluster          (rootless: podman unshare chown -R 10001 cluster)
name: hypersync

x-hardened: &hardened
  image: hypersync:0.4.0
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: [/tmp]

x-node: &node
  <<: *hardened
  depends_on: { install: { condition: service_completed_successfully } }
  # Changing a label makes Compose recreate the nodes that still run another revision.
  labels:
    hypersync.installation: "${HYPERSYNC_TIER:-CORE}, revision ${HYPERSYNC_REVISION:-1}"
    hypersync.release: "${HYPERSYNC_RELEASE:-}"
    hypersync.channel: "${HYPERSYNC_CHANNEL:-}"
  restart: unless-stopped
  stop_grace_period: 30s
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:8000/readyz').then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))"]
    start_period: 60s

services:
  install:
    <<: *hardened
    command: [hypersync-install]
    environment:
      HYPERSYNC_TIER: ${HYPERSYNC_TIER:-CORE}
      HYPERSYNC_REVISION: ${HYPERSYNC_REVISION:-1}
      HYPERSYNC_RELEASE: ${HYPERSYNC_RELEASE:-}
      HYPERSYNC_CHANNEL: ${HYPERSYNC_CHANNEL:-}
      HYPERSYNC_LICENSE: ${HYPERSYNC_LICENSE:-}
      HYPERSYNC_ALLOW_LOSS: ${HYPERSYNC_ALLOW_LOSS:-false}
    volumes: ["installation:/var/lib/hypersync", "./license:/license:ro"]
  n1:
    <<: *node
    ports: ["127.0.0.1:7101:7100"]
    volumes: ["installation:/var/lib/hypersync:ro", "n1:/var/lib/hypersync-node", "./cluster/n1:/etc/hypersync:ro"]
  n2:
    <<: *node
    ports: ["127.0.0.1:7102:7100"]
    volumes: ["installation:/var/lib/hypersync:ro", "n2:/var/lib/hypersync-node", "./cluster/n2:/etc/hypersync:ro"]
  n3:
    <<: *node
    ports: ["127.0.0.1:7103:7100"]
    volumes: ["installation:/var/lib/hypersync:ro", "n3:/var/lib/hypersync-node", "./cluster/n3:/etc/hypersync:ro"]
  n4:
    <<: *node
    ports: ["127.0.0.1:7104:7100"]
    volumes: ["installation:/var/lib/hypersync:ro", "n4:/var/lib/hypersync-node", "./cluster/n4:/etc/hypersync:ro"]

volumes: { installation: , n1: , n2: , n3: , n4: }
