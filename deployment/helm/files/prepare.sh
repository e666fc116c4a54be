#!/bin/sh
# Usage: prepare.sh CERTIFICATES
# The first init container. It copies the chart's scripts and settings to /settings, so that a change reaches the pod
# only through the rollout, and tells the rollout what the pod has started with.
set -eu
trap 'exit 143' TERM
certificates=$1
cd /settings

copy_identity() { sh copy-identity.sh /settings/identities "$certificates" /etc/hypersync; }

choose_identity() {
  rm -f identities node.yaml
  if [ -e "/identities/${POD_NAME%-*}-0.node.yaml" ] || [ ! -d /generated ]; then
    ln -s /identities identities && cp "identities/$POD_NAME.node.yaml" node.yaml && copy_identity
  else
    ln -s /generated identities && copy_identity
  fi
}

# Init containers run again after the machine has restarted.
if [ -s digest ]; then
  copy_identity
else
  mkdir -p files
  cp -fL /chart/* .
  for file in /files/*; do [ ! -e "$file" ] || cp -fL "$file" files/; done
  reported=
  until problem=$(choose_identity 2>&1); do
    [ "$problem" = "$reported" ] || echo "Waiting for the identity of $POD_NAME: $problem" >&2
    reported=$problem
    sleep 1
  done
  if [ -e node.yaml ] && ! grep -q '^{"config":{},' node.json; then
    echo "error: With your own identitiesSecret, config belongs in its node.yaml files." >&2
    exit 78
  fi
  { [ ! -e node.yaml ] || cat node.yaml; } | sha256sum | cut -c 1-64 >digest
fi

# configure.mjs writes a node.yaml if the Secret has none.
ln -sf /run/hypersync/node.yaml /etc/hypersync/
for file in /settings/node.yaml /settings/files/*; do [ ! -e "$file" ] || ln -sf "$file" /etc/hypersync/; done

volume=blank
[ -z "$(ls "$CONSENSUS_DATA_DIR/epochs" 2>/dev/null)" ] || volume=data
echo "$volume $(cat digest)" >/dev/termination-log
