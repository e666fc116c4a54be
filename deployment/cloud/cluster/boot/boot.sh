# shellcheck shell=sh disable=SC2034,SC2154,SC1091
# Runs at every boot: mounts the data disk, fetches the node's files, installs, and starts the node and its updater.
# Idempotent.
set -eu
umask 022
. /opt/hypersync/settings.sh
. /opt/hypersync/stores.sh
metadata=${HYPERSYNC_METADATA_URL:-http://169.254.169.254}
installer=/opt/hypersync/hyper-install
root=/var/lib/hypersync
config=/etc/hypersync/$node
export HOME=/root

say() { echo "hypersync-boot: $1" >&2; }
die() { say "$2"; exit "$1"; }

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
    # A new disk has no SELinux labels. What is created in these folders inherits theirs.
    if command -v restorecon >/dev/null; then restorecon "/var/lib/$name"; fi
  done
}

# The installer's Node.js needs libatomic, which some images lack. The network may have no route to their packages.
install_libatomic() {
  if ldconfig -p | grep -q 'libatomic\.so\.1 '; then return; fi
  if command -v dnf >/dev/null; then
    timeout 300 dnf install -qy libatomic
  else
    timeout 300 sh -c 'apt-get update -qq && apt-get install -qqy libatomic1'
  fi || die 69 "Node.js needs libatomic.so.1, which this image lacks and cannot install. Use an image that has the package libatomic1 or libatomic."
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
    say "the secret store is unavailable; using the files from the previous boot."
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

# The updater reads this file too.
write_installer_settings() {
  {
    [ -z "$registry" ] || echo "registry: '$registry'"
    [ ! -e /etc/hypersync/license.jwt ] || echo 'license: /etc/hypersync/license.jwt'
    [ ! -e /etc/hypersync/registry-ca.crt ] || echo 'ca: /etc/hypersync/registry-ca.crt'
    echo "root: $root"
  } >/etc/hypersync/install.yaml
}

# Reads the peers' descriptions of their installations, and prints the release that most of those with this tier run.
# A tie means an unfinished upgrade, which would end in a rollback if it were left so; the older release wins.
count_releases='import json, sys
tier, releases = sys.argv[1].lower().replace(" ", "-"), []
for path in sys.argv[2:]:
    try:
        node = json.load(open(path))
        if node["tier"] == tier and type(node["release"]) is int:
            releases.append(node["release"])
    except (OSError, ValueError, KeyError, TypeError):
        pass
print(max(sorted(releases), key=releases.count, default=""))'

# Sets cluster_release to what the other members run, which may be neither the pin nor what the channel has by now.
find_cluster_release() {
  is_answered=no
  for peer in $peers; do
    status=0
    request --connect-timeout 5 --max-time 15 --cacert "$config/ca.crt" --cert "$config/node.crt" --key "$config/node.key" \
      --output "$staged/peer-$peer" "https://$peer:8443/v1/node" </dev/null || status=$?
    # Status 22 is an HTTP error, such as a refusal by the access policy.
    case $status in 0 | 22) is_answered=yes ;; esac
  done
  cluster_release=$(python3 -c "$count_releases" "$tier" "$staged"/peer-*)
  if [ -n "$cluster_release" ]; then
    say "the other members run release $cluster_release."
  elif [ "$is_answered" = no ] && grep -Eq '^ +join: +true' "$config/node.yaml"; then
    die 69 "no member of the cluster answers on port 8443, so the release to install is not known yet."
  else
    say "no other member reports a release of the tier $tier, so this one installs ${release:-what its channel has}."
  fi
}

install_release() (
  cluster_release=
  if [ ! -e "$root/current" ]; then find_cluster_release; fi
  export HYPERSYNC_INSTALLER_PROGRAM="$installer" HYPERSYNC_ROOT="$root"
  export HYPERSYNC_TIER="$tier" HYPERSYNC_REVISION="$revision" HYPERSYNC_ALLOW_LOSS="$allow_loss"
  export HYPERSYNC_RELEASE="$release" HYPERSYNC_CHANNEL="$channel" HYPERSYNC_CLUSTER_RELEASE="$cluster_release"
  sh /opt/hypersync/install.sh
)

# The units are started here and never enabled, so that they cannot start without the data disk.
start_units() {
  "$root/bin/hyper-install" services install || say "the release's units were not installed, so the present ones stay."
  # The updater checks a release against the node's variables, so it gets them too.
  for unit in hypersync hypersync-updater; do
    mkdir -p "/etc/systemd/system/$unit@.service.d"
    cat >"/etc/systemd/system/$unit@.service.d/cloud.conf" <<TEXT
[Service]
Environment=CONSENSUS_API_ADDRESS=$address:8443
Environment=CONSENSUS_API_TOKENS=$config/api.tokens
# This unit has no use for the instance's cloud credentials.
IPAddressDeny=link-local
# The units in the user data allow core dumps, and need user namespaces.
LimitCORE=0
PrivateUsers=no
TEXT
  done
  systemctl daemon-reload
  # The updater comes first, because after a reboot during an upgrade it may have to roll back a node that cannot start.
  systemctl start "hypersync-updater@$node.service" || say "the updater did not start; see journalctl -u hypersync-updater@$node."
  systemctl start "hypersync@$node.service"
}

staged=$(mktemp -d /run/hypersync-boot.XXXXXX)
trap 'rm -rf "$staged"' EXIT
systemd-sysusers
mount_data_disk
install_libatomic
fetch_installer
fetch_node_files
write_installer_settings
install_release
start_units
