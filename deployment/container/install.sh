#!/bin/sh
# Runs before a node starts. Installs once for each tier and revision: a node that restarts comes back with what it had, also
# while the registry is away; a new revision takes the newest release, and an earlier one the generation that it had.
set -eu
# Lines of "generation:tier, revision N".
known=$HYPERSYNC_ROOT/container-revisions
wanted="$HYPERSYNC_TIER, revision $HYPERSYNC_REVISION"

hyper_install() { node /opt/hyper-install/hyper-install.mjs "$@" --root "$HYPERSYNC_ROOT"; }
current() { basename "$(readlink "$HYPERSYNC_ROOT/current")"; }

had=
[ ! -e "$known" ] || had=$(awk -F : -v wanted="$wanted" '$2 == wanted { print $1; exit }' "$known")
if [ -n "$had" ]; then
  if [ "$had" = "$(current)" ]; then hyper_install verify; else hyper_install rollback --to "$had"; fi
  exit
fi
set -- --tier "$HYPERSYNC_TIER"
[ -z "${HYPERSYNC_LICENSE:-}" ] || set -- "$@" --license "$HYPERSYNC_LICENSE"
# Nobody can be asked here: that a smaller tier takes plugins away has to be said beforehand.
[ "${HYPERSYNC_ALLOW_LOSS:-false}" != true ] || set -- "$@" --yes
hyper_install "$@"
printf '%s:%s\n' "$(current)" "$wanted" >>"$known"
