# Publishes from a vendor's workspace in Git. Copy this file to .github/workflows/ or .gitea/workflows/ there.
# The manual's page "Publishing from CI" lists the secrets and variables that it reads.
name: Publish
run-name: ${{ inputs.task || 'schedule' }} ${{ inputs.subject }}

on:
  workflow_dispatch:
    inputs:
      task:
        description: What to do
        type: choice
        required: true
        options: [release, recall, rollout, pause, resume, abort, advance, renew-metadata, renew-license, revoke-license]
      subject:
        description: The packages of a release (default all), the name@version to recall, the release to roll out, the customer to renew or the serial to revoke
      version:
        description: 'release: version to use instead of the one in the sources'
      name:
        description: 'release: name of the release'
      notes:
        description: 'release: file in this repository with the release notes'
      channel:
        description: 'release, rollout, pause, resume, abort: the channel (default stable)'
      percent:
        description: 'rollout: share of the customers (default all)'
      level:
        description: 'recall: hidden, warn, block or quarantine, or none to undo a recall'
      reason:
        description: 'recall: reason to show to customers; pause: reason to show to colleagues'
      replacement:
        description: 'recall: version to recommend'
  schedule:
    - cron: '17 3 * * *' # renew-metadata
    - cron: '*/10 * * * *' # advance

permissions:
  contents: write

# A concurrency group keeps only its newest waiting run, which is harmless for the runs of one schedule but would drop
# a recall. Each manual run therefore has its own group, and all runs take turns by a lock in the repository.
concurrency:
  group: publish-${{ github.event.schedule || github.run_id }}

