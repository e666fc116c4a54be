name: Long searches

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        job: [coverage, samples, searches, planted-bugs, lifecycle, chaos, life, as-macos]
    uses: ./.github/workflows/job.yaml
    with:
      job: ${{ matrix.job }}
      minutes: 340
