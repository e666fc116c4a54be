#!/bin/sh
# Runs before a node starts. It installs once for each combination of tier, revision, release and channel, so a
# restart does not need the registry. An earlier combination restores the generation that it last had. A damaged
# generation is fetched again at the same release.
#
#   HYPERSYNC_TIER, HYPERSYNC_REVISION     required
#   HYPERSYNC_RELEASE, HYPERSYNC_CHANNEL   a release alone is a pin; without either, the host follows stable
#   HYPERSYNC_REVISION_RELEASE             the release that other members installed for this combination
#   HYPERSYNC_CLUSTER_RELEASE              the release that the other members run; only a blank host takes it
#   HYPERSYNC_RELEASE_FILE                 receives the number of the active release
set -eu
release=${HYPERSYNC_RELEASE:-}
channel=${HYPERSYNC_CHANNEL:-}
# The installer reads these too, but this script decides what each of its commands asks for.
unset HYPERSYNC_RELEASE HYPERSYNC_CHANNEL
# Lines of "generation:combination:release:tier". The last line for a combination counts.
known=$HYPERSYNC_ROOT/container-revisions
# The combination that is active. An updater may have changed its generation since.
deployed=$HYPERSYNC_ROOT/container-deployed
wanted="$HYPERSYNC_TIER, revision $HYPERSYNC_REVISION${release:+, release $release}${channel:+, channel $channel}"

# Cloud instances run this script too, with the single-executable installer.
hyper_install() {
  set -- "$@" --root "$HYPERSYNC_ROOT"
  if [ -n "${HYPERSYNC_INSTALLER_PROGRAM:-}" ]; then "$HYPERSYNC_INSTALLER_PROGRAM" "$@"; else node /opt/hyper-install/hyper-install.mjs "$@"; fi
}
current() { [ ! -d "$HYPERSYNC_ROOT/current" ] || readlink "$HYPERSYNC_ROOT/current" | sed -n 's|^generations/\([0-9]*\)$|\1|p'; }
records() { grep -as '^[0-9][0-9]*:.*, revision ' "$known" || true; }
# recorded COMBINATION FIELDS
recorded() { records | awk -F : -v key="$1" '$2 == key' | tail -n 1 | cut -d : -f "$2"; }

# Prints "release:tier" of a generation, or nothing if its lock file is damaged.
contents() {
  sed -n 's/.*"manifest":{"release":\([0-9]*\),"role":"tier-\([a-z-]*\)".*/\1:\2/p' "$HYPERSYNC_ROOT/generations/$1/lock.json" 2>/dev/null || true
}

# replace FILE TEXT
replace() {
  [ "$(cat "$1" 2>/dev/null)" != "$2" ] || return 0
  printf '%s\n' "$2" >"$1.new"
  sync "$1.new"
  [ ! -d "$1" ] || rm -r "$1"
  mv -f "$1.new" "$1"
  sync "$HYPERSYNC_ROOT"
}

record() {
  line="$(current):$1:$(contents "$(current)")"
  [ "$(recorded "$1" 1-)" = "$line" ] || replace "$known" "$(records; printf '%s\n' "$line")"
}

install_tier() {
  # There is no terminal to prompt on, so removing plugins needs consent in advance.
  [ "${HYPERSYNC_ALLOW_LOSS:-false}" != true ] || set -- "$@" --yes
  # The installer reads HYPERSYNC_LICENSE itself. It may hold the license by value, so it must not become an argument.
  hyper_install --tier "$HYPERSYNC_TIER" "$@" && return || code=$?
  # Exit code 2 means a required step, which the node must run before a new revision goes on.
  [ "$code" = 2 ] || return "$code"
}

# install_exactly NUMBER [OPTION...]
install_exactly() {
  if [ -n "$channel" ] || [ -z "$release" ]; then set -- "$@" --channel "${channel:-stable}"; fi
  install_tier --release "$@"
}

install_release() {
  shared=${HYPERSYNC_REVISION_RELEASE:-}
  if [ ! -L "$HYPERSYNC_ROOT/current" ]; then
    shared=${HYPERSYNC_CLUSTER_RELEASE:-$shared}
    # A blank host of an existing cluster may replace a member, which an expired license allows.
    [ -z "$shared" ] || export HYPERSYNC_REPLACEMENT=true
  fi
  # A change of tier alone keeps the release.
  kept=$(records | awk -F : -v rest=",${wanted#*,}" 'substr($2, index($2, ",")) == rest' | tail -n 1 | cut -d : -f 3)
  if [ -z "$shared$release" ] && [ -n "$kept" ] && [ -z "$(recorded "$wanted" 1)" ]; then
    install_exactly "$kept" && return || status=$?
    case $status in 65 | 81) echo "Another tier keeps release $kept. To install the newest release, also set a new revision." >&2 ;; esac
    return "$status"
  fi
  if [ -n "$shared" ]; then
    status=0
    install_exactly "$shared" || status=$?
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

