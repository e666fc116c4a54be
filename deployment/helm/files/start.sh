#!/bin/sh
# Starts the node of a pod.
set -eu
trap 'exit 143' TERM
home=/run/hypersync

if [ -d /record ]; then
  # A shell handles a signal at once only while it is in wait.
  node /settings/configure.mjs >"$home/role" &
  wait "$!"
  [ "$(cat "$home/role")" = founds ] || export CONSENSUS_JOIN=true
fi
if [ -e "$home/recover" ]; then
  flags=$(cat "$home/recover")
  rm "$home/recover"
  status=0
  # shellcheck disable=SC2086
  CONSENSUS_PEERS="$POD_NAME=$POD_NAME.${POD_NAME%-*}-peers:7000" hypersync recover --force-new-cluster $flags >"$home/recovery.log" 2>&1 || status=$?
  cat "$home/recovery.log" >&2
  [ "$status" = 0 ] || echo "The recovery has failed, and the node starts unchanged." >&2
fi
echo $$ >"$home/pid"
exec hypersync serve "$@"
