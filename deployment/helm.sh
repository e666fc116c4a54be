# shellcheck shell=sh
# shellcheck disable=SC2154
# Implements --helm RELEASE for deploy.sh, validate.sh and rollback.sh. Sourced by common.sh.

need_program helm

in_namespace() {
  tool=$1
  shift
  "$tool" ${namespace:+"--namespace=$namespace"} "$@"
}

# Sets $name, which is that of the StatefulSet, and $selector. They differ from the release's with fullnameOverride.
find_names() {
  name=$(in_namespace helm get manifest "$release" 2>/dev/null | sed -n 's/^  serviceName: \(.*\)-peers$/\1/p' | head -n 1)
  name=${name:-$release}
  selector=app.kubernetes.io/name=hypersync,app.kubernetes.io/instance=$name
}

# Reuses the release's values, except allowLoss: consent to removing plugins applies to one run only.
deploy_cluster() {
  set -- upgrade "$release" "$here/helm" --install --reset-then-reuse-values --set-string "tier=$tier" --set "allowLoss=$allow_loss"
  [ -z "$revision" ] || set -- "$@" --set "revision=$revision"
  [ -z "$wanted_release$wanted_channel" ] || set -- "$@" --set-string "release=$wanted_release" --set-string "channel=$wanted_channel"
  [ -z "$values" ] || set -- "$@" --values "$values"
  change_release "$@"
}

# Helm also records upgrades that changed nothing, so roll back to the latest revision whose manifest differs.
rollback_cluster() {
  if [ -z "$to" ]; then
    to=$(in_namespace helm get all "$release" --template '{{ .Release.Version }}') || die 78 "cannot read the release $release." "helm list"
    present=$(in_namespace helm get manifest "$release")
    earlier=$present
    while [ "$earlier" = "$present" ]; do
      to=$((to - 1))
      if [ "$to" -eq 0 ] || ! earlier=$(in_namespace helm get manifest "$release" --revision "$to"); then
        die 78 "release $release has no earlier revision that differs from the current one." "helm history $release"
      fi
    done
  fi
  say "rolling back to revision $to of 'helm history $release'"
  change_release rollback "$release" "$to"
}

change_release() {
  if [ "$dry_run" = yes ]; then
    set -- "$@" --dry-run
  elif ! command -v kubectl >/dev/null 2>&1; then
    # Without kubectl, wait through the chart's Job.
    set -- "$@" --wait --wait-for-jobs --timeout 30m
  else
    stop_rolling_updates
  fi
  in_namespace helm "$@" || die 69 "helm $1 of $release failed." "see above, and kubectl describe statefulset $release; rollback.sh rolls it back"
  if [ "$dry_run" = yes ]; then say "dry run: nothing was changed"; elif command -v kubectl >/dev/null 2>&1; then roll_out; fi
}

# The first chart used RollingUpdate, which deletes a ready pod even while another is down.
stop_rolling_updates() {
  strategy=$(in_namespace kubectl get statefulset "$release" --ignore-not-found --output 'jsonpath={.spec.updateStrategy.type}') ||
    die 69 "cannot read the StatefulSet $release." "kubectl cluster-info"
  [ "$strategy" = RollingUpdate ] || return 0
  in_namespace kubectl patch statefulset "$release" --type merge --patch '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}' >/dev/null ||
    die 69 "cannot change the update strategy of $release." "kubectl describe statefulset $release"
}

# Waits for the chart's rollout pod. With rollout.job=false there is none, and this replaces the outdated pods instead.
roll_out() {
  stop_rolling_updates
  find_names
  change=$(in_namespace kubectl get statefulset "$name" --output 'jsonpath={.metadata.annotations.hypersync/change}') ||
    die 69 "cannot read the StatefulSet $name." "kubectl cluster-info"
  step=follow_rollout
  [ -n "$change" ] || step=rollout_step
  deadline=$(($(date +%s) + 1800))
  reported=
  is_recorded=no
  until "$step"; do
    [ "$progress" = "$reported" ] || say "$progress"
    reported=$progress
    [ "$(date +%s)" -lt "$deadline" ] || die 69 "the pods of $release are not current and ready after 30 minutes." "kubectl get pods; rollback.sh rolls it back"
    sleep 1
  done
  say "every pod of $release is current and ready"
}

# Describes the state of the chart's rollout in $progress, and succeeds when it is done; see record.ts in the rollout package.
follow_rollout() {
  progress="waiting for deployment/$name-rollout"
  read -r version observed state message <<EOF
$(in_namespace kubectl get "statefulset/$name" "configmap/$name-cluster" --output 'jsonpath={range .items[0].metadata}{.uid}/{.generation}/{.annotations.hypersync/change}{end} {range .items[1].data}{.observed} {.state} {.message}{end}' 2>/dev/null)
EOF
  [ -n "$state" ] && [ "$version" = "$observed" ] || return 1
  progress=$message
  case $state:$message in
    done:*) return 0 ;;
    blocked:*allowDowntime*) die 78 "$message" "pass the changed values with --values" ;;
    blocked:*) die 69 "$message" "correct the cause and deploy again, or run rollback.sh" ;;
  esac
  return 1
}

