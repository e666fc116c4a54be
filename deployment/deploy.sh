#!/bin/sh
# Installs or upgrades a tier, with its systemd units. Idempotent.
set -eu
program=deploy.sh
accepted='--tier --license --registry --offline --yes --allow-downtime --revision --values --release --channel'
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)

usage() {
  cat <<'TEXT'
deploy.sh --tier T [--license FILE] [--registry URL | --offline BUNDLE] [--root DIR] [--installer PATH] [--config-dir DIR]
          [--release R] [--channel C] [--yes] [--allow-downtime] [--dry-run]
deploy.sh --tier T (--helm RELEASE [--namespace NAME] [--values FILE] | --compose DIR | --cloud DIR)
          [--release R] [--channel C] [--revision N] [--yes] [--dry-run]

Installs the tier, or upgrades to its newest release, in one atomic step, and validates the result. If the new
generation fails its self-test, hyper-install restores the previous one before this script exits. The release's systemd
units are installed, the nodes that systemd runs on this host are restarted, and each gets its updater,
hypersync-updater@NODE, unless that unit is masked.

  --tier T          CORE, Basic, PRO, Advanced, "QM Venture", "QM Campaign", "QM Imperium"
  --license FILE    license file for the tier (not needed for CORE)
  --offline BUNDLE  install from a file created by "hyper-install bundle", without network access
  --release R       install this release, by name or number, and stay on it (default: unchanged)
  --channel C       follow this channel (default: unchanged, at first stable); with --release, install that release
                    now and follow the channel afterwards
  --yes             do not ask before removing or downgrading plugins, for example after a version is recalled
  --allow-downtime  on a host: upgrade even if the cluster stops serving until every member is upgraded, and do not
                    wait for the restarted nodes to become ready
  --root DIR        installation root            (default /var/lib/hypersync, or HYPERSYNC_ROOT)
  --installer PATH  installer directory or file  (default HYPERSYNC_INSTALLER, hyper-install, or the root's own copy)
  --config-dir DIR  configuration to back up     (default /etc/hypersync, or HYPERSYNC_CONFIG_DIR)
  --helm RELEASE    target a Helm release instead of this host
  --namespace NAME  namespace of the Helm release (default: that of the current context)
  --compose DIR     target the containers of DIR/compose.yaml instead of this host
  --cloud DIR       target the cluster of the OpenTofu module in DIR, such as deployment/cloud/aws
  --values FILE     Helm values file; later runs reuse its values
  --revision N      not on a host: a new number installs the newest release, and an earlier number restores
                    that revision's generation (default: unchanged)
  --dry-run         show the plan and exit

Exit codes are those of hyper-install: 0 done or nothing to do, 2 this host stopped at a required step, 64 usage,
69 registry unavailable, 73 no space, 75 locked, 77 not entitled, 78 configuration, 80 trust failure, 81 recalled.

  deploy.sh --tier PRO --license /etc/hypersync/license.jwt --dry-run
TEXT
}

# shellcheck source=deployment/common.sh
. "$here/common.sh"
parse_options "$@"
[ -n "$tier" ] || die 64 "--tier is required." "$program --tier PRO ..."
case $revision in 0* | *[!0-9]*) die 64 "--revision must be a positive integer, not '$revision'." "$program --help" ;; esac
# These values go into Helm's --set, a .env file and a .tfvars file, each of which has its own special characters.
case $wanted_release in [!A-Za-z0-9]* | *[!A-Za-z0-9\ ._+-]*) die 64 "--release needs the name or number of a release." "hyper-install releases" ;; esac
case $wanted_channel in [!a-z]* | *[!a-z0-9-]*) die 64 "--channel needs the name of a channel." "hyper-install releases" ;; esac
dispatch_to_cluster deploy_cluster
if [ -n "$license" ] && [ ! -r "$license" ]; then
  case $license in *eyJ*) die 64 "--license needs a file, not the license itself." "set HYPERSYNC_LICENSE to pass it by value" ;; esac
  die 78 "cannot read the license $license." "check the path and its permissions"
fi
if [ -n "$offline" ] && [ ! -r "$offline" ]; then die 78 "cannot read the bundle $offline." "check the path and its permissions"; fi
check_programs

set -- --tier "$tier" --root "$root"
[ -z "$license" ] || set -- "$@" --license "$license"
[ -z "$registry" ] || set -- "$@" --registry "$registry"
[ -z "$offline" ] || set -- "$@" --offline "$offline"
[ -z "$wanted_release" ] || set -- "$@" --release "$wanted_release"
[ -z "$wanted_channel" ] || set -- "$@" --channel "$wanted_channel"

if [ "$dry_run" = yes ]; then
  backup_config
  hyper_install plan "$@"
  exit 0
fi
[ "$yes" = no ] || set -- "$@" --yes
[ "$allow_downtime" = no ] || set -- "$@" --allow-downtime
backup_config
# Exit code 2 means a required step, which the nodes must run before the upgrade goes on.
installed=0
hyper_install "$@" || installed=$?
case $installed in 0 | 2) ;; *) exit "$installed" ;; esac
# The installation has run the self-test.
hyper_install verify --root "$root"
install_services
restart_nodes
start_updaters
say "tier $tier is installed in $root and valid"
if [ "$installed" = 2 ]; then
  say "this release is a required step; next: once the nodes of every host run it, repeat this command"
  exit 2
fi
say "next: $here/validate.sh --root $root checks it at any time; $here/rollback.sh --root $root rolls it back"
