# shellcheck shell=sh
# shellcheck disable=SC2154
# Observes and replaces the nodes of a Compose project. Sourced by compose.sh.

container_of() {
  "$engine" ps --all --quiet --filter "label=com.docker.compose.project=$project_name" \
    --filter "label=com.docker.compose.service=$1" --filter label=com.docker.compose.oneoff=False | head -n 1
}

# inspect NODE TEMPLATE: prints nothing if the node has no container.
inspect() { "$engine" inspect --format "$2" "$(container_of "$1")" 2>/dev/null | grep . || true; }

# in_node NODE COMMAND...: prints nothing if the command fails. Docker writes some of its own errors to stdout, such as
# that for a container that is just ending.
in_node() (
  container=$(container_of "$1")
  shift
  output=$("$engine" exec --interactive "$container" "$@" 2>/dev/null) && printf '%s\n' "$output"
)

# probe NODE ARGUMENT...: runs the rollout package's program for Compose in the node's container.
probe() (
  node=$1
  shift
  in_node "$node" node --input-type=module - "$@" <"$here/generated/compose-probe.mjs"
)

# Prints "SERVICE READY MECHANISM VIEW" for each of these nodes that answers.
views_of() (
  for node; do probe "$node" view | sed "s/^/$node /" & done
  wait
)

# Sets $views, and $roles to lines of "SERVICE ROLE". Any node that has answered can compute those.
survey() {
  # shellcheck disable=SC2086
  views=$(views_of $nodes)
  roles=
  for judge in $(printf '%s\n' "$views" | cut -d ' ' -f 1); do
    if roles=$(probe "$judge" roles "$nodes" "$views"); then break; fi
  done
}

is_ready() { [ "$(views_of "$1" | cut -d ' ' -f 2)" = true ]; }

# Prints what the node is to the quorum in the last survey: down, spare, or needed, which is also the answer in doubt.
role_of() {
  [ "$(inspect "$1" '{{.State.Status}}')" = running ] || { echo down; return; }
  printf '%s\n' "$roles" | grep -xF -e "$1 down" -e "$1 spare" | cut -d ' ' -f 2 | grep . || echo needed
}

# Prints the combination that the node has started with, or an empty line if the node does not run.
combination_of() { in_node "$1" cat /tmp/container-deployed </dev/null || echo; }

# is_outdated NODE COMBINATION
is_outdated() {
  [ "$(combination_of "$1")" = "$2" ] || return 0
  # A node reloads its certificates and tokens by itself.
  edited=$(in_node "$1" find /etc/hypersync/ -type f ! -name '*.crt' ! -name node.key ! -name '*tokens' \
    -newerct "$(inspect "$1" '{{json .State.StartedAt}}' | tr -d '"')" </dev/null) || return 0
  [ -z "$edited" ] || return 0
  plan=$(plan_for "$1") || return 0
  case $plan in *Recreate*) return 0 ;; *) return 1 ;; esac
}

plan_for() { compose --progress plain --dry-run up --no-start --no-deps "$@" 2>&1 </dev/null; }

# Fails as soon as a node that this run has replaced has ended.
require_replaced_running() {
  for one in $replaced; do
    [ "$(inspect "$one" '{{.State.Status}} {{.RestartCount}}')" = 'running 0' ] || give_up_on "$one"
  done
}

give_up_on() {
  compose logs --tail 10 "$1" >&2 || true
  die 69 "node $1 is not ready, so the remaining nodes were skipped." "correct the cause, or undo your edit, and run deploy.sh again"
}

# Replaces these nodes together, and waits until they are ready.
replace_nodes() {
  say "starting $*"
  replaced="$replaced $*"
  compose up --detach --no-deps --force-recreate "$@" || give_up_on "$1"
  deadline=$(($(date +%s) + ${HYPERSYNC_READY_TIMEOUT:-180}))
  for started; do
    container=$(container_of "$started")
    while :; do
      case $("$engine" inspect --format '{{.State.Status}} {{.RestartCount}} {{with .State.Health}}{{.Status}}{{end}}' "$container") in
        'running 0 healthy' | 'running 0 ') if is_ready "$started"; then break; fi ;;
        'running 0 '*) ;;
        *) give_up_on "$started" ;;
      esac
      [ "$(date +%s)" -lt "$deadline" ] || give_up_on "$started"
      sleep 1
    done
  done
}

wait_until_spare() {
  deadline=$(($(date +%s) + 30))
  while require_replaced_running; survey; [ "$(role_of "$1")" = needed ]; do
    [ "$(date +%s)" -lt "$deadline" ] ||
      die 69 "node $1 was not stopped, because the others do not report a quorum without it." \
        "docker compose exec $1 hypersync status; to accept an outage, run docker compose stop and then $program again"
    sleep 2
  done
}

# choose_nodes COMBINATION NODE...: sorts those that must be replaced into $down and $outdated.
choose_nodes() {
  combination=$1 down='' outdated=''
  shift
  survey
  for node; do
    if [ "$(role_of "$node")" = down ]; then
      down="$down $node"
    elif is_outdated "$node" "$combination"; then
      outdated="$outdated $node"
    fi
  done
}

roll_out() {
  # No node becomes ready without a quorum, so those that are down start together.
  # shellcheck disable=SC2086
  [ -z "$down" ] || replace_nodes $down
  for node in $outdated; do
    wait_until_spare "$node"
    replace_nodes "$node"
  done
  require_replaced_running
}