# Prints a line for each pod, highest ordinal first: name, namespace, UID, revision, and True if it is ready.
list_pods() {
  in_namespace kubectl get pods --selector "$selector" --output 'jsonpath={range .items[*]}{.metadata.name} {.metadata.namespace} {.metadata.uid} {.metadata.labels.controller-revision-hash} {.metadata.deletionTimestamp}{.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}' |
    sort -rV
}

# Takes at most one step and describes it in $progress. Succeeds when every pod is current and ready.
rollout_step() {
  progress='waiting for the StatefulSet controller'
  read -r replicas generation observed wanted <<EOF
$(in_namespace kubectl get statefulset "$name" --output 'jsonpath={.spec.replicas} {.metadata.generation} {.status.observedGeneration} {.status.updateRevision}')
EOF
  [ -n "$wanted" ] && [ "$generation" = "$observed" ] || return 1
  pods=$(list_pods)
  outdated=$(printf '%s\n' "$pods" | awk -v wanted="$wanted" 'NF && $4 != wanted')
  # The quorum does not depend on a pod that is not ready, and the new revision may be what repairs it.
  broken=$(printf '%s\n' "$outdated" | awk 'NF && $5 ~ /^(False|Unknown)?$/ { print $1; exit }')
  if [ -n "$broken" ]; then
    progress="replacing $broken, which is not ready"
    in_namespace kubectl delete pod "$broken" --wait=false --ignore-not-found >/dev/null
    return 1
  fi
  current=$(printf '%s\n' "$pods" | awk -v wanted="$wanted" '$4 == wanted && $5 == "True" { print $1; exit }')
  if [ -n "$current" ] && [ "$is_recorded" = no ]; then
    progress="recording the release of $current"
    record_release "$current" || return 1
    is_recorded=yes
  fi
  ready=$(printf '%s\n' "$pods" | grep -c ' True$' || true)
  progress="waiting: $ready of $replicas pods are ready"
  [ "$ready" = "$replicas" ] && [ "$ready" = "$(printf '%s\n' "$pods" | grep -c .)" ] || return 1
  [ -n "$outdated" ] || return 0
  # shellcheck disable=SC2086
  evict $outdated
  return 1
}

# Records the release of a current, ready pod, so that later pods install the same; see helm/templates/releases.yaml.
record_release() {
  found=$(in_namespace kubectl get pod "$1" --output 'jsonpath={.spec.initContainers[?(@.name=="install")].env[?(@.name=="HYPERSYNC_REVISION_RELEASE")].valueFrom.configMapKeyRef.key}:{.status.initContainerStatuses[?(@.name=="install")].state.terminated.message}') || return 1
  entry=${found%%:*}
  number=${found#*:}
  # An older chart has no entry, and an older image reports no release.
  case $number in '' | *[!0-9]*) return 0 ;; esac
  [ -n "$entry" ] || return 0
  earlier=$(in_namespace kubectl get configmap "$name-releases" --output "jsonpath={.data.$entry}") || return 1
  [ -n "$earlier" ] || in_namespace kubectl patch configmap "$name-releases" --type merge --patch "{\"data\":{\"$entry\":\"$number\"}}" >/dev/null
}

# evict NAME NAMESPACE UID: the API server checks an eviction against the PodDisruptionBudget.
evict() {
  [ "$(in_namespace kubectl get poddisruptionbudget "$name" --output 'jsonpath={.spec.maxUnavailable}')" != 0 ] ||
    die 78 "the quorum of $release depends on every member, so no pod was replaced." "set rollout.allowDowntime to true in --values, or grow to three members"
  if in_namespace kubectl exec "$1" --container node -- hypersync feature-version --output json 2>/dev/null | grep -q '"featureVersion": *[1-4][^0-9]'; then
    die 78 "$release is below feature version 5, so no pod was replaced." \
      "upgrade to 0.5.0 and run hypersync feature-version raise, or accept the downtime: kubectl delete pods --selector $selector"
  fi
  progress="replacing $1"
  refusal=$(printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s"},"deleteOptions":{"preconditions":{"uid":"%s"}}}' "$1" "$3" |
    kubectl create --raw "/api/v1/namespaces/$2/pods/$1/eviction" --filename - 2>&1 >/dev/null) || progress="retrying: $refusal"
}

validate_cluster() {
  need_program kubectl
  find_names
  pods=$(in_namespace kubectl get pods --output name --selector "$selector") ||
    die 69 "cannot list the pods of $release." "kubectl cluster-info"
  [ -n "$pods" ] || die 78 "$release has no pods." "check --namespace, and helm list"
  if [ "$dry_run" = no ]; then
    in_namespace kubectl wait pods --selector "$selector" --for condition=Ready --timeout 1m ||
      die 69 "not every pod of $release is ready after a minute." "kubectl get pods"
  fi
  for pod in $pods; do check_installation in_namespace kubectl exec "$pod" --container node --; done
}
