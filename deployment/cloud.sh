# shellcheck shell=sh
# shellcheck disable=SC2154
# Implements --cloud DIR for deploy.sh, validate.sh and rollback.sh. Sourced by common.sh.
# The tier and revision are stored in DIR/release.auto.tfvars, which a plain `tofu apply` also reads. The previous pair
# is stored in DIR/release.auto.tfvars.previous.

[ -r "$cloud/main.tf" ] || die 78 "there is no main.tf in the directory '$cloud'." "pass --cloud deployment/cloud/aws or deployment/cloud/azure"
for name in tofu jq curl; do need_program "$name"; done
ready_timeout=${HYPERSYNC_READY_TIMEOUT:-1200}
case $ready_timeout in *[!0-9]*) die 64 "HYPERSYNC_READY_TIMEOUT must be a number of seconds." "$program --help" ;; esac
CDPATH='' cd -- "$cloud" || exit 78
current=release.auto.tfvars
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tofu init -input=false >/dev/null || die 78 "OpenTofu cannot initialize '$cloud'." "fix the error shown above"

# setting FILE NAME DEFAULT
setting() {
  value=$(sed -n "s/^$2 *= *//p" "$1" 2>/dev/null | tr -d '"')
  printf '%s\n' "${value:-$3}"
}

deploy_cluster() { switch_to "$tier" "${revision:-$(setting "$current" revision 1)}"; }

rollback_cluster() {
  [ -r "$current.previous" ] || die 78 "$cloud has no previous revision to roll back to." "deploy.sh --cloud $cloud --tier T --revision N deploys a specific revision"
  switch_to "$(setting "$current.previous" tier CORE)" "$(setting "$current.previous" revision 1)"
}

# switch_to TIER REVISION
switch_to() {
  case $1 in *[!A-Za-z\ -]*) die 64 "--tier is not the name of a tier." "$program --help" ;; esac
  printf 'tier     = "%s"\nrevision = %s\n' "$1" "$2" >"$work/release.tfvars"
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
  if [ -e "$current" ] && ! cmp -s "$current" "$current.partial"; then cp "$current" "$current.previous"; fi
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
}
