#!/bin/sh
# Verifies every byte of the current generation, lets its runtime decide values with every plugin, and asks the nodes of this
# host whether they are ready. Changes nothing.
set -eu
program=validate.sh
accepted=''
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)

usage() {
  cat <<'TEXT'
validate.sh [--root DIR] [--installer PATH] [--dry-run]
validate.sh (--helm RELEASE [--namespace NAME] | --compose DIR) [--dry-run]

Checks signatures and digests of the installed generation, starts its runtime's self-test, and asks every node that systemd
runs here whether it is ready.

  --root DIR        installation root            (default /var/lib/hypersync, or HYPERSYNC_ROOT)
  --installer PATH  bundle folder or program     (default hyper-install, or HYPERSYNC_INSTALLER)
  --helm RELEASE    in Kubernetes, in place of this host; --namespace NAME where it is not the context's
  --compose DIR     the containers of DIR/compose.yaml, in place of this host
  --dry-run         verify the bytes only; start nothing

Exit codes are those of hyper-install: 0 valid, 69 a node is not ready, 78 nothing installed,
80 trust failure, 81 yanked, 83 no quorum in the self-test.
TEXT
}

# shellcheck source=deployment/common.sh
. "$here/common.sh"
parse_options "$@"
hand_over validate_containers
check_programs
if [ "$dry_run" = yes ]; then
  hyper_install verify --root "$root"
else
  hyper_install validate --root "$root"
  check_nodes
fi
