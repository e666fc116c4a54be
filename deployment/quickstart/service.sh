#!/bin/sh
# The quick start's stand-in for a service manager. FOLDER holds the node's configuration, data and log.
#   service.sh restart FOLDER ROOT   stops the node if it runs, and starts it from the installation ROOT
#   service.sh kill FOLDER           crashes the node
#   service.sh stop FOLDER           stops the node for good
set -eu
action=$1
cd "$2"

# One call runs at a time. macOS has no flock, so the lock is a directory.
until mkdir service.lock 2>/dev/null; do
  [ -e node.yaml ] || exit 1
  sleep 0.05
done
trap 'rmdir service.lock' EXIT
trap 'exit 1' HUP INT TERM

if pid=$(cat node.pid 2>/dev/null); then
  signal=TERM
  [ "$action" != kill ] || signal=KILL
  kill -s "$signal" "$pid" || true
  deadline=$(($(date +%s) + 30))
  while [ -e node.pid ] && [ "$(date +%s)" -lt "$deadline" ]; do sleep 0.05; done
  if [ -e node.pid ]; then
    kill -s KILL "$pid" || rm -f node.pid
    while [ -e node.pid ]; do sleep 0.05; done
  fi
fi

# A restart that an updater has already launched must not bring the node back after the quick start has ended.
[ "$action" = restart ] || : >stopped
[ ! -e stopped ] || exit 0

# The subshell waits for the node, so node.pid exists exactly while its process does.
rm -f started
(
  trap '' HUP
  "$3/bin/hypersync" serve --config node.yaml --data-dir data &
  echo $! >node.pid
  trap '' INT TERM
  : >started
  wait || true
  rm -f node.pid
) </dev/null >>node.log 2>&1 &
until [ -e started ]; do sleep 0.05; done
