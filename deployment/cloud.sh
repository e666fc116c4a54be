# shellcheck shell=sh
# shellcheck disable=SC2154
# Implements --cloud DIR for deploy.sh, validate.sh and rollback.sh. Sourced by common.sh.
# The tier, the revision and the release or channel are stored in DIR/release.auto.tfvars, which a plain `tofu apply`
# also reads. The previous ones are stored in DIR/release.auto.tfvars.previous.

[ -r "$cloud/main.tf" ] || die 78 "there is no main.tf in the directory '$cloud'." "pass --cloud deployment/cloud/aws or deployment/cloud/azure"
for name in tofu jq curl; do need_program "$name"; done
ready_timeout=${HYPERSYNC_READY_TIMEOUT:-1200}
case $ready_timeout in *[!0-9]*) die 64 "HYPERSYNC_READY_TIMEOUT must be a number of seconds." "$program --help" ;; esac
CDPATH='' cd -- "$cloud" || exit 78
current=release.auto.tfvars
align_releases="hypersync upgrade --release R, or deploy.sh --cloud $cloud --tier T --release R with a new --revision"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tofu init -input=false >/dev/null || die 78 "OpenTofu cannot initialize '$cloud'." "fix the error shown above"

# setting FILE NAME DEFAULT
setting() {
  value=$(sed -n "/= *null *$/d; s/^$2 *= *//p" "$1" 2>/dev/null | tr -d '"\r')
  printf '%s\n' "${value:-$3}"
}

# release_settings TIER REVISION RELEASE CHANNEL: prints them as variables. One that is not set must be null, because
# the plan is made while $current still has the old value.
release_settings() {
  printf 'tier     = "%s"\nrevision = %s\n' "$1" "$2"
  if [ -n "$3" ]; then printf 'release  = "%s"\n' "$3"; else echo 'release  = null'; fi
  if [ -n "$4" ]; then printf 'channel  = "%s"\n' "$4"; else echo 'channel  = null'; fi
}

# with_stored FILE FUNCTION: calls the function with the file's tier, revision, release and channel.
with_stored() { "$2" "$(setting "$1" tier CORE)" "$(setting "$1" revision 1)" "$(setting "$1" release '')" "$(setting "$1" channel '')"; }

deploy_cluster() {
  if [ -z "$wanted_release$wanted_channel" ]; then
    wanted_release=$(setting "$current" release '')
    wanted_channel=$(setting "$current" channel '')
  fi
  switch_to "$tier" "${revision:-$(setting "$current" revision 1)}" "$wanted_release" "$wanted_channel"
}

rollback_cluster() {
  [ -r "$current.previous" ] || die 78 "$cloud has no previous revision to roll back to." "deploy.sh --cloud $cloud --tier T --revision N deploys a specific revision"
  with_stored "$current.previous" switch_to
}

# switch_to TIER REVISION RELEASE CHANNEL
switch_to() {
  case $1 in *[!A-Za-z\ -]*) die 64 "--tier is not the name of a tier." "$program --help" ;; esac
  # The module validates the names. This only keeps them from being read as anything but text.
  case $3$4 in *[!A-Za-z0-9\ ._+-]*) die 64 "--release or --channel is not the name of one." "hyper-install releases --tier T lists them" ;; esac
  if grep -Eq '^[[:space:]]*(release|channel)[[:space:]]*=' terraform.tfvars 2>/dev/null; then
    die 78 "terraform.tfvars sets release or channel, which $current would override." "remove that line, and pass --release or --channel to deploy.sh"
  fi
  release_settings "$@" >"$work/release.tfvars"
  plan ''
  if [ "$dry_run" = yes ]; then
    for node in $(jq -r '.planned_values.outputs.members.value // {} | to_entries[] | select(.value.is_current == false).key' "$work/plan.json"); do
      say "would replace the instance of $node"
    done
    return 0
  fi
  remember
  apply
  # Members that are down come first. No other member can be replaced until they are back.
  for node in $(outdated); do is_ready "$node" || replace "$node"; done
  for node in $(outdated); do replace "$node"; done
  for node in $(members); do await_ready "$node"; done
  say "$1, revision $2 is active, and every member is ready"
  report_releases || say "next: $align_releases"
}

