import { resolve } from 'node:path';
import { cannotWrite, codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { MAX_TIMER_MS, parseDuration } from '@hypersync/base/duration';
import { SILENT_DAYS } from '@hypersync/base/host-report';
import type { Command } from 'commander';
import { wholeDays, wholeNumber, type Action, type AddCommand, type CommonFlags } from '../cli/command.ts';
import { writeDurably } from '../durable-files.ts';
import { describeStep } from './step-text.ts';
import { fleetText } from './tables.ts';

interface ViewFlags {
  readonly reports?: string;
  readonly seenWithin?: string;
  readonly html?: string;
}

interface AdvanceFlags {
  readonly reports?: string;
  readonly channel?: string;
  readonly steps: string;
  readonly stepTime: string;
  readonly haltAfter: string;
  readonly minSuccesses: string;
  readonly notifyWebhookFile?: string;
  readonly notifyCommand?: string;
  readonly notifyTimeout: string;
}

const REPORTS_HELP =
  "where the registry stores reports (default: HYPERSYNC_REPORTS, or reports in the tree's bucket or the workspace)";

/** Adds the commands that read the reports of hosts. */
export function addFleetCommands(program: Command, add: AddCommand): void {
  const fleet = add(
    program,
    'fleet',
    'show who runs what, who runs a recalled version, and the failures of each release; needs no passphrase',
    [
      'hyper-publish fleet',
      'hyper-publish fleet --html fleet.html',
      'hyper-publish fleet --reports /srv/reports --output json',
    ],
    showFleet,
  )
    .option('--reports <location>', REPORTS_HELP)
    .option('--seen-within <duration>', `leave out hosts that have been silent for longer (default: ${SILENT_DAYS}d)`)
    .option('--html <file>', 'also write a self-contained page with a chart');
  add(
    fleet,
    'advance',
    'halt each rollout whose licensed hosts report failures, and widen the others by one step when it is due',
    [
      'hyper-publish fleet advance --dry-run',
      'hyper-publish fleet advance --steps 10,50,100 --step-time 12h --halt-after 3 --passphrase-file ~/passphrase',
      'hyper-publish fleet advance --min-successes 2 --notify-webhook-file ~/webhook --passphrase-file ~/passphrase',
    ],
    advance,
  )
    .option('--reports <location>', REPORTS_HELP)
    .option('--channel <name>', 'advance only this channel')
    .option('--steps <percentages>', 'the percentages to go through', '5,25,50,100')
    .option('--step-time <duration>', 'the least time for each step, such as 90m, 24h or 2d', '24h')
    .option('--halt-after <customers>', 'the number of distinct licensed customers whose failures halt a rollout', '2')
    .option(
      '--min-successes <customers>',
      'the number of licensed customers who must newly report success before each step',
      '1',
    )
    .option(
      '--notify-webhook-file <file>',
      'file with a URL to which a halt is posted (default: the URL in HYPERSYNC_NOTIFY_WEBHOOK)',
    )
    .option(
      '--notify-command <command>',
      'shell command that gets a halt as JSON on standard input (default: HYPERSYNC_NOTIFY_COMMAND)',
    )
    .option('--notify-timeout <duration>', 'the time limit for each notification', '30s')
    .option('--dry-run', 'show what would happen, without changing anything');
}

const showFleet: Action<ViewFlags> = async (context, { reports, seenWithin, html }) => {
  const { fleetStatus } = await import('./fleet-status.ts');
  const options = { reports, days: seenWithin === undefined ? SILENT_DAYS : wholeDays('--seen-within', seenWithin) };
  const status = await fleetStatus(await context.workspace({ readOnly: true }), options);
  if (html !== undefined) {
    const page = toUtf8((await import('./page.ts')).fleetPage(status));
    try {
      writeDurably(html, page, 0o600);
    } catch (thrown) {
      throw cannotWrite(html, (thrown as Error).cause);
    }
    context.console.note(`Wrote ${html}. It names your customers.`);
  }
  context.console.result({ kind: 'fleet', ...status }, fleetText(status));
  if (status.damaged.length === 0) return;
  const lines = status.damaged.map((name) => `${status.location}/${name} is damaged and was left out.`);
  throw new HyperSyncError(codes.reportsDamaged, lines.join('\n  '));
};

const advance: Action<AdvanceFlags> = async (context, flags) => {
  const { advanceRollouts } = await import('./advance.ts');
  const { createNotifiers } = await import('./notifiers.ts');
  const { channel, reports, dryRun = false } = flags;
  const policy = {
    steps: flags.steps.split(',').map(Number),
    // The check of the policy refuses NaN.
    stepMs: parseDuration(flags.stepTime) ?? NaN,
    haltAfter: wholeNumber('--halt-after', flags.haltAfter, 0),
    minSuccesses: wholeNumber('--min-successes', flags.minSuccesses, 0),
  };
  const notifiers = createNotifiers({
    webhookFile: flags.notifyWebhookFile,
    command: flags.notifyCommand,
    timeoutMs: parseTimeout(flags.notifyTimeout),
    env: context.environment.env,
  });
  // A scheduled run without a passphrase must fail now, and not when a rollout has to be halted.
  const passphrase = dryRun ? null : await context.neededPassphrase();
  const rollouts = await advanceRollouts(await context.workspace(), passphrase, {
    ...policy,
    channel,
    reports,
    notifiers,
    dryRun,
  });
  const wording = { dryRun, steps: policy.steps, signingFlags: signingFlags(flags) };
  const lines = rollouts.map((rollout) => describeStep(rollout, wording));
  context.console.result({ kind: 'fleet-advance', dryRun, rollouts }, lines.join('\n') || 'No rollout is in progress.');
};

function parseTimeout(text: string): number {
  const ms = parseDuration(text);
  if (ms !== null && ms > 0 && ms <= MAX_TIMER_MS) return Math.ceil(ms);
  throw new HyperSyncError(codes.invalidUsage, '--notify-timeout must be a positive number and a unit, such as 30s.');
}

function signingFlags({ workspace, passphraseFile, pinFile }: CommonFlags): readonly string[] {
  // A pipe or a credential of systemd is gone when this run has ended.
  const lasts = (file: string | undefined): file is string =>
    file !== undefined && !/^\/(dev|proc|run\/credentials)\//.test(file);
  return [
    '--workspace',
    resolve(workspace),
    ...(lasts(passphraseFile) ? ['--passphrase-file', resolve(passphraseFile)] : ['--passphrase-stdin']),
    ...(lasts(pinFile) ? ['--pin-file', resolve(pinFile)] : []),
  ];
}