jobs:
  publish:
    if: github.event.schedule != '*/10 * * * *' || vars.REPORTS != ''
    runs-on: ubuntu-latest
    timeout-minutes: 180
    defaults:
      run:
        shell: bash
    env:
      LOCK: refs/heads/publish-lock
      TASK: ${{ inputs.task || (github.event.schedule == '*/10 * * * *' && 'advance') || 'renew-metadata' }}
      SUBJECT: ${{ inputs.subject }}
      GIT_AUTHOR_NAME: ${{ github.actor }}
      GIT_AUTHOR_EMAIL: publish@ci.invalid
      GIT_COMMITTER_NAME: hyper-publish
      GIT_COMMITTER_EMAIL: publish@ci.invalid
    steps:
      - uses: actions/checkout@v7
        with:
          ref: main
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          package-manager-cache: false

      - name: Install hyper-publish
        env:
          PACKAGE: ${{ secrets.HYPER_PUBLISH_PACKAGE }}
        run: |
          npm install --prefix "$RUNNER_TEMP/tools" --ignore-scripts --no-audit --no-fund \
            "${PACKAGE:?Set the secret HYPER_PUBLISH_PACKAGE.}"
          echo "$RUNNER_TEMP/tools/node_modules/.bin" >>"$GITHUB_PATH"

      - name: Wait for the lock, and get the newest workspace
        run: |
          mine=$(git commit-tree -m "run $GITHUB_RUN_ID" "$(git mktree </dev/null)")
          echo "$mine" >"$RUNNER_TEMP/lock"
          expected='' failures=0
          until git push --quiet --force-with-lease="$LOCK:$expected" origin "$mine:$LOCK"; do
            expected=''
            if git fetch --quiet origin "$LOCK"; then
              read -r held since holder < <(git log -1 --format='%H %ct %s' FETCH_HEAD)
              # The lock is free if an earlier attempt of this run left it, or if its holder's steps have timed out.
              if [ "$holder" = "run $GITHUB_RUN_ID" ] || (($(date +%s) - since > 40 * 60)); then
                expected=$held
              else
                echo "Waiting for $holder."
                failures=0
                sleep 10
              fi
            fi
            if ((++failures > 4)); then echo "Cannot push $LOCK. Give the workflow the right to push." >&2; exit 1; fi
            # The commit's time tells other runs when the lock was taken.
            mine=$(git commit-tree -m "run $GITHUB_RUN_ID" "$mine^{tree}")
            echo "$mine" >"$RUNNER_TEMP/lock"
          done
          git pull --ff-only
          git rev-parse HEAD >"$RUNNER_TEMP/start"

      - name: Run the task
        timeout-minutes: 30
        env:
          VENDOR_KEYS: ${{ secrets.VENDOR_KEYS }}
          VENDOR_PASSPHRASE: ${{ secrets.VENDOR_PASSPHRASE }}
          VERSION: ${{ inputs.version }}
          NAME: ${{ inputs.name }}
          NOTES: ${{ inputs.notes }}
          CHANNEL: ${{ inputs.channel }}
          PERCENT: ${{ inputs.percent }}
          LEVEL: ${{ inputs.level }}
          REASON: ${{ inputs.reason }}
          REPLACEMENT: ${{ inputs.replacement }}
          REPORTS: ${{ vars.REPORTS }}
          HYPERSYNC_NOTIFY_WEBHOOK: ${{ secrets.HYPERSYNC_NOTIFY_WEBHOOK }}
          # If the tree or the reports are in a bucket, add the bucket's credentials here.
        run: |
          takes() {
            for input in SUBJECT VERSION NAME NOTES CHANNEL PERCENT LEVEL REASON REPLACEMENT; do
              if [[ -n ${!input} && " $* " != *" $input "* ]]; then echo "$TASK takes no ${input,,}." >&2; exit 64; fi
            done
          }
          sign() { hyper-publish "$@" --passphrase-stdin <<<"${VENDOR_PASSPHRASE:?Set the secret VENDOR_PASSPHRASE.}"; }
          base64 -d <<<"${VENDOR_KEYS:?Set the secret VENDOR_KEYS.}" | tar -xzf -
          case $TASK in
            release)
              takes SUBJECT VERSION NAME NOTES CHANNEL
              read -ra packages <<<"$SUBJECT"
              hyper-publish build ${VERSION:+"--version=$VERSION"} -- "${packages[@]}"
              sign publish ${CHANNEL:+"--channel=$CHANNEL"} ${NAME:+"--name=$NAME"} ${NOTES:+"--notes=$NOTES"} ;;
            recall)
              takes SUBJECT LEVEL REASON REPLACEMENT
              sign recall "$SUBJECT" "--level=$LEVEL" ${REASON:+"--reason=$REASON"} ${REPLACEMENT:+"--use=$REPLACEMENT"} ;;
            rollout)
              takes SUBJECT CHANNEL PERCENT
              sign channel set "${CHANNEL:-stable}" "$SUBJECT" ${PERCENT:+"--percent=$PERCENT"} ;;
            pause | resume | abort)
              takes CHANNEL REASON
              sign channel "$TASK" "${CHANNEL:-stable}" ${REASON:+"--reason=$REASON"} ;;
            advance)
              takes
              sign fleet advance --reports "${REPORTS:?Set the variable REPORTS.}" --min-successes 1 ;;
            renew-metadata)
              takes
              sign publish --renew ;;
            renew-license)
              takes SUBJECT
              sign license renew "--customer=$SUBJECT" ;;
            revoke-license)
              takes SUBJECT
              sign license revoke "$SUBJECT" ;;
            *) echo "There is no task $TASK." >&2; exit 64 ;;
          esac

      # A command can fail after it has published, as when a mirror is down, so this step runs after a failure too.
      - name: Save the workspace
        if: always()
        timeout-minutes: 5
        run: |
          rm -rf keys licenses
          start=$(cat "$RUNNER_TEMP/start" 2>/dev/null) || exit 0
          git add --all
          # Builds that this run has not published must not slip into the next release.
          if git diff --cached --quiet "$start" -- tree; then git reset --quiet -- builds; fi
          git diff --cached --quiet || git commit --quiet --message "$TASK $SUBJECT"
          [ -z "$(git rev-list '@{upstream}..')" ] || git push

      - name: Release the lock
        if: always()
        run: |
          mine=$(cat "$RUNNER_TEMP/lock" 2>/dev/null) || exit 0
          [ "$(git ls-remote origin "$LOCK" | cut -f1)" != "$mine" ] || git push --quiet --force-with-lease="$LOCK:$mine" origin ":$LOCK"