# release_of GENERATION COMBINATION: prints the number from the first record that still has it.
release_of() {
  {
    [ "$(recorded "$2" 1)" != "$1" ] || recorded "$2" 3
    contents "$1" | cut -d : -f 1
    grep -aos '"release": *[0-9]*' "$HYPERSYNC_ROOT/generations/$1/manifest.json" | tr -cd '0-9\n'
  } | grep -x '[0-9][0-9]*' | head -n 1
}

fetch_again() {
  export HYPERSYNC_REPLACEMENT=true
  number=$(release_of "$1" "$wanted")
  echo "Generation $1 is damaged or gone. Fetching release ${number:-(unknown)} again." >&2
  if [ -z "$number" ]; then install_release; return; fi
  install_exactly "$number" --yes && return || status=$?
  if [ "$status" != 69 ] && [ -n "${HYPERSYNC_LICENSE:-}" ]; then
    # The saved license may be usable where the given one is not.
    if (unset HYPERSYNC_LICENSE; install_exactly "$number" --yes 2>/dev/null); then return; fi
  fi
  # A rollback must not end on another release.
  case $status:$marked in 65:"$wanted" | 81:"$wanted") ;; *) return "$status" ;; esac
  echo "Release $number is no longer offered, so this member may run another one." >&2
  install_release
}

restore() {
  status=0
  expected=$(recorded "$wanted" 3-4)
  if [ ! -d "$HYPERSYNC_ROOT/generations/$1" ]; then
    status=80
  elif [ "$1" = "$(current)" ] && [ "$active" = "$wanted" ]; then
    hyper_install verify || status=$?
  elif [ -n "$expected" ] && [ "$expected" != "$(contents "$1")" ]; then
    # The number of a lost generation can be used again.
    status=80
  elif [ "$1" = "$(current)" ]; then
    hyper_install verify || status=$?
  else
    save_license 2>/dev/null || true
    hyper_install rollback --to "$1" || status=$?
    [ "$status" != 78 ] || return 78
  fi
  case $status in 0 | 64 | 75 | 81 | 83 | 130) return "$status" ;; esac
  fetch_again "$1"
}

save_license() (
  file=${HYPERSYNC_LICENSE:-}
  case $file in
    '') exit 0 ;;
    *eyJ*.*.*)
      file=$(mktemp) || exit
      trap 'rm -f "$file"' EXIT
      printf '%s\n' "$HYPERSYNC_LICENSE" >"$file"
      ;;
  esac
  [ "$(cat "$file" 2>/dev/null)" != "$(cat "$HYPERSYNC_ROOT/license/license.jwt" 2>/dev/null)" ] || exit 0
  answer=$(hyper_install license "$file" 2>&1) && { echo "$answer"; exit 0; }
  case $answer in
    # The vendor has changed its key.
    *--refresh*) hyper_install license "$file" --refresh --retries 0 --connect-timeout 5 --timeout 10 ;;
    *) echo "$answer" >&2; exit 1 ;;
  esac
)

marked=$(grep -as ', revision .' "$deployed" || true)
active=
[ -z "$(current)" ] || active=$marked
# An older image does not maintain the marker, so it is stale if the active generation is another combination's.
if [ -n "$active" ] && [ "$(recorded "$active" 1)" != "$(current)" ] && [ -n "$(recorded "$active" 1)" ] &&
  records | grep -q "^$(current):"; then active=; fi
# Without any record, the active generation stays if it can be the wanted one.
if [ -z "$marked$(records)" ] && [ -n "$(current)" ]; then
  found=$(contents "$(current)")
  tier=$(printf %s "$HYPERSYNC_TIER" | tr 'A-Z _' 'a-z--')
  [ "$found" != "${HYPERSYNC_REVISION_RELEASE:-${release:-${found%:*}}}:$tier" ] || active=$wanted
fi

if [ "$active" = "$wanted" ]; then
  restore "$(current)"
else
  if [ -n "$marked" ] && [ "$marked" != "$wanted" ]; then
    if hyper_install verify >/dev/null 2>&1; then
      [ -z "$active" ] || record "$active"
    elif [ "$?" != 81 ] && [ "${marked%%,*}" != "$HYPERSYNC_TIER" ]; then
      # The installer refuses to remove a node's mechanism only from an installation that it can read.
      number=$(recorded "$marked" 3)
      if hyper_install --tier "${marked%%,*}" ${number:+--release "$number"}; then record "$marked"; fi
    fi
    # Remove the marker first, or a run that is interrupted would credit the new generation to the old combination.
    rm -f "$deployed"
  fi
  had=$(recorded "$wanted" 1)
  if [ -z "$had" ]; then install_release; else restore "$had"; fi
fi
record "$wanted"
replace "$deployed" "$wanted"
# This restores the launchers and lock files, which verify does not check.
hyper_install prune --keep 9999 >/dev/null || true
save_license || echo "HYPERSYNC_LICENSE was not saved, so the node keeps its present license." >&2
[ -z "${HYPERSYNC_RELEASE_FILE:-}" ] || contents "$(current)" | cut -d : -f 1 >"$HYPERSYNC_RELEASE_FILE"
