#!/bin/sh
# The commands of the services in compose.yaml, and of the chart's container license. The image has this script as hypersync-compose.
set -eu
image_user=10001
cluster=/project/cluster
deployed=$HYPERSYNC_ROOT/container-deployed

give_to_project_owner() { chown -R --reference /project/compose.yaml "$1"; }

# Copies ./license to a volume that the installer can read, and leaves the permissions of the originals alone.
copy_license() {
  # The engine creates a missing directory for root.
  [ -n "$(ls -A /project/license)" ] || give_to_project_owner /project/license || true
  find /license -mindepth 1 -delete
  cp -RL /project/license/. /license || echo "Some files in ./license were skipped. A link must not lead out of it." >&2
  chown -R "$image_user" /license
}

install_shared() {
  if [ -z "${HYPERSYNC_LICENSE:-}" ] && [ -e /license/license.jwt ]; then export HYPERSYNC_LICENSE=/license/license.jwt; fi
  before=$(cat "$deployed" 2>/dev/null || true)
  hypersync-install
  if [ -n "$before" ] && [ "$before" != "$(cat "$deployed")" ]; then
    echo "Running nodes keep $before, until deploy.sh --compose restarts them one at a time."
  fi
}

installer_license() { node /opt/hyper-install/hyper-install.mjs license "$@" --root "$HYPERSYNC_ROOT" 2>&1; }

# watch_license [FILE]: saves the successor of the saved license once it starts, and the license in FILE when that changes.
watch_license() {
  unset HYPERSYNC_LICENSE HYPERSYNC_RELEASE HYPERSYNC_CHANNEL
  saved=$HYPERSYNC_ROOT/license/license.jwt
  seen=$(cat "${1:-}" 2>/dev/null || true)
  reported='' left=0
  while :; do
    text=$reported
    given=$(cat "${1:-}" 2>/dev/null || true)
    if [ "$given" != "$seen" ]; then
      # The second attempt fetches the license keys, which the vendor may have changed. If the source is out of reach
      # (69) or the installation is locked (75), the file is tried again.
      status=0
      text=$(installer_license "$1") || text=$(installer_license "$1" --refresh) || status=$?
      case $status in 69 | 75) ;; *) seen=$given ;; esac
    fi
    if [ "$left" -le 0 ] && [ -e "$saved" ]; then
      # A successor that was fetched ahead of time starts even if the source is out of reach by then.
      text=$(installer_license --refresh) || installer_license "$saved" >/dev/null || true
      left=${HYPERSYNC_LICENSE_CHECK_SECONDS:-900}
    fi
    [ "$text" = "$reported" ] || printf '%s\n' "$text"
    reported=$text left=$((left - 5))
    sleep 5 &
    wait "$!"
  done
}

# create_identities MECHANISM: does nothing if ./cluster has any. An interrupted run is completed with the same keys.
create_identities() {
  if [ ! -d "$cluster/.complete" ]; then
    rm -rf "$cluster/.partial"
    [ -z "$(find "$cluster" -name node.yaml -o -name signing.key)" ] || return 0
    founders=
    for data in /var/lib/hypersync-nodes/*; do
      name=${data##*/}
      if [ -d "$data/epochs" ]; then
        echo "Node $name has data, but ./cluster has no keys. If the cluster was started in another folder, run docker compose up there," >&2
        echo "and give this copy its own COMPOSE_PROJECT_NAME and ports. Otherwise put the keys back." >&2
        exit 78
      fi
      founders=${founders:+$founders,}$name=$name:7000
    done
    mkdir "$cluster/.partial"
    find "$cluster" -maxdepth 1 -name 'ca.*' -exec cp -p {} "$cluster/.partial" \;
    hypersync certs --mechanism "$1" --nodes "$founders" --clients admin=admin --out "$cluster/.partial" >/dev/null
    # Off loopback, the API needs TLS and credentials. A Byzantine cluster is administered through several members' APIs.
    sed -i 's/^  api_address: .*/  api_address: "[::]:8000"/; /^  join: /d' "$cluster"/.partial/*/node.yaml
    sync -f "$cluster"
    mv "$cluster/.partial" "$cluster/.complete"
  fi
  # The nodes' directories are mount points, so they are filled instead of replaced.
  cp -Rp "$cluster/.complete/." "$cluster"
  give_to_project_owner "$cluster"
  sync -f "$cluster"
  rm -r "$cluster/.complete"
  echo "Created the identities in ./cluster. The credentials of a client are in ./cluster/clients/admin."
}

# Lets the nodes read their files through their group.
share_with_nodes() {
  for file in "$cluster"/*/node.yaml; do
    find "${file%/*}" ! -type l ! -user "$image_user" ! -perm -o=r \( ! -group "$image_user" -o ! -perm -g=r \) \
      -exec chgrp "$image_user" {} \; -exec chmod g=rX {} \;
  done
}

