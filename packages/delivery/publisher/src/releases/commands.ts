/** @file The `channel` and `release` commands. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { Command } from 'commander';
import { changeOptions, DROP_FIXES, report, withDryRun } from '../cli/catalog-commands.ts';
import { wholeNumber, type AddCommand } from '../cli/command.ts';
import { addDescribeCommands, addListCommands, addLogCommand } from './list-commands.ts';

const SIGNING = '--passphrase-file ~/passphrase';

/** Adds the `channel` and `release` commands with their subcommands. */
export function addReleaseCommands(program: Command, add: AddCommand): void {
  const channel = program.command('channel').description('promote releases to channels, and steer rollouts');
  const release = program.command('release').description('list, show, compare, require and retire releases');
  addListCommands(channel, release, add);
  addDescribeCommands(release, add);
  addLogCommand(release, add);
  addSet(channel, add);
  addRolloutCommands(channel, add);
  addRequire(release, add);
  addRetire(release, add);
}

function addSet(channel: Command, add: AddCommand): void {
  const command = add<{ percent?: string; customer?: string[]; keepFixes?: true | string; dropFixes?: true }>(
    channel,
    'set <channel> <release>',
    'give a release to everybody in a channel, or start or widen a rollout',
    [
      `hyper-publish channel set stable 2027.1 --customer Globex --customer Initech ${SIGNING}`,
      `hyper-publish channel set stable 2027.1 --percent 10 ${SIGNING}`,
      `hyper-publish channel set stable 2027.1 --keep-fixes ${SIGNING}`,
    ],
    async (context, flags, [name = '', release = '']) => {
      const { setChannel } = await import('./channels.ts');
      const workspace = await context.workspace();
      const { resolveCustomers } = await import('../licenses/customers.ts');
      const customers = flags.customer === undefined ? [] : resolveCustomers(workspace, flags.customer);
      const share = flags.percent === undefined ? {} : { percent: wholeNumber('--percent', flags.percent, 0) };
      const { keepFixes = false, dropFixes = false } = flags;
      const request = { channel: name, release, customers, ...share, keepFixes, dropFixes };
      report(
        context,
        await setChannel(workspace, await context.passphrase(), request, changeOptions(context, flags)),
        flags,
      );
    },
  )
    .option(
      '--keep-fixes [release]',
      'promote a new release that also has the later fixes of the channel, or of this release',
    )
    .option('--drop-fixes', DROP_FIXES)
    .option('--percent <share>', 'share of the customers that get the release, from 0 to 100')
    .option(
      '--customer <name>',
      'customer that gets the release, as its license names it; can be repeated',
      (name: string, names: string[] | undefined) => [...(names ?? []), name],
    );
  withDryRun(command);
}

const ROLLOUT_ACTIONS = [
  ['pause', 'stop a rollout from reaching more hosts; those that have the release keep it'],
  ['resume', 'continue a paused rollout'],
  ['abort', 'end a rollout; hosts that have the release go back with their next upgrade'],
] as const;

function addRolloutCommands(channel: Command, add: AddCommand): void {
  for (const [action, summary] of ROLLOUT_ACTIONS) {
    const command = add<{ reason?: string; dropFixes?: true }>(
      channel,
      `${action} <channel>`,
      summary,
      [`hyper-publish channel ${action} stable ${SIGNING}`],
      async (context, flags, [name = '']) => {
        const { changeRollout } = await import('./channels.ts');
        const { reason, dropFixes = false } = flags;
        const request = { channel: name, action, dropFixes, ...(reason !== undefined && { reason }) };
        const [workspace, passphrase] = [await context.workspace(), await context.passphrase()];
        const result = await changeRollout(workspace, passphrase, request, changeOptions(context, flags));
        if (action === 'resume' && flags.dryRun !== true)
          (await import('../fleet/rollout-log.ts')).recordResumptions(workspace);
        report(context, result, flags);
      },
    );
    if (action === 'pause') command.option('--reason <text>', 'reason to show to your colleagues; it is not published');
    if (action === 'abort')
      command.option('--drop-fixes', 'consent to hosts going back to a recalled version, or across a required release');
    withDryRun(command);
  }
  withDryRun(
    add(
      channel,
      'remove <channel>',
      'remove a channel other than stable',
      [`hyper-publish channel remove beta ${SIGNING}`],
      async (context, flags, [name = '']) => {
        const { removeChannel } = await import('./channels.ts');
        const [workspace, passphrase] = [await context.workspace(), await context.passphrase()];
        report(context, await removeChannel(workspace, passphrase, name, changeOptions(context, flags)), flags);
      },
    ),
  );
}

function addRequire(release: Command, add: AddCommand): void {
  const command = add<{ as?: string; undo?: boolean }>(
    release,
    'require <release>',
    'make hosts install a release before any release that descends from it',
    [`hyper-publish release require 2027.1 ${SIGNING}`],
    async (context, flags, [name = '']) => {
      const { requireStep } = await import('./require-step.ts');
      const request = { release: name, as: flags.as, undo: flags.undo };
      const [workspace, passphrase] = [await context.workspace(), await context.passphrase()];
      report(context, await requireStep(workspace, passphrase, request, changeOptions(context, flags)), flags);
    },
  )
    .option('--as <release>', 'correction of the release, which hosts install in its place')
    .option('--undo', 'let hosts skip the release again');
  withDryRun(command);
}

function addRetire(release: Command, add: AddCommand): void {
  const command = add<{ before?: string; undo?: boolean }>(
    release,
    'retire [releases...]',
    'stop releases from being installed; hosts that have one keep it',
    [`hyper-publish release retire 2026.4 ${SIGNING}`, `hyper-publish release retire --before 2027.1 ${SIGNING}`],
    async (context, flags, releases) => {
      if (releases.length === 0 && flags.before === undefined)
        throw new HyperSyncError(codes.invalidUsage, 'Name the releases, or pass --before.');
      const { retireReleases } = await import('./retire.ts');
      const request = { releases, before: flags.before, undo: flags.undo };
      const [workspace, passphrase] = [await context.workspace(), await context.passphrase()];
      report(context, await retireReleases(workspace, passphrase, request, changeOptions(context, flags)), flags);
    },
  )
    .option('--before <release>', 'select every earlier release that no channel points to')
    .option('--undo', 'make the releases installable again');
  withDryRun(command);
}
