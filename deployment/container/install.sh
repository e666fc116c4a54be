#!/bin/sh
# Runs before a node starts and installs once per tier and revision, so a restart does not need the registry.
# A new revision installs the newest release. An earlier revision restores the generation recorded for it.
set -eu
# Lines of "generation:tier, revision N".
known=$HYPERSYNC_ROOT/container-revisions
wanted="$HYPERSYNC_TIER, revision $HYPERSYNC_REVISION"

# Cloud instances run this script too, with the single-executable installer.
hyper_install() {
  set -- "$@" --root "$HYPERSYNC_ROOT"
  if [ -n "${HYPERSYNC_INSTALLER_PROGRAM:-}" ]; then "$HYPERSYNC_INSTALLER_PROGRAM" "$@"; else node /opt/hyper-install/hyper-install.mjs "$@"; fi
}
current() { basename "$(readlink "$HYPERSYNC_ROOT/current")"; }

had=
[ ! -e "$known" ] || had=$(awk -F : -v wanted="$wanted" '$2 == wanted { print $1; exit }' "$known")
if [ -n "$had" ]; then
  if [ "$had" = "$(current)" ]; then hyper_install verify; else hyper_install rollback --to "$had"; fi
  exit
fi
# The installer reads HYPERSYNC_LICENSE itself. It may hold the license by value, so it must not become an argument.
set -- --tier "$HYPERSYNC_TIER"
# There is no terminal to prompt on, so removing plugins needs consent in advance.
[ "${HYPERSYNC_ALLOW_LOSS:-false}" != true ] || set -- "$@" --yes
hyper_install "$@"
printf '%s:%s\n' "$(current)" "$wanted" >>"$known"
