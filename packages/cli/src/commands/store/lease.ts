import { bytesToJson } from '@hypersync/base';
import type { Client, RevokeOptions } from '@hypersync/client';
import { aborted, type Context } from '../../context.ts';
import { withClient } from '../../remote/client.ts';
import { table } from '../../report.ts';
import { leaseIdOf, timeoutOf, ttlOf, type TimedFlags } from './flags.ts';
import { keysCounted, keyText } from './format.ts';

export interface LeaseFlags extends TimedFlags {
  readonly once?: boolean;
  readonly holderStopped?: boolean;
}

export type LeaseAction = 'grant' | 'keep-alive' | 'revoke' | 'show' | 'list';

/** Carries out an action. `number` is its argument: a TTL or a lease ID. */
type Action = (context: Context, client: Client, number: number, options: RevokeOptions) => Promise<void>;

/** Grants, renews, revokes, shows or lists leases. */
export async function lease(
  context: Context,
  flags: LeaseFlags,
  name: LeaseAction,
  argument?: string,
): Promise<number> {
  const actions: Record<LeaseAction, Action> = {
    grant,
    'keep-alive': flags.once === true ? renew : keepAlive,
    revoke,
    show,
    list,
  };
  const { holderStopped } = flags;
  const number = name === 'grant' ? ttlOf(argument!, 'The TTL') : leaseIdOf(argument ?? '1');
  const options = { ...timeoutOf(flags), holderStopped };
  await withClient(context, flags, (client) => actions[name](context, client, number, options));
  return 0;
}

const HEAD = { schemaVersion: 1, kind: 'lease' } as const;

/** Prints only the ID, so that a script can capture it. */
const grant: Action = async ({ report }, client, ttlSeconds, options) => {
  const id = await client.leases.create(ttlSeconds, options);
  report.result({ ...HEAD, action: 'grant', lease: id, ttlSeconds }, String(id));
};

const renew: Action = async ({ report }, client, id, options) => {
  const ttlSeconds = await client.leases.renew(id, options);
  report.result({ ...HEAD, action: 'keep-alive', lease: id, ttlSeconds }, `renewed: lease ${id} for ${ttlSeconds} s`);
};

/** Runs until the process is interrupted, which leaves the lease to expire, or until the lease is lost. */
const keepAlive: Action = async ({ report, environment }, client, id, options) => {
  const { ttlSeconds, signal } = await client.leases.keepAlive(id, options);
  const text = `Keeping lease ${id} alive, with a TTL of ${ttlSeconds} s.`;
  report.item({ ...HEAD, action: 'keep-alive', lease: id, ttlSeconds }, text);
  await aborted(signal);
  if (!environment.interrupted.aborted) signal.throwIfAborted();
};

const revoke: Action = async ({ report }, client, id, options) => {
  const { deleted } = await client.leases.revoke(id, options);
  report.result(
    { ...HEAD, action: 'revoke', lease: id, deleted },
    `revoked: lease ${id} and its ${keysCounted(deleted)}`,
  );
};

const show: Action = async ({ report }, client, id, options) => {
  const { keys, ...facts } = await client.leases.get(id, options);
  const lines = [
    `Lease ${id} has ${facts.remainingSeconds} of ${facts.ttlSeconds} s left, and ${facts.more ? 'more than ' : ''}${keysCounted(keys.length)}.`,
    ...keys.map(({ bytes }) => `  ${keyText(bytes)}`),
  ];
  report.result(
    { ...HEAD, action: 'show', ...facts, keys: keys.map(({ bytes }) => bytesToJson(bytes)) },
    lines.join('\n'),
  );
};

const list: Action = async ({ report }, client, _none, options) => {
  const leases = await client.leases.list(options);
  const rows = leases.map((one) => [String(one.lease), `${one.ttlSeconds} s`, `${one.remainingSeconds} s`]);
  const text = leases.length === 0 ? 'There are no leases.' : table([['LEASE', 'TTL', 'REMAINING'], ...rows]);
  report.result({ schemaVersion: 1, kind: 'leases', leases }, text);
};
