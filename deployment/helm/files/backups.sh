#!/bin/sh
# Usage: backups.sh (schedule --to=DESTINATION | restore NAME --from=SOURCE | list --from=SOURCE...) ARGUMENT...
# Passes the arguments to that command of "hypersync backups". schedule and restore run beside a node.
set -eu
trap 'exit 0' TERM
# A shell handles a signal at once only while it is in wait.
run() {
  "$@" &
  wait "$!"
}

# The Secret is read at each use, so its keys can be rotated. While one is missing, the backups fail and report that.
[ ! -d /bucket ] || export AWS_ACCESS_KEY_ID_FILE=/bucket/AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY_FILE=/bucket/AWS_SECRET_ACCESS_KEY
# With a workload identity, Azure needs only the account.
for name in AZURE_STORAGE_ACCOUNT AZURE_STORAGE_KEY; do
  if [ -e "/bucket/$name" ] || { [ -d /bucket ] && [ -z "$(ls /bucket)" ]; }; then export "${name}_FILE=/bucket/$name"; fi
done
[ ! -e /bucket/AWS_SESSION_TOKEN ] || export AWS_SESSION_TOKEN_FILE=/bucket/AWS_SESSION_TOKEN

# Usage: list SOURCE ARGUMENT...
# Of the arguments, it takes those that say how a bucket is reached.
list() {
  place=$1
  for argument; do
    shift
    case $place:$argument in /*) ;; *:--endpoint=* | *:--region=*) set -- "$@" "$argument" ;; esac
  done
  hypersync backups list "--from=$place" "$@"
}

if [ "$1" = list ]; then
  run hypersync-install >/tmp/install.log 2>&1 || { cat /tmp/install.log >&2; exit 1; }
  unset CONSENSUS_CONFIG
  [ -z "${PROXY_IS_FOR_INSTALLER:-}" ] || unset HTTPS_PROXY
  status=0
  for source; do
    case $source in --from=*) echo "${source#*=}:" && list "${source#*=}" "$@" || status=$? ;; esac
  done
  exit "$status"
fi

# The marker tells a disk from its empty mount point, and a pod does not start without its volumes.
mark_folders() {
  for argument; do
    folder=${argument#*=}
    case $argument in --to=/* | --keys-to=/*) { mkdir -p "$folder" && touch "$folder/.hypersync-backups"; } || true ;; esac
  done
}

until [ -e /run/hypersync/pid ]; do run sleep 1; done
is_restore_pending() { [ "$(cat /record/restore 2>/dev/null)" = pending ]; }

# A pod is ready only while all of its containers run, so this branch exits only if the runtime refuses the arguments.
# The rollout then stops at this pod and fails, because the cluster would otherwise run without backups.
if [ "$1" = schedule ]; then
  # The notes of a success are advice for hosts.
  until run hypersync backups "$@" --unchecked 2>/tmp/schedule.log; do
    status=$?
    cat /tmp/schedule.log >&2 || true
    [ "$status" != 64 ] || exit 64
    run sleep 60
  done
  while is_restore_pending; do run sleep 1; done
  # If a backup has had this container killed, as for its memory, another one at once would make it crash in a loop.
  # The kubelet restarts a container without delay if that has run for ten minutes.
  [ ! -e /tmp/backup-running ] || run sleep 660
  while :; do
    mark_folders "$@"
    touch /tmp/backup-running || true
    run hypersync backups run --if-due --wait 60 || true
    rm -f /tmp/backup-running
    run sleep 300
  done
fi

restore() {
  mark_folders "$@"
  if hypersync backups restore --help | grep -q -e --new-cluster; then hypersync backups "$@" --new-cluster; return; fi
  # A runtime before 0.6.0 restores only a backup that is named.
  if [ "$2" != latest ]; then
    for argument; do
      shift
      case $argument in --to=*) ;; *) set -- "$@" "$argument" ;; esac
    done
    hypersync backups "$@"
    return
  fi
  for source; do
    case $source in --from=* | --to=*) found=$(list "${source#*=}" "$@") || return ;; *) continue ;; esac
    case $found in *' has no backups.') ;; *) printf '%s\nThis runtime cannot choose a backup. Name one.\n' "$found"; return 78 ;; esac
  done
}

# The rollout reports the last line of the log.
restore_or_explain() {
  { status=0; restore "$@" || status=$?; echo "$status" >/tmp/restore.status; } 2>&1 | tee /tmp/restore.log
  status=$(cat /tmp/restore.status)
  [ "$status" != 0 ] || return 0
  reason=$(sed -n '/^error /,$p' /tmp/restore.log | sed '1s/^error \(.*\)/\1./' | tr -s '\n ' ' ')
  echo "error: The new cluster was not restored. ${reason:-$(tail -n 1 /tmp/restore.log) }In the chart's values, restore.backup names a backup, or is none to start empty, and restore.args takes flags." >&2
  return "$status"
}

# Clients may write before the rollout has noted the restore, so the volume remembers it too.
restored=$CONSENSUS_DATA_DIR/restored-from-backup
while is_restore_pending && [ ! -e "$restored" ]; do
  if [ "${POD_NAME##*-}" = 0 ] && run hypersync status --wait 60 >/dev/null; then
    run restore_or_explain "$@"
    touch "$restored"
    sync "$CONSENSUS_DATA_DIR"
  else
    run sleep 1
  fi
done
touch /tmp/restored
run sleep infinity
