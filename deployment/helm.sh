# shellcheck shell=sh
# shellcheck disable=SC2154
# Implements --helm RELEASE for deploy.sh, validate.sh and rollback.sh. Sourced by common.sh.

need_program helm

in_namespace() {
  tool=$1
  shift
  "$tool" ${namespace:+"--namespace=$namespace"} "$@"
}

# Reuses the release's values, except allowLoss: consent to removing plugins applies to one run only.
deploy_containers() {
  set -- upgrade "$release" "$here/helm" --install --reset-then-reuse-values --set-string "tier=$tier" --set "allowLoss=$allow_loss"
  [ -z "$revision" ] || set -- "$@" --set "revision=$revision"
  [ -z "$values" ] || set -- "$@" --values "$values"
  change_release "$@"
}

# Helm also records upgrades that changed nothing, so roll back to the latest revision whose manifest differs.
rollback_containers() {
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
  if [ "$dry_run" = yes ]; then set -- "$@" --dry-run; else set -- "$@" --wait --timeout 30m; fi
  in_namespace helm "$@" || die 69 "helm $1 of $release failed." "see above, and kubectl describe statefulset $release; rollback.sh rolls it back"
  [ "$dry_run" = no ] || say "dry run: nothing was changed"
}

validate_containers() {
  need_program kubectl
  pods=$(in_namespace kubectl get pods --output name --selector "app.kubernetes.io/name=hypersync,app.kubernetes.io/instance=$release") ||
    die 69 "cannot list the pods of $release." "kubectl cluster-info"
  [ -n "$pods" ] || die 78 "$release has no pods." "check --namespace, and helm list"
  if [ "$dry_run" = no ]; then
    in_namespace kubectl rollout status "statefulset/$release" --timeout 1m ||
      die 69 "not every pod of $release is ready after a minute." "kubectl get pods"
  fi
  for pod in $pods; do check_installation in_namespace kubectl exec "$pod" --container node --; done
}
