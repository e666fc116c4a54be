#!/bin/sh
# Verifies the current generation, runs the self-test of every plugin and checks that this host's nodes are ready.
# It changes nothing, except to repair the launchers.
set -eu
program=validate.sh
accepted=''
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)

usage() {
  cat <<'TEXT'
validate.sh [--root DIR] [--installer PATH] [--dry-run]
validate.sh (--helm RELEASE [--namespace NAME] | --compose DIR | --cloud DIR) [--dry-run]

Verifies the signatures and digests of the installed generation, runs its self-test, and checks that every node
that systemd runs on this host is ready.

  --root DIR        installation root            (default /var/lib/hypersync, or HYPERSYNC_ROOT)
  --installer PATH  installer directory or file  (default HYPERSYNC_INSTALLER, the root's own copy, or hyper-install)
  --helm RELEASE    target a Helm release instead of this host
  --namespace NAME  namespace of the Helm release (default: that of the current context)
  --compose DIR     target the containers of DIR/compose.yaml instead of this host
  --cloud DIR       target the cluster of the OpenTofu module in DIR, such as deployment/cloud/aws
  --dry-run         only verify signatures and digests

Exit codes are those of hyper-install: 0 valid, 69 a node is not ready, 78 nothing installed,
80 trust failure, 81 recalled, 83 no quorum in the self-test.
TEXT
}

# shellcheck source=deployment/common.sh
. "$here/common.sh"
parse_options "$@"
dispatch_to_cluster validate_cluster
check_programs
if [ "$dry_run" = yes ]; then
  hyper_install verify --root "$root"
else
  hyper_install validate --root "$root"
  check_nodes
fi
