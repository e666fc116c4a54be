name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        job: [quickstart, check, unit, sim, kubernetes, e2e, compat, integration, hosts]
    uses: ./.github/workflows/job.yaml
    with:
      job: ${{ matrix.job }}
      minutes: 30
