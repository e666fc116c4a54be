#!/bin/sh
# Runs before a node starts. It installs once for each combination of tier, revision, release and channel, so a
# restart does not need the registry. An earlier combination restores the generation that it last had.
#
#   HYPERSYNC_TIER, HYPERSYNC_REVISION     required
#   HYPERSYNC_RELEASE, HYPERSYNC_CHANNEL   a release alone is a pin; without either, the host follows stable
#   HYPERSYNC_REVISION_RELEASE             the release that other members installed for this combination
#   HYPERSYNC_CLUSTER_RELEASE              the release that the other members run; only a blank host takes it
#   HYPERSYNC_RELEASE_FILE                 receives the number of the active release
set -eu
release=${HYPERSYNC_RELEASE:-}
channel=${HYPERSYNC_CHANNEL:-}
# Lines of "generation:combination". The last line for a combination counts.
known=$HYPERSYNC_ROOT/container-revisions
# The combination that is active. An updater may have changed its generation since.
deployed=$HYPERSYNC_ROOT/container-deployed
wanted="$HYPERSYNC_TIER, revision $HYPERSYNC_REVISION${release:+, release $release}${channel:+, channel $channel}"

# Cloud instances run this script too, with the single-executable installer.
hyper_install() {
  set -- "$@" --root "$HYPERSYNC_ROOT"
  if [ -n "${HYPERSYNC_INSTALLER_PROGRAM:-}" ]; then "$HYPERSYNC_INSTALLER_PROGRAM" "$@"; else node /opt/hyper-install/hyper-install.mjs "$@"; fi
}
current() { basename "$(readlink "$HYPERSYNC_ROOT/current")"; }
recorded() { [ ! -e "$known" ] || awk -F : -v key="$1" '$2 == key { found = $1 } END { print found }' "$known"; }
record() { [ "$(recorded "$1")" = "$(current)" ] || printf '%s:%s\n' "$(current)" "$1" >>"$known"; }

install_tier() {
  # There is no terminal to prompt on, so removing plugins needs consent in advance.
  [ "${HYPERSYNC_ALLOW_LOSS:-false}" != true ] || set -- "$@" --yes
  # The installer reads HYPERSYNC_LICENSE itself. It may hold the license by value, so it must not become an argument.
  hyper_install --tier "$HYPERSYNC_TIER" "$@"
}

install_release() {
  shared=${HYPERSYNC_REVISION_RELEASE:-}
  [ -L "$HYPERSYNC_ROOT/current" ] || shared=${HYPERSYNC_CLUSTER_RELEASE:-$shared}
  # The installers of releases 0.1.0 and 0.2.0 cannot choose a release.
  if [ -n "$shared" ] && hyper_install --help | grep -e '--channel' >/dev/null; then
    set -- --release "$shared"
    if [ -n "$channel" ] || [ -z "$release" ]; then set -- "$@" --channel "${channel:-stable}"; fi
    status=0
    install_tier "$@" || status=$?
    # A member on another release is better than none, if the vendor has retired or recalled that of the cluster.
    case $status in 65 | 81) ;; *) return "$status" ;; esac
    echo "The cluster's release $shared cannot be installed, so this member may run another one." >&2
  fi
  if [ -n "$release" ]; then
    install_tier --release "$release" ${channel:+--channel "$channel"}
  elif [ -n "$channel" ] || [ -e "$HYPERSYNC_ROOT/choice.json" ]; then
    # Naming the channel removes an earlier pin.
    install_tier --channel "${channel:-stable}"
  else
    install_tier
  fi
}

active=
[ ! -e "$deployed" ] || [ ! -L "$HYPERSYNC_ROOT/current" ] || active=$(cat "$deployed")
# An older image does not maintain the marker, so it is stale if the active generation is another combination's.
if [ -n "$active" ] && [ "$(recorded "$active")" != "$(current)" ] && grep -q "^$(current):" "$known"; then active=; fi
if [ "$active" = "$wanted" ]; then
  hyper_install verify
else
  # Remove the marker first, or a run that is interrupted would credit the new generation to the old combination.
  [ -z "$active" ] || record "$active"
  rm -f "$deployed"
  had=$(recorded "$wanted")
  if [ -z "$had" ]; then
    install_release
  elif [ "$had" = "$(current)" ]; then
    hyper_install verify
  else
    hyper_install rollback --to "$had"
  fi
  record "$wanted"
  printf '%s\n' "$wanted" >"$deployed"
  sync "$known" "$deployed" "$HYPERSYNC_ROOT"
fi
if [ -n "${HYPERSYNC_RELEASE_FILE:-}" ]; then
  sed -n 's/.*"manifest":{"release":\([0-9]*\).*/\1/p' "$HYPERSYNC_ROOT/current/lock.json" >"$HYPERSYNC_RELEASE_FILE"
fi
