# shellcheck shell=sh
# Lists of services are split into words on purpose.
# shellcheck disable=SC2154,SC2086
# Implements --compose DIR for deploy.sh, validate.sh and rollback.sh. Sourced by common.sh.
# A combination is "TIER, revision N[, release R][, channel C]", as in container/install.sh. It is stored in DIR/.env,
# which a plain `docker compose up` also reads. The previous one and its image are stored in DIR/.env.previous.

[ -r "$project/compose.yaml" ] || die 78 "there is no compose.yaml in $project." "pass --compose deployment/container, or a copy of it"
CDPATH='' cd -- "$project" || exit 78

engine=docker
if docker compose version >/dev/null 2>&1; then
  compose() { docker compose "$@"; }
else
  need_program docker-compose
  compose() { docker-compose "$@"; }
  if ! command -v docker >/dev/null 2>&1 && command -v podman >/dev/null 2>&1; then engine=podman; fi
  need_program "$engine"
fi
model=$(compose config) || die 78 "Compose rejected $project/compose.yaml." "fix the error shown above"
project_name=$(printf '%s\n' "$model" | sed -n 's/^name: //p' | tr -d '"')
services=$(compose config --services)
# A node is a service with a data directory. These are lines of "SERVICE IMAGE VOLUME".
node_table=$(printf '%s\n' "$model" | sed -n '/^services:/,/^[a-z]/p' | awk '
  /^  [^ ]/ { service = $1; sub(/:$/, "", service) }
  /^    image: / { image = $2 }
  $1 == "source:" { source = $0; sub(/^ *source: /, "", source) }
  $1 == "target:" && $2 == "/var/lib/hypersync-node" { print service, image, source }')
[ -n "$node_table" ] || die 78 "$project/compose.yaml has no node." "mount each node's data at /var/lib/hypersync-node"
nodes=$(printf '%s\n' "$node_table" | cut -d ' ' -f 1)
image=$(printf '%s\n' "$node_table" | head -n 1 | cut -d ' ' -f 2)
one_shots=$(printf '%s\n' "$services" | grep -xE 'license|install|identities')
other_services=$(printf '%s\n' "$services" | grep -vxF -e "$nodes" -e "$one_shots" || true)
replaced=
image_before_rollback=

# shellcheck source=deployment/compose-nodes.sh
. "$here/compose-nodes.sh"

run_once() { compose --progress quiet run --rm -T "$@" </dev/null; }

# setting FILE NAME DEFAULT
setting() {
  value=$(sed -En "s/^(export +)?HYPERSYNC_$2=//p" "$1" 2>/dev/null | tail -n 1 | sed 's/  *#.*//' | tr -d "\"'\\r")
  printf '%s\n' "${value:-$3}"
}

# combine TIER REVISION RELEASE CHANNEL
combine() { printf '%s\n' "$1, revision $2${3:+, release $3}${4:+, channel $4}"; }
combination_in() { combine "$(setting "$1" TIER CORE)" "$(setting "$1" REVISION 1)" "$(setting "$1" RELEASE '')" "$(setting "$1" CHANNEL '')"; }
# part COMBINATION NAME
part() { printf '%s\n' "$1" | sed -n "s/.*, $2 \([^,]*\).*/\1/p"; }

settings() {
  printf 'HYPERSYNC_TIER="%s"\nHYPERSYNC_REVISION=%s\n' "${1%%,*}" "$(part "$1" revision)"
  part "$1" release | sed 's/.*/HYPERSYNC_RELEASE="&"/'
  part "$1" channel | sed 's/^/HYPERSYNC_CHANNEL=/'
}

# rewrite FILE TEXT: keeps the file's mode, because .env may hold secrets.
rewrite() {
  [ -e "$1" ] || { touch "$1" && chown --reference compose.yaml "$1" 2>/dev/null; } || true
  cp -p "$1" "$1.partial"
  printf '%s\n' "$2" >"$1.partial"
  mv "$1.partial" "$1"
}

remember() {
  rewrite .env "$(grep -Esv '^(export +)?HYPERSYNC_(TIER|REVISION|RELEASE|CHANNEL)=' .env || true; settings "$1")"
  # A stale install container would reactivate its revision at the next `docker compose start`.
  compose --progress quiet up --no-start --no-deps $one_shots
}

remember_previous() { rewrite .env.previous "$(settings "$before"; printf 'HYPERSYNC_IMAGE=%s\n' "${old_image:-$image}")"; }

# Makes the project's files name this image instead of the present one.
name_image() {
  pattern=$(printf %s "$image" | sed 's/\./\\./g')
  for file in compose.yaml compose.override.yaml .env; do
    grep -qsF "$image" "$file" || continue
    rewrite "$file" "$(sed -E "s#(image: *[\"']?|=[\"']?|:-)$pattern([\"'},[:space:]]|\$)#\\1$1\\2#" "$file")"
    say "$file now names the image $1"
  done
  image=$1
}

# Prints the engine's name for a volume of the project. A path stays as it is.
engine_name_of() {
  printf '%s\n' "$model" | sed -n '/^volumes:/,/^[a-z]/p' |
    awk -v volume="$1" '/^  [^ ]/ { key = $1 } key == volume ":" && /^    name: / { name = $2 } END { print (name ? name : volume) }'
}

activate() {
  HYPERSYNC_TIER=${1%%,*} HYPERSYNC_REVISION=$(part "$1" revision) HYPERSYNC_RELEASE=$(part "$1" release) HYPERSYNC_CHANNEL=$(part "$1" channel)
  export HYPERSYNC_TIER HYPERSYNC_REVISION HYPERSYNC_RELEASE HYPERSYNC_CHANNEL
  set -- --env "HYPERSYNC_ALLOW_LOSS=$allow_loss"
  # The installer checks the nodes whose data it sees. A compose.yaml need not show it every node.
  while read -r node _ volume; do
    printf '%s\n' "$model" | grep -q "target: /var/lib/hypersync-nodes/$node\$" ||
      set -- "$@" --volume "$(engine_name_of "$volume"):/var/lib/hypersync-nodes/$node:ro"
  done <<END
$node_table
END
  run_once "$@" install
}

# Prints a combination other than this one that a node runs, if there is any.
running_besides() { for node in $nodes; do combination_of "$node"; done | grep ', revision ' | grep -vxF "$1" | tail -n 1; }
read_record() { run_once --no-deps install cat "/var/lib/hypersync/container-$1" 2>/dev/null || true; }

# Refuses what could stop several nodes at once.
begin_change() {
  "$engine" ps >/dev/null || die 69 "the container engine does not answer." "$engine info"
  if command -v flock >/dev/null 2>&1; then
    exec 9<.
    flock -n 9 || die 75 "another script is changing $PWD." "wait until it has finished"
  fi
  if [ -n "$("$engine" ps --quiet --filter "label=com.docker.compose.project=$project_name")" ] && plan_for $nodes | grep -q 'Network .*Remov'; then
    die 78 "Compose would stop all nodes to change their network." "undo the edit, or accept an outage: docker compose down, then $program"
  fi
}

deploy_cluster() {
  if [ -z "$wanted_release$wanted_channel" ]; then
    wanted_release=$(setting .env RELEASE '')
    wanted_channel=$(setting .env CHANNEL '')
  fi
  [ "$dry_run" = yes ] || begin_change
  switch_to "$(combine "$tier" "${revision:-$(setting .env REVISION 1)}" "$wanted_release" "$wanted_channel")"
}

rollback_cluster() {
  begin_change
  present=$(combination_in .env)
  previous_image=$(setting .env.previous IMAGE "$image")
  # A plain `docker compose up` does not write .env.previous, but the nodes and the volume know what came before.
  earlier=$(running_besides "$present")
  if [ -r .env.previous ]; then
    earlier=${earlier:-$(combination_in .env.previous)}
    [ "$earlier" != "$(combination_in .env.previous)" ] || restore_image "$previous_image"
  fi
  earlier=${earlier:-$(read_record revisions | cut -d : -f 2 | grep ', revision ' | grep -vxF "$present" | tail -n 1)}
  [ -n "$earlier" ] || die 78 "$project has no previous revision to roll back to." "deploy.sh --compose $project --tier T --revision N deploys a specific revision"
  switch_to "$earlier"
}

restore_image() {
  [ "$1" != "$image" ] || return 0
  if [ "$dry_run" = yes ]; then say "would return to the image $1"; return 0; fi
  if "$engine" run --rm --pull never --network none "$1" test -x /usr/local/bin/hypersync-compose; then
    image_before_rollback=$image
    name_image "$1"
  else
    say "the image stays $image, because $1 is gone or too old for this compose.yaml"
  fi
}

switch_to() {
  wanted=$1
  if [ "$dry_run" = yes ]; then say "would activate $wanted, and replace the outdated nodes one at a time"; return 0; fi
  before=$(running_besides "$wanted")
  before=${before:-$(read_record deployed | grep ', revision ' || true)}
  # A failed installation leaves no marker.
  if [ -z "$before" ] && [ -n "$(read_record revisions)" ]; then before=$(combination_in .env); fi
  old_image=$(for node in $nodes; do inspect "$node" '{{.Config.Image}}'; done | grep -vxF "$image" | tail -n 1)

  trap undo EXIT
  trap 'exit 130' INT TERM HUP
  activate "$wanted"
  case $one_shots in *identities*) run_once --no-deps identities ;; esac
  choose_nodes "$wanted" $nodes
  check_startable
  if [ -n "$before" ] && { [ "$before" != "$wanted" ] || [ -n "$old_image" ]; }; then remember_previous; fi
  remember "$wanted"
  # The nodes need it even if the rollout fails.
  if printf '%s\n' "$other_services" | grep -qx renew; then compose up --detach --no-deps --no-recreate renew; fi
  roll_out
  trap - EXIT

  [ -z "$other_services" ] || compose up --detach --no-deps $other_services
  require_ready
  say "$wanted is active, and every node is ready"
}

