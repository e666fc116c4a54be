import type { GovernanceChange } from '@hypersync/api/rest';
import { codes, HyperSyncError } from '@hypersync/base';
import { durationFlag } from '@hypersync/base/duration-flag';
import { GOVERNANCE_RANGES, MAX_STAKE } from '@hypersync/host';
import type { AuthorizerFlags, EpochChange } from '../../remote/authorizers.ts';
import { integerFlag, type Context } from '../../context.ts';
import { remoteOf } from '../../remote/endpoints.ts';
import { changeEpoch, reportDryRun } from '../../remote/epoch-change.ts';
import { contactOf } from '../../remote/member-apis.ts';
import { status } from './queries.ts';

export interface EnableFlags extends AuthorizerFlags {
  readonly minimumStake?: string;
  readonly slashPercent?: string;
  readonly epochLength?: string;
}

export interface DisableFlags extends AuthorizerFlags {
  readonly yes?: boolean;
}

/** Enables governance, or changes its settings. */
export function enable(context: Context, flags: EnableFlags): Promise<number> {
  const setting = (name: 'minimumStake' | 'slashPercent', flag: string): number | undefined => {
    const [text, { min: least, max: most }] = [flags[name], GOVERNANCE_RANGES[name]];
    return text === undefined ? undefined : integerFlag(text, flag, { least, most });
  };
  const { minimumStake, slashPercent, epochLength } = flags;
  const { min, max } = GOVERNANCE_RANGES.epochSeconds;
  const command = { words: ['governance', 'enable'], flags: { minimumStake, slashPercent, epochLength } };
  return change(context, flags, command, {
    enabled: true,
    minimumStake: setting('minimumStake', '--minimum-stake'),
    slashPercent: setting('slashPercent', '--slash-percent'),
    ...(epochLength !== undefined && {
      epochSeconds: durationFlag(epochLength, '--epoch-length', { unit: 's', least: min, most: max }),
    }),
  });
}

/** Sets the stake of a node. */
export async function stake(context: Context, flags: AuthorizerFlags, node: string, amount: string): Promise<number> {
  const stakes = { [node]: integerFlag(amount, 'The amount', { least: 0, most: MAX_STAKE }) };
  const { members } = await contactOf(remoteOf(context, flags));
  if (stakes[node] !== 0 && !members.some(({ id }) => id === node))
    context.report.warn(
      `Node "${node}" is not a member, so its stake has no effect until it is added. If the name is wrong, withdraw the stake by setting it to 0.`,
    );
  return change(context, flags, { words: ['governance', 'stake', node, amount], flags: {} }, { stakes });
}

/** Ends the epoch, so that the voting weights are recomputed. */
export function advance(context: Context, flags: AuthorizerFlags): Promise<number> {
  return change(context, flags, { words: ['governance', 'advance'], flags: {} }, {});
}

/** Disables governance, which discards the stake ledger. */
export function disable(context: Context, flags: DisableFlags): Promise<number> {
  if (flags.yes !== true && flags.dryRun !== true)
    throw new HyperSyncError(
      codes.confirmationRequired,
      'Disabling governance discards the stakes, their history and the reputations. Nothing has changed yet.',
      { hint: 'Keep the output of hypersync governance history if you need it, then repeat this command with --yes.' },
    );
  return change(context, flags, { words: ['governance', 'disable'], flags: { yes: true } }, { enabled: false });
}

/** Ends the epoch with a change, and prints the status of the next one. */
async function change(
  context: Context,
  flags: AuthorizerFlags,
  command: EpochChange,
  wanted: Omit<GovernanceChange, 'fromEpoch'>,
): Promise<number> {
  const { epoch } = await remoteOf(context, flags).call('getGovernance');
  const migrated = await changeEpoch(context, flags, command, 'changeGovernance', {
    body: { ...wanted, fromEpoch: epoch },
  });
  return flags.dryRun === true
    ? reportDryRun(context, migrated)
    : status(context, flags, migrated.effect !== 'unchanged');
}
