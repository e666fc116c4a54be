name: job

on:
  workflow_call:
    inputs:
      job:
        description: A job of .ci/run.
        type: string
        required: true
      minutes:
        description: The job's time limit.
        type: number
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: ${{ inputs.minutes }}
    container:
      # The tests use Debian's packages, and create network and mount namespaces as root.
      image: node:26-bookworm
      # The test hosts and containers keep their overlays in /tmp, which therefore must not be on the container's own overlay.
      options: --privileged --init --volume /tmp
    steps:
      - uses: actions/checkout@v7
        with:
          # The compatibility suite builds the released commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Let the tests' Docker engines and kubelet limit their containers
        run: .ci/delegate-cgroups
      - name: Run the job
        env:
          JOB: ${{ inputs.job }}
        run: |
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run "$JOB"