check_startable() {
  for node in $down $outdated; do
    run_once --no-deps "$node" hypersync validate >/dev/null ||
      die 69 "node $node could not start, so no node was stopped." "fix the error shown above, and run $program again"
  done
}

# The nodes share the installation, so one that a failed rollout has skipped must find the old one when it restarts.
undo() {
  trap - EXIT
  [ -z "$image_before_rollback" ] || name_image "$image_before_rollback"
  if [ "$program" = deploy.sh ] && [ -n "$old_image" ]; then
    # A rollback after this failure must not go back by two changes.
    before=${before:-$wanted}
    remember_previous
  fi
  [ -n "$before" ] && [ "$before" != "$wanted" ] || return 0
  say "returning to $before"
  activate "$before" >/dev/null || { say "next: correct the error shown above, and run rollback.sh"; return 0; }
  remember "$before"
  [ "$program" = deploy.sh ] || rewrite .env.previous "$(settings "$wanted"; printf 'HYPERSYNC_IMAGE=%s\n' "$previous_image")"
  [ -n "$replaced" ] || return 0
  choose_nodes "$before" $replaced
  replaced=
  roll_out
}

require_ready() {
  deadline=$(($(date +%s) + 15))
  for node in $nodes; do
    until is_ready "$node"; do
      [ "$(date +%s)" -lt "$deadline" ] || die 69 "node $node is not ready." "docker compose logs $node"
      sleep 1
    done
    say "node $node is ready"
  done
}

validate_cluster() {
  check_installation run_once --no-deps install
  [ "$dry_run" = yes ] || require_ready
}
