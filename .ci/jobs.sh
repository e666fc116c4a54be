# shellcheck shell=bash
# The jobs of .ci/run. Each works alone on a fresh clone with the system's own Node, and installs what it needs.

# shellcheck disable=SC2034
readonly JOBS=(quickstart check unit sim kubernetes e2e compat node-versions integration hosts)
# These take too long for every change. They run on a schedule, or when they are named. Their random inputs
# start at HYPERSYNC_FIRST_SEED.
readonly LONG_JOBS=(coverage samples searches planted-bugs lifecycle chaos life as-macos)

job_quickstart() {
  install_debian curl iproute2 openssl python3-etcd3
  npm test -s -- tutorials
}

job_check() {
  install_conda lint "${LINT_PACKAGES[@]}"
  actionlint .github/workflows/* deployment/registry/publish.yaml
  npm test -s -- check tidy
}

job_unit() {
  install_debian lsof procps
  npm test -s -- unit attacks
}

job_sim() { npm test -s -- sim; }

job_kubernetes() {
  install_container_programs
  npm test -s -- containers
}

job_e2e() {
  install_debian e2fsprogs g++ iproute2
  npm test -s -- e2e crash chaos
}

job_compat() { npm test -s -- compat; }

job_node-versions() { npm test -s -- node-versions; }

job_integration() {
  install_programs
  npm run -s setup
  build_pkcs11_binding
  npm test -s -- integration
}

job_hosts() {
  install_debian iproute2
  install_host_image
  npm test -s -- hosts
}

job_coverage() {
  install_programs
  npm run -s setup
  build_pkcs11_binding
  npm test -s -- unit integration --coverage
}

job_samples() {
  install_programs
  npm run -s setup
  build_pkcs11_binding
  install_debian e2fsprogs g++ iproute2
  HYPERSYNC_LONG=1 npm test -s -- unit attacks sim e2e crash chaos compat node-versions integration
  HYPERSYNC_LONG=1 job_quickstart
  HYPERSYNC_LONG=1 job_kubernetes
}

job_searches() {
  npm run -s sim -- --seeds 1000 --from "$HYPERSYNC_FIRST_SEED"
  npm run -s explore
  npm run -s fuzz -- --seed "$HYPERSYNC_FIRST_SEED"
  npm run -s sim -- --check
}

job_planted-bugs() {
  npm run -s planted-bugs -- --from "$HYPERSYNC_FIRST_SEED"
  npx --no node test/planted-bugs/store.ts
}

job_lifecycle() {
  local search status=0
  for search in '--seeds 3000' '--apps 300' '--byzantine 300' '--storms 200' '--wipes 200' '--rounds 200' \
    --pairs --crashes; do
    # shellcheck disable=SC2086
    npm run -s lifecycle -- $search --seed "$HYPERSYNC_FIRST_SEED" || status=$?
  done
  npm run -s explore-lifecycle || status=$?
  npm run -s explore-lifecycle -- --rules || status=$?
  return "$status"
}

job_chaos() {
  install_debian e2fsprogs g++ iproute2 vde-switch vde-wirefilter
  npm run -s chaos -- --minutes 30 --seed "$HYPERSYNC_FIRST_SEED"
}

job_life() {
  npm run -s life -- --seeds "$HYPERSYNC_FIRST_SEED-$((HYPERSYNC_FIRST_SEED + 19))" --parallel 2
}

job_as-macos() {
  install_debian lsof procps
  npm run -s as-macos -- .ci/development
}

# Runs a job. A scheduled job gets a new seed unless one is set, and prints the command that repeats it at its start and
# at its end.
start_job() (
  if [[ " ${LONG_JOBS[*]} " == *" $1 "* ]]; then
    export HYPERSYNC_FIRST_SEED=${HYPERSYNC_FIRST_SEED:-$((10001 + (RANDOM * 32768 + RANDOM) % 99989999))}
    repeat="To repeat this run: HYPERSYNC_FIRST_SEED=$HYPERSYNC_FIRST_SEED .ci/run $1"
    echo "$repeat"
    trap 'echo "$repeat"' EXIT
  fi
  "job_$1"
)
