# shellcheck shell=sh
# shellcheck disable=SC2154
# What deploy.sh, validate.sh and rollback.sh do with --compose DIR. Sourced by common.sh, never run.
# Tier and revision are kept in DIR/.env, where a plain `docker compose up` finds them, too; those before in DIR/.env.previous.

[ -r "$project/compose.yaml" ] || die 78 "there is no compose.yaml in $project." "pass --compose deployment/container, or a copy of it"
CDPATH='' cd -- "$project" || exit 78

if docker compose version >/dev/null 2>&1; then
  compose() { docker compose "$@"; }
else
  need_program docker-compose
  compose() { docker-compose "$@"; }
fi
services=$(compose config --services) || die 78 "Compose refuses $project/compose.yaml." "see above"
nodes=$(printf '%s\n' "$services" | grep -vx install | sort)

# setting FILE NAME DEFAULT
setting() {
  value=$(sed -n "s/^HYPERSYNC_$2=//p" "$1" 2>/dev/null | tail -n 1 | tr -d "\"'")
  printf '%s\n' "${value:-$3}"
}

settings() { printf 'HYPERSYNC_TIER="%s"\nHYPERSYNC_REVISION=%s\n' "$1" "$2"; }

deploy_containers() { switch_to "$tier" "${revision:-$(setting .env REVISION 1)}"; }

rollback_containers() {
  [ -r .env.previous ] || die 78 "$project has nothing to go back to." "deploy.sh --compose $project --tier T --revision N takes any earlier one"
  switch_to "$(setting .env.previous TIER CORE)" "$(setting .env.previous REVISION 1)"
}

# switch_to TIER REVISION
switch_to() {
  if [ "$dry_run" = yes ]; then say "would put $1, revision $2 into place, and restart the nodes that run another"; return 0; fi
  export HYPERSYNC_TIER="$1" HYPERSYNC_REVISION="$2" HYPERSYNC_ALLOW_LOSS="$allow_loss"
  compose run --rm -T install
  remember "$1" "$2"
  # A container left from an earlier revision would bring that back at the next `docker compose start`.
  compose up --no-start install
  # Those that do not run start together: none is ready without a quorum.
  # shellcheck disable=SC2086
  compose up --detach --no-deps --no-recreate $nodes || die 69 "the nodes do not start." "docker compose logs"
  for node in $nodes; do
    compose up --detach --no-deps --wait --wait-timeout 180 "$node" ||
      die 69 "$node is not ready." "docker compose logs $node, then rollback.sh; the other nodes were left alone"
  done
  say "$1, revision $2 is in place, and every node takes part"
}

remember() {
  touch .env
  before=$(settings "$(setting .env TIER CORE)" "$(setting .env REVISION 1)")
  if grep -Eq '^HYPERSYNC_(TIER|REVISION)=' .env && [ "$before" != "$(settings "$@")" ]; then printf '%s\n' "$before" >.env.previous; fi
  # The copy keeps the mode: the operator's other lines may be secret.
  cp -p .env .env.partial
  { grep -Ev '^HYPERSYNC_(TIER|REVISION)=' .env || true; settings "$@"; } >.env.partial
  mv .env.partial .env
}

validate_containers() {
  check_installation compose run --rm -T install
  [ "$dry_run" = no ] || return 0
  for node in $nodes; do
    [ "$(compose ps --format '{{.Health}}' "$node")" = healthy ] || die 69 "$node is not ready." "docker compose logs $node"
    say "$node takes part"
  done
}
