# shellcheck shell=sh disable=SC2034,SC2154,SC1091
# Runs at every boot: mounts the data disk, fetches the node's files, installs and starts the node. Idempotent.
set -eu
umask 022
. /opt/hypersync/settings.sh
. /opt/hypersync/stores.sh
metadata=${HYPERSYNC_METADATA_URL:-http://169.254.169.254}
installer=/opt/hypersync/hyper-install
config=/etc/hypersync/$node

die() { echo "hypersync-boot: $2" >&2; exit "$1"; }

# Reads further options from standard input, which keeps credentials out of the process list.
request() { curl --fail --silent --show-error --noproxy '*' --connect-timeout 10 --max-time 600 --config - "$@"; }

field() { python3 -c 'import json, sys; print(json.load(sys.stdin)[sys.argv[1]])' "$1" 2>/dev/null; }

# The installation is on the data disk too, so a replacement instance can roll back to an earlier generation.
mount_data_disk() {
  mkdir -p /srv/hypersync
  if ! mountpoint -q /srv/hypersync; then
    [ -e "$disk" ] || die 69 "the data disk $disk is not attached yet."
    # Status 2 means that the disk has no signature of any kind. No other disk is ever formatted.
    status=0
    blkid -p "$disk" >/dev/null || status=$?
    if [ "$status" = 2 ]; then mkfs.ext4 -q "$disk"; fi
    mount -o nodev,nosuid "$disk" /srv/hypersync
  fi
  for name in hypersync hypersync-nodes; do
    mkdir -p "/srv/hypersync/$name" "/var/lib/$name"
    mountpoint -q "/var/lib/$name" || mount --bind "/srv/hypersync/$name" "/var/lib/$name"
  done
}

has_digest() { [ -f "$1" ] && [ "$(sha256sum <"$1")" = "$installer_sha256  -" ]; }

fetch_installer() {
  if has_digest "$installer"; then return; fi
  read_installer >"$staged/installer" || die 69 "cannot download $installer_url."
  has_digest "$staged/installer" || die 80 "the installer does not have the digest $installer_sha256, so it was not run."
  install -m 0755 "$staged/installer" "$installer"
}

fetch_node_files() {
  if ! read_secret >"$staged/secret"; then
    [ -e "$config/node.yaml" ] || die 69 "cannot read this node's secret from $secret_url."
    echo "hypersync-boot: the secret store is unavailable; using the files from the previous boot." >&2
    return
  fi
  mkdir "$staged/files"
  (cd "$staged/files" && python3 -c 'import json, pathlib, sys
for name, text in json.load(sys.stdin).items():
    pathlib.Path(pathlib.Path(name).name).write_bytes(text.encode())') <"$staged/secret"
  mkdir -p /etc/hypersync
  for name in license.jwt registry-ca.crt; do
    [ ! -e "$staged/files/$name" ] || install -m 0600 "$staged/files/$name" /etc/hypersync/
    rm -f "$staged/files/$name"
  done
  install -d -m 0750 -g hypersync "$config"
  install -m 0640 -g hypersync "$staged"/files/* "$config"
}

install_release() (
  export HYPERSYNC_INSTALLER_PROGRAM="$installer" HYPERSYNC_ROOT=/var/lib/hypersync HOME=/root
  export HYPERSYNC_TIER="$tier" HYPERSYNC_REVISION="$revision" HYPERSYNC_ALLOW_LOSS="$allow_loss"
  [ -z "$registry" ] || export HYPERSYNC_REGISTRY="$registry"
  [ ! -e /etc/hypersync/license.jwt ] || export HYPERSYNC_LICENSE=/etc/hypersync/license.jwt
  [ ! -e /etc/hypersync/registry-ca.crt ] || export HYPERSYNC_CA=/etc/hypersync/registry-ca.crt
  sh /opt/hypersync/install.sh
)

# The node's unit is started here and never enabled, so that it cannot start without its data disk.
start_node() {
  mkdir -p /etc/systemd/system/hypersync@.service.d
  cat >/etc/systemd/system/hypersync@.service.d/cloud.conf <<TEXT
[Service]
Environment=CONSENSUS_API_ADDRESS=$address:8443
Environment=CONSENSUS_API_TOKENS=$config/api.tokens
# The node has no use for the instance's cloud credentials.
IPAddressDeny=link-local
TEXT
  systemctl daemon-reload
  systemctl start "hypersync@$node.service"
}

staged=$(mktemp -d /run/hypersync-boot.XXXXXX)
trap 'rm -rf "$staged"' EXIT
systemd-sysusers
mount_data_disk
fetch_installer
fetch_node_files
install_release
start_node