# certificates_satisfy EXPRESSION FILE...: the expression calls the certificates a and b.
certificates_satisfy() {
  expression=$1
  shift
  node -e "const [a, b] = process.argv.slice(1).map((path) => new crypto.X509Certificate(fs.readFileSync(path)));
    process.exit($expression ? 0 : 1)" "$@" 2>/dev/null
}

# reissue PATH OPTION...: replaces PATH.crt and PATH.key if the certificate is missing or a third of its lifetime is over.
reissue() {
  old=$cluster/$1 new=/tmp/renewal/$1
  shift
  [ ! -e "$old.crt" ] ||
    certificates_satisfy 'a.verify(b.publicKey) && Date.now() - a.validFromDate > (a.validToDate - a.validFromDate) / 3' \
      "$old.crt" "$cluster/ca.crt" || return 0
  rm -rf /tmp/renewal
  mkdir /tmp/renewal && cp "$cluster/ca.crt" "$cluster/ca.key" /tmp/renewal || return
  # A node's certificate names its signing key.
  if [ -r "${old%/*}/signing.key" ]; then mkdir "${new%/*}" && cp "${old%/*}/signing.key" "${new%/*}" || return; fi
  # A client keeps its key, so that a revocation also covers the copies of its earlier certificates.
  if [ "${old##*/}" = client ] && [ -e "$old.crt" ] && [ -r "$old.key" ]; then
    mkdir -p "${new%/*}" && cp "$old.crt" "$old.key" "${new%/*}" || return
  fi
  hypersync certs "$@" --out /tmp/renewal >/dev/null || return
  if [ -e "$old.crt" ] &&
    ! certificates_satisfy 'a.subjectAltName.split(", ").every((name) => b.subjectAltName.split(", ").includes(name))' "$old.crt" "$new.crt"; then
    echo "${old#/project/}.crt has names that a new certificate would lack." >&2
    return 1
  fi
  # The certificate goes last, so that it is still due after an interruption.
  for kind in key crt; do
    cp -p "$new.$kind" "$old.new" && chown --reference "${old%/*}" "$old.new" && sync "$old.new" || return
    share_with_nodes
    mv "$old.new" "$old.$kind" || return
  done
  echo "Renewed ${old#/project/}.crt."
}

renew_certificates() {
  [ -e "$cluster/ca.key" ] || return 0
  for configuration in "$cluster"/*/node.yaml; do
    name=$(basename "${configuration%/*}")
    reissue "$name/node" --nodes "$name=$name:7000" --mechanism simple-bft || echo "The certificate of $name was not renewed." >&2
  done
  [ ! -d "$cluster/clients/admin" ] || reissue clients/admin/client --clients admin=admin ||
    echo "The certificate of the client admin was not renewed." >&2
}

case ${1:-} in
  license) copy_license ;;
  install) install_shared ;;
  watch-license)
    trap 'exit 0' TERM INT
    watch_license "${2:-}"
    ;;
  identities)
    create_identities "$2"
    renew_certificates
    share_with_nodes
    ;;
  renew)
    trap 'exit 0' TERM INT
    pause=60
    while :; do
      sleep "$pause" &
      wait "$!"
      renew_certificates
      pause=3600
    done
    ;;
  client)
    hypersync certs --clients "$2=$3" --out "$cluster" >/dev/null
    give_to_project_owner "$cluster/clients"
    echo "The credentials are in ./cluster/clients/$2."
    ;;
  node)
    export CONSENSUS_CLUSTER_FILE="${CONSENSUS_CLUSTER_FILE:-/var/lib/hypersync-clusters/$2.json}"
    # deploy.sh reads from this copy what the node has started with.
    cp "$deployed" /tmp/container-deployed 2>/dev/null || true
    shift 2
    exec "$@"
    ;;
  ready)
    exec node -e "const ask = (client, otherwise) => client
        .get({ host: '127.0.0.1', port: 8000, path: '/readyz', rejectUnauthorized: false }, ({ statusCode }) => process.exit(statusCode === 200 ? 0 : 1))
        .on('error', otherwise);
      ask(https, () => ask(http, () => process.exit(1)))"
    ;;
  *)
    echo "Usage: hypersync-compose license | install | watch-license [FILE] | identities MECHANISM | renew | client NAME ROLE | node NAME COMMAND... | ready" >&2
    exit 64
    ;;
esac
