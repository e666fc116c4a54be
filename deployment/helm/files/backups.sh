#!/bin/sh
# Usage: backups.sh (schedule --to=DESTINATION | restore) ARGUMENT...
# Runs beside a node, and passes the arguments to that command of "hypersync backups".
set -eu
trap 'exit 0' TERM
# A shell handles a signal at once only while it is in wait.
run() {
  "$@" &
  wait "$!"
}

# The Secret is read at each use, so its keys can be rotated.
for name in AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN AZURE_STORAGE_ACCOUNT AZURE_STORAGE_KEY; do
  [ ! -e "/bucket/$name" ] || export "${name}_FILE=/bucket/$name"
done
until [ -e /run/hypersync/pid ]; do run sleep 1; done
is_restore_pending() { [ "$(cat /record/restore 2>/dev/null)" = pending ]; }

if [ "$1" = schedule ]; then
  # An unusable destination must show in the node's status and metrics, and must not take the pod out of service.
  # The notes of a success are advice for hosts.
  hypersync backups "$@" --unchecked 2>/tmp/schedule.log || { cat /tmp/schedule.log >&2; exit 78; }
  while is_restore_pending; do run sleep 1; done
  folder=${2#--to=}
  while :; do
    # The marker tells a disk from its empty mount point, and a pod does not start without its volumes.
    case $folder in /*) { mkdir -p "$folder" && touch "$folder/.hypersync-backups"; } || true ;; esac
    run hypersync backups run --if-due --wait 60 || true
    run sleep 300
  done
fi

# Clients may write before the rollout has noted the restore, so the volume remembers it too.
restored=$CONSENSUS_DATA_DIR/restored-from-backup
while is_restore_pending && [ ! -e "$restored" ]; do
  if [ "${POD_NAME##*-}" = 0 ] && run hypersync status --wait 60 >/dev/null; then
    run hypersync backups "$@"
    touch "$restored"
    sync "$CONSENSUS_DATA_DIR"
  else
    run sleep 1
  fi
done
touch /tmp/restored
run sleep infinity
