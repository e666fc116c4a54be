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

# The Secret is read at each use, so its keys can be rotated. While it is missing, the backups fail and report that.
for name in AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AZURE_STORAGE_ACCOUNT AZURE_STORAGE_KEY; do
  if [ -e "/bucket/$name" ] || { [ -d /bucket ] && [ -z "$(ls /bucket)" ]; }; then export "${name}_FILE=/bucket/$name"; fi
done
[ ! -e /bucket/AWS_SESSION_TOKEN ] || export AWS_SESSION_TOKEN_FILE=/bucket/AWS_SESSION_TOKEN
until [ -e /run/hypersync/pid ]; do run sleep 1; done
is_restore_pending() { [ "$(cat /record/restore 2>/dev/null)" = pending ]; }

# A pod is ready only while all of its containers run, so this branch never exits.
if [ "$1" = schedule ]; then
  # The notes of a success are advice for hosts.
  until run hypersync backups "$@" --unchecked 2>/tmp/schedule.log; do
    cat /tmp/schedule.log >&2 || true
    run sleep 60
  done
  while is_restore_pending; do run sleep 1; done
  # If a backup has had this container killed, as for its memory, another one at once would make it crash in a loop.
  # The kubelet restarts a container without delay if that has run for ten minutes.
  [ ! -e /tmp/backup-running ] || run sleep 660
  while :; do
    # The marker tells a disk from its empty mount point, and a pod does not start without its volumes.
    for argument; do
      folder=${argument#*=}
      case $argument in --to=/* | --keys-to=/*) { mkdir -p "$folder" && touch "$folder/.hypersync-backups"; } || true ;; esac
    done
    touch /tmp/backup-running || true
    run hypersync backups run --if-due --wait 60 || true
    rm -f /tmp/backup-running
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
