#!/bin/sh
# Backs up the configuration, rolls back to an earlier generation and validates the result.
set -eu
program=rollback.sh
accepted='--to'
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)

usage() {
  cat <<'TEXT'
rollback.sh [--to N] [--root DIR] [--installer PATH] [--config-dir DIR] [--dry-run]
rollback.sh (--helm RELEASE [--namespace NAME] [--to N] | --compose DIR | --cloud DIR) [--dry-run]

Verifies the last generation that ran something different (or generation N), activates it atomically and validates it.
The configuration is backed up to config-backups in the installation root and is not changed. If the older plugins need
an older configuration, restore it with: tar -xzf BACKUP -C CONFIG-DIR

  --to N            a generation from "hyper-install generations"; with --helm, a revision from "helm history"
  --root DIR        installation root            (default /var/lib/hypersync, or HYPERSYNC_ROOT)
  --installer PATH  installer directory or file  (default HYPERSYNC_INSTALLER, the root's own copy, or hyper-install)
  --config-dir DIR  configuration to back up     (default /etc/hypersync, or HYPERSYNC_CONFIG_DIR)
  --helm RELEASE    target a Helm release instead of this host
  --namespace NAME  namespace of the Helm release (default: that of the current context)
  --compose DIR     target the containers of DIR/compose.yaml instead of this host
  --cloud DIR       target the cluster of the OpenTofu module in DIR, such as deployment/cloud/aws
  --dry-run         list the generations and exit

Exit codes are those of hyper-install: 0 done, 64 usage, 75 locked, 77 the nodes need a license,
78 no such generation, 80 trust failure, 81 recalled.
TEXT
}

# shellcheck source=deployment/common.sh
. "$here/common.sh"
parse_options "$@"
case $to in *[!0-9]*) die 64 "--to needs a generation number, not '$to'." "hyper-install generations --root $root" ;; esac
dispatch_to_cluster rollback_cluster
check_programs

if [ "$dry_run" = yes ]; then
  backup_config
  hyper_install generations --root "$root"
  target=${to:+generation $to}
  say "would roll back to ${target:-the last generation that ran something different}"
  exit 0
fi
backup_config
# The installer verifies the generation, runs its self-test and restores its units.
if [ -n "$to" ]; then
  hyper_install rollback --to "$to" --root "$root"
else
  hyper_install rollback --root "$root"
fi
require_license
restart_nodes
say "rolled back and validated; configuration backups are in $root/config-backups"