# plan RESOURCE: saves a plan that replaces this instance, if one is named, and destroys no other part of a member.
plan() {
  tofu plan -input=false -out="$work/plan" -var-file="$work/release.tfvars" -var "allow_loss=$allow_loss" ${1:+"-replace=$1"} ||
    die 78 "OpenTofu rejected the settings in the directory '$cloud'." "fix the error shown above"
  tofu show -json "$work/plan" >"$work/plan.json"
  lost=$(jq -r --arg allowed "$1" '[.resource_changes[]?
    | select(.type | test("attachment$|_version$|_policy$") | not)
    | select(.name == "node" or .name == "data" or .type == "aws_kms_key")
    | select(.address != $allowed and (.change.actions | index("delete"))).address] | join(", ")' "$work/plan.json")
  [ -z "$lost" ] || die 78 "the plan would destroy $lost, so it was not applied." "undo the change, or see \"Add or remove a member\" in cloud/README.md"
}

apply() {
  tofu apply -input=false "$work/plan" || die 69 "OpenTofu could not apply the plan." "fix the error shown above, then run the same command again"
  read_outputs
}

remember() {
  cp "$work/release.tfvars" "$current.partial"
  if [ -e "$current" ] && ! with_stored "$current" release_settings | cmp -s - "$current.partial"; then cp "$current" "$current.previous"; fi
  mv "$current.partial" "$current"
}

read_outputs() {
  tofu output -json >"$work/outputs.json"
  jq -er .ca_certificate.value "$work/outputs.json" >"$work/ca.crt" || die 78 "nothing is deployed from '$cloud'." "deploy.sh --cloud $cloud --tier T"
}

members() { jq -r '.members.value | keys[]' "$work/outputs.json"; }
outdated() { jq -r '.members.value | to_entries[] | select(.value.is_current | not).key' "$work/outputs.json"; }
member_field() { jq -r --arg node "$1" --arg field "$2" '.members.value[$node][$field]' "$work/outputs.json"; }
is_ready() { curl --fail --silent --output /dev/null --max-time 10 --cacert "$work/ca.crt" "$(member_field "$1" api)/readyz"; }

# Prints nothing if the member does not answer, or if the access policy refuses its own certificate.
running_release() {
  identity=$(member_field "$1" identity)
  curl --fail --silent --max-time 10 --cacert "$work/ca.crt" --cert "$identity/node.crt" --key "$identity/node.key" \
    "$(member_field "$1" api)/v1/node" | jq -r '.release | numbers' 2>/dev/null || true
}

# Fails if the members run different releases, as when a channel has moved on between two of their installations.
report_releases() {
  for node in $(members); do running_release "$node" | sed "s/^/$node runs /"; done >"$work/releases"
  case $(cut -d ' ' -f 3 "$work/releases" | sort -u | grep -c .) in
    0) ;;
    1) say "the cluster runs release $(sed -n '1s/.* //p' "$work/releases")" ;;
    *)
      say "the members run different releases: $(paste -s -d , "$work/releases" | sed 's/,/, /g')"
      return 1
      ;;
  esac
}

await_ready() {
  deadline=$(($(date +%s) + ready_timeout))
  until is_ready "$1"; do
    [ "$(date +%s)" -lt "$deadline" ] || die 69 "member $1 is not ready." "read its console log, then rollback.sh; the remaining members were skipped"
    sleep 5
  done
  say "member $1 is ready"
}

# A member that seems down may only be unreachable from here, so even that one is replaced only if the others are ready.
replace() {
  plan "$(member_field "$1" resource)"
  for other in $(members); do
    [ "$other" = "$1" ] || is_ready "$other" ||
      die 69 "member $other is not ready, so $1 was not replaced." "check that this machine reaches $(member_field "$other" api), then run the same command again"
  done
  say "replacing the instance of $1"
  apply
  await_ready "$1"
}

validate_cluster() {
  read_outputs
  status=0
  tofu plan -input=false -detailed-exitcode || status=$?
  [ "$status" = 0 ] || die 78 "the deployment does not match the settings in the directory '$cloud'." "review the output above, then deploy.sh --cloud $cloud --tier T"
  for node in $(outdated); do die 78 "member $node is outdated." "deploy.sh --cloud $cloud --tier T finishes the upgrade"; done
  [ "$dry_run" = no ] || return 0
  for node in $(members); do
    is_ready "$node" || die 69 "member $node is not ready." "check that this machine reaches $(member_field "$node" api), then read the member's console log"
    say "member $node is ready"
  done
  report_releases || die 78 "all members must run the same release." "$align_releases"
}
