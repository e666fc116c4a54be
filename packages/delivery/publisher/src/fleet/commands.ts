import { cannotWrite, toUtf8 } from '@hypersync/base';
import { parseDuration } from '@hypersync/base/duration';
import { SILENT_DAYS } from '@hypersync/base/host-report';
import type { Command } from 'commander';
import { wholeNumber, type Action, type AddCommand } from '../cli/command.ts';
import { writeDurably } from '../durable-files.ts';
import type { AdvancedRollout } from './advance.ts';
import { fleetText, printable } from './tables.ts';

interface ViewFlags {
  readonly reports?: string;
  readonly days?: string;
  readonly html?: string;
}

interface AdvanceFlags {
  readonly reports?: string;
  readonly channel?: string;
  readonly steps: string;
  readonly stepTime: string;
  readonly haltAfter: string;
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
    .option('--days <days>', `leave out hosts that have been silent for longer (default: ${SILENT_DAYS})`)
    .option('--html <file>', 'also write a self-contained page with a chart')
    .hook('preSubcommand', passFlagsOn);
  add(
    fleet,
    'advance',
    'halt each rollout whose licensed hosts report failures, and widen the others by one step when it is due',
    [
      'hyper-publish fleet advance --dry-run',
      'hyper-publish fleet advance --steps 10,50,100 --step-time 12h --halt-after 3 --passphrase-file ~/passphrase',
    ],
    advance,
  )
    .option('--reports <location>', REPORTS_HELP)
    .option('--channel <name>', 'advance only this channel')
    .option('--steps <percentages>', 'the percentages to go through', '5,25,50,100')
    .option('--step-time <duration>', 'the least time for each step, such as 90m, 24h or 2d', '24h')
    .option('--halt-after <customers>', 'the number of distinct licensed customers whose failures halt a rollout', '2')
    .option('--dry-run', 'show what would happen, without changing anything');
}

/** Applies the flags before a subcommand's name to it, so that `fleet -w DIR advance` acts on that workspace. */
function passFlagsOn(parent: Command, subcommand: Command): void {
  for (const [name, value] of Object.entries(parent.opts()))
    if (parent.getOptionValueSource(name) === 'cli') subcommand.setOptionValueWithSource(name, value, 'cli');
}

const showFleet: Action<ViewFlags> = async (context, { reports, days, html }) => {
  const { fleetStatus } = await import('./fleet-status.ts');
  const options = { reports, days: wholeNumber('--days', days, SILENT_DAYS) };
  const status = await fleetStatus(await context.workspace({ readOnly: true }), options);
  if (html !== undefined) {
    const page = toUtf8((await import('./page.ts')).fleetPage(status));
    try {
      writeDurably(html, page);
    } catch (thrown) {
      throw cannotWrite(html, (thrown as Error).cause);
    }
    context.console.note(`Wrote ${html}. It names your customers.`);
  }
  context.console.result({ kind: 'fleet', ...status }, fleetText(status));
  for (const name of status.damaged) context.console.warning(`${status.location}/${name} is damaged and was left out`);
};

const advance: Action<AdvanceFlags> = async (context, flags) => {
  const { advanceRollouts } = await import('./advance.ts');
  const { channel, reports, dryRun = false } = flags;
  const policy = {
    steps: flags.steps.split(',').map(Number),
    // The check of the policy refuses NaN.
    stepMs: parseDuration(flags.stepTime) ?? NaN,
    haltAfter: wholeNumber('--halt-after', flags.haltAfter, 0),
  };
  // A scheduled run without a passphrase must fail now, and not when a rollout has to be halted.
  const passphrase = dryRun ? null : await context.neededPassphrase();
  const rollouts = await advanceRollouts(await context.workspace(), passphrase, {
    ...policy,
    channel,
    reports,
    dryRun,
  });
  const lines = rollouts.map((rollout) => describeStep(rollout, dryRun));
  context.console.result({ kind: 'fleet-advance', dryRun, rollouts }, lines.join('\n') || 'No rollout is in progress.');
};

function describeStep(rollout: AdvancedRollout, dryRun: boolean): string {
  const { channel, release, percent, failedCustomers } = rollout;
  const head = `Release ${release} on ${channel}`;
  const verb = dryRun ? 'would be' : 'was';
  const failures = failedCustomers.length === 0 ? '' : ` Failures: ${printable(failedCustomers.join(', '))}.`;
  switch (rollout.action) {
    case 'halt':
      return `${head} ${verb} halted at ${percent}%.${failures}`;
    case 'widen':
      return `${head} ${verb} widened from ${percent}% to ${rollout.to}%.${failures}`;
    case 'wait':
      return `${head} stays at ${percent}% until ${rollout.until}.${failures}`;
    case 'hold':
      return `${head} stays at ${percent}% until you widen it with hyper-publish channel set.${failures}`;
    case 'paused':
      return `${head} is paused at ${percent}%, and only you can resume it.${failures}`;
  }
}
