#!/bin/sh
# Run in the container of a surviving node. The recovery needs the node stopped, so start.sh runs it at the next start.
set -eu
refuse() {
  echo "error: $1" >&2
  exit 64
}

[ "${1:-}" = --force-new-cluster ] || refuse "A recovery discards the writes that only the other members have. Confirm it with --force-new-cluster."
[ -n "$(find "$CONSENSUS_DATA_DIR/epochs" -name begin 2>/dev/null)" ] || refuse "$POD_NAME has no data. Choose a pod that has kept its volume."
! hypersync status --wait 5 >/dev/null 2>&1 || refuse "$POD_NAME has a quorum, so there is nothing to recover."
shift
echo "$*" >/run/hypersync/recover
echo "The node restarts as the only member, and the other pods are then added. See kubectl logs $POD_NAME."
# The container ends with its node, and would take this command with it.
(sleep 1 && kill "$(cat /run/hypersync/pid)") >/dev/null 2>&1 &
