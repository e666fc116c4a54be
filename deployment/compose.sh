# shellcheck shell=sh
# shellcheck disable=SC2154
# Implements --compose DIR for deploy.sh, validate.sh and rollback.sh. Sourced by common.sh.
# The tier, revision and release or channel are stored in DIR/.env, which a plain `docker compose up` also reads. The
# previous ones are stored in DIR/.env.previous.

[ -r "$project/compose.yaml" ] || die 78 "there is no compose.yaml in $project." "pass --compose deployment/container, or a copy of it"
CDPATH='' cd -- "$project" || exit 78

if docker compose version >/dev/null 2>&1; then
  compose() { docker compose "$@"; }
else
  need_program docker-compose
  compose() { docker-compose "$@"; }
fi
services=$(compose config --services) || die 78 "Compose rejected $project/compose.yaml." "fix the error shown above"
nodes=$(printf '%s\n' "$services" | grep -vx install | sort)

# setting FILE NAME DEFAULT
setting() {
  value=$(sed -n "s/^HYPERSYNC_$2=//p" "$1" 2>/dev/null | tail -n 1 | tr -d "\"'\\r")
  printf '%s\n' "${value:-$3}"
}

# settings TIER REVISION RELEASE CHANNEL
settings() {
  printf 'HYPERSYNC_TIER="%s"\nHYPERSYNC_REVISION=%s\n' "$1" "$2"
  [ -z "$3" ] || printf 'HYPERSYNC_RELEASE="%s"\n' "$3"
  [ -z "$4" ] || printf 'HYPERSYNC_CHANNEL=%s\n' "$4"
}

# with_settings FILE FUNCTION: calls the function with the four settings in the file.
with_settings() { "$2" "$(setting "$1" TIER CORE)" "$(setting "$1" REVISION 1)" "$(setting "$1" RELEASE '')" "$(setting "$1" CHANNEL '')"; }

deploy_cluster() {
  if [ -z "$wanted_release$wanted_channel" ]; then
    wanted_release=$(setting .env RELEASE '')
    wanted_channel=$(setting .env CHANNEL '')
  fi
  switch_to "$tier" "${revision:-$(setting .env REVISION 1)}" "$wanted_release" "$wanted_channel"
}

rollback_cluster() {
  [ -r .env.previous ] || die 78 "$project has no previous revision to roll back to." "deploy.sh --compose $project --tier T --revision N deploys a specific revision"
  with_settings .env.previous switch_to
}

# switch_to TIER REVISION RELEASE CHANNEL
switch_to() {
  wanted="$1, revision $2${3:+, release $3}${4:+, channel $4}"
  if [ "$dry_run" = yes ]; then say "would activate $wanted, and restart the nodes that run a different one"; return 0; fi
  export HYPERSYNC_TIER="$1" HYPERSYNC_REVISION="$2" HYPERSYNC_RELEASE="$3" HYPERSYNC_CHANNEL="$4" HYPERSYNC_ALLOW_LOSS="$allow_loss"
  compose run --rm -T install
  remember "$@"
  # Recreate the install container. A stale one would reactivate its revision at the next `docker compose start`.
  compose up --no-start install
  # Start all stopped nodes together, because no node becomes ready without a quorum.
  # shellcheck disable=SC2086
  compose up --detach --no-deps --no-recreate $nodes || die 69 "the nodes failed to start." "docker compose logs"
  for node in $nodes; do
    compose up --detach --no-deps --wait --wait-timeout 180 "$node" ||
      die 69 "node $node is not ready." "docker compose logs $node, then rollback.sh; the remaining nodes were skipped"
  done
  say "$wanted is active, and every node is ready"
}

remember() {
  touch .env
  before=$(with_settings .env settings)
  if grep -Eq '^HYPERSYNC_(TIER|REVISION|RELEASE|CHANNEL)=' .env && [ "$before" != "$(settings "$@")" ]; then printf '%s\n' "$before" >.env.previous; fi
  # Copy first to preserve the file mode, because other lines in .env may hold secrets.
  cp -p .env .env.partial
  { grep -Ev '^HYPERSYNC_(TIER|REVISION|RELEASE|CHANNEL)=' .env || true; settings "$@"; } >.env.partial
  mv .env.partial .env
}

validate_cluster() {
  check_installation compose run --rm -T install
  [ "$dry_run" = no ] || return 0
  for node in $nodes; do
    [ "$(compose ps --format '{{.Health}}' "$node")" = healthy ] || die 69 "node $node is not ready." "docker compose logs $node"
    say "node $node is ready"
  done
}
