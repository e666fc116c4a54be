import { codes, HyperSyncError } from '@hypersync/base';
import { objectOf, wrongUsage, type Context } from '../context.ts';
import { remotesOf, type NodeFlags } from '../endpoints.ts';
import type { Remote } from '../remote.ts';
import { plain, table } from '../report.ts';

interface Member {
  readonly id: string;
  readonly weight: number;
  readonly peer: {
    readonly connected: boolean;
    readonly phi: number | null;
    readonly roundTripMicros: number | null;
    readonly problem: string | null;
  } | null;
}

interface Members {
  readonly epoch: number;
  readonly members: readonly Member[];
  readonly mayStillFail: number;
  readonly haveKeys: boolean;
}

export interface MembersFlags extends NodeFlags {
  readonly publicKey?: string;
  readonly weight?: string;
  readonly allowWeaker?: boolean;
}

/** Lists who takes part; `add name=host:port` and `remove name` change it, by the cluster's next epoch. */
export async function members(context: Context, flags: MembersFlags, args: readonly string[]): Promise<number> {
  const remotes = remotesOf(context, flags);
  const remote = remotes[0]!;
  const present = await remote.ask<Members>('GET', '/v1/cluster/members');
  const [action, who, more] = args;
  if (action === undefined) {
    const { epoch, members: all, mayStillFail } = present;
    const body = { schemaVersion: 1, kind: 'members', epoch, members: all, mayStillFail } as const;
    context.report.result(body, membersText(present));
    return 0;
  }
  if (more !== undefined || who === undefined || !['add', 'remove'].includes(action))
    throw wrongUsage('members, members add name=host:port, or members remove name.');
  const known = present.members.map(({ id, weight }) => ({ id, weight, address: '' }));
  const next = action === 'add' ? [...known, newMember(who, flags, present)] : known.filter(({ id }) => id !== who);
  if (next.length === known.length) throw wrongUsage(`There is no member ${JSON.stringify(who)}.`);
  const { mechanism } = await remote.ask<{ readonly mechanism: string }>('GET', '/v1/cluster/mechanism');
  const target = { mechanism, members: next, fromEpoch: present.epoch };
  return moveTo(context, remotes, flags.allowWeaker === true ? { ...target, allowWeaker: true } : target);
}

function newMember(text: string, { publicKey, weight }: MembersFlags, { members: all, haveKeys }: Members): object {
  const [, id, address] = /^([a-z0-9._-]{1,64})=(\S+:\d{1,5})$/.exec(text) ?? [];
  if (id === undefined || address === undefined) throw wrongUsage(`${JSON.stringify(text)} is not name=host:port.`);
  if (all.some((member) => member.id === id)) throw wrongUsage(`${id} is a member already.`);
  // One without would end the certificates of epochs, and the way to mechanisms that sign.
  if (haveKeys && publicKey === undefined)
    throw wrongUsage(
      `All members have public keys, and ${id} needs one, too: --public-key.`,
      `Its node.yaml has the key among the peers, as public_key of ${id}; hypersync certs prints the whole command.`,
    );
  return {
    id,
    address,
    ...(publicKey === undefined ? {} : { publicKey }),
    ...(weight === undefined ? {} : { weight: Number(weight) }),
  };
}

function membersText({ epoch, members: all, mayStillFail }: Members): string {
  const rows = all.map(({ id, weight, peer }) => [
    id,
    String(weight),
    peer === null ? 'answers this' : peer.connected ? 'connected' : `away: ${peer.problem ?? 'never seen'}`,
    peer?.roundTripMicros == null ? '' : `${(peer.roundTripMicros / 1000).toFixed(1)} ms`,
    peer?.phi == null ? '' : peer.phi.toFixed(1),
  ]);
  const head = ['member', 'votes', 'state', 'round trip', 'suspicion'];
  const spare = mayStillFail < 0 ? 'Too many are away: nothing is decided.' : `${mayStillFail} more may fail.`;
  return `${table([head, ...rows].map((row) => row.map(plain)))}\n\nEpoch ${epoch}. ${spare}`;
}

export interface MigrateFlags extends NodeFlags {
  readonly to?: string;
  readonly protocolConfig?: string;
  readonly allowWeaker?: boolean;
}

interface Plan {
  readonly from: { readonly epoch: number; readonly mechanism: string };
  readonly to: { readonly epoch: number; readonly mechanism: string };
  readonly kind: 'direct' | 'consent' | 'refused';
  readonly losses: readonly string[];
  readonly problems: Readonly<Record<string, string>>;
  readonly askers: number;
  readonly possible: boolean;
  readonly reason: string | null;
}

/**
 * `plan` changes nothing, `start` moves the running cluster, `status` says how far it is, `verify` whether all members began alike, `cancel`
 * gives it up while that is possible.
 */
export async function migrate(context: Context, flags: MigrateFlags, action: string): Promise<number> {
  const remotes = remotesOf(context, flags);
  const remote = remotes[0]!;
  if (action === 'status') return migrationStatus(context, remote);
  if (action === 'verify') return verifyMigration(context, remote);
  if (action === 'cancel') return cancelMigration(context, remote);
  if (action !== 'plan' && action !== 'start') throw wrongUsage('migrate plan, start, status, verify or cancel.');
  if (flags.to === undefined) throw wrongUsage('To which mechanism? --to says.');
  const target = wantedOf(flags.to, flags);
  if (action === 'start')
    return moveTo(context, remotes, { ...target, ...(flags.allowWeaker === true ? { allowWeaker: true } : {}) });
  const plan = await remote.ask<Plan>('POST', '/v1/cluster/migration/plan', target);
  const { kind: move, ...facts } = plan;
  context.report.result({ schemaVersion: 1, kind: 'migration-plan', move, ...facts }, planText(plan));
  return plan.possible ? 0 : new HyperSyncError(codes.migrationNotPossible, '').exitCode;
}

interface Migrated {
  readonly epoch: number;
  readonly mechanism: string;
  readonly effect: string;
}

/** The cluster works on meanwhile; the answer comes when the nodes that were asked are in the next epoch. */
async function moveTo({ report }: Context, remotes: readonly Remote[], target: object): Promise<number> {
  report.note('Every member is asked; then the epoch ends and the next one begins');
  const asked = remotes.map((remote) => remote.ask<Migrated>('POST', '/v1/cluster/migration', target));
  const { epoch, mechanism, effect } = (await Promise.all(asked))[0]!;
  const words = effect === 'unchanged' ? 'The cluster was there already' : 'Done';
  report.result(
    { schemaVersion: 1, kind: 'migrated', epoch, mechanism, effect },
    `${words}: ${mechanism}, epoch ${epoch}.`,
  );
  return 0;
}

interface Progress {
  readonly phase: string;
  readonly epoch: number;
  readonly mechanism: string;
  readonly behind: readonly string[];
  readonly agreement: Readonly<Record<string, boolean | null>>;
  readonly certificate: {
    readonly confidence: string;
    readonly signatures: readonly { readonly member: string }[];
  } | null;
}

async function verifyMigration({ report }: Context, remote: Remote): Promise<number> {
  const found = await remote.ask<Progress>('GET', '/v1/cluster/migration');
  const saying = (what: boolean | null): readonly string[] =>
    Object.keys(found.agreement).filter((member) => found.agreement[member] === what);
  const [other, silent] = [saying(false), saying(null)];
  const words =
    other.length > 0
      ? `${other.join(', ')} began with another state. That is right only between two epochs of quorum.`
      : silent.length > 0
        ? `Nobody began otherwise; ${silent.join(', ')} did not say yet.`
        : 'Every member began with the same state.';
  report.result(
    { schemaVersion: 1, kind: 'migration', ...found },
    `Epoch ${found.epoch} of ${found.mechanism}: ${words}${signedBy(found)}`,
  );
  return other.length > 0 ? new HyperSyncError(codes.invalidEpoch, '').exitCode : 0;
}

function signedBy({ certificate }: Progress): string {
  if (certificate === null) return '';
  const names = certificate.signatures.map(({ member }) => member).join(', ');
  return ` Signed by ${names}: ${certificate.confidence} confidence.`;
}

async function cancelMigration({ report }: Context, remote: Remote): Promise<number> {
  const { cancelled } = await remote.ask<{ readonly cancelled: boolean }>('POST', '/v1/cluster/migration/cancel');
  const words = cancelled
    ? 'The migration is given up; nothing has changed.'
    : 'There is nothing to give up at this node: no migration, or one whose epoch ends already. The way back is another migration.';
  report.result({ schemaVersion: 1, kind: 'migration-cancelled', cancelled }, words);
  return 0;
}

async function migrationStatus({ report }: Context, remote: Remote): Promise<number> {
  const found = await remote.ask<Progress>('GET', '/v1/cluster/migration');
  const { phase, epoch, mechanism, behind } = found;
  const late = behind.length === 0 ? '' : `; on their way into it: ${behind.join(', ')}`;
  // `draining` is also a cluster that has just begun, and a node that has just started.
  const words =
    { idle: 'No migration is under way', draining: 'Not every member has said yet that it is here' }[phase] ??
    `The migration is ${phase}`;
  report.result(
    { schemaVersion: 1, kind: 'migration', ...found },
    `${words}. Epoch ${epoch} runs ${mechanism}${late}.`,
  );
  return 0;
}

function planText({ from, to, kind, losses, askers, problems, possible, reason }: Plan): string {
  const notReady = Object.entries(problems).map(([member, why]) => `  ${member} ${why}`);
  return [
    `${from.mechanism} (epoch ${from.epoch}) -> ${to.mechanism} (epoch ${to.epoch}): ${possible ? 'possible' : `not possible: ${reason}`}`,
    ...(kind === 'consent' ? [`Given up: ${losses.join('; ')}. That needs --allow-weaker.`] : []),
    ...(notReady.length === 0 ? ['Every member is ready.'] : ['Not ready:', ...notReady]),
    ...(possible
      ? [
          `Do it: hypersync migrate start --to ${to.mechanism}${kind === 'consent' ? ' --allow-weaker' : ''}`,
          ...toWhom(askers),
        ]
      : []),
  ].join('\n');
}

function toWhom(askers: number): readonly string[] {
  const why = 'Its members may lie, so none believes another that you want this';
  return askers === 1 ? [] : [`${why}: name at least ${askers} of them with --api, with commas between them.`];
}

export interface SelectFlags extends NodeFlags {
  readonly protocolConfig?: string;
}

/** For a cluster that has not formed: what it is to begin with. A live one answers with the migration that leads there. */
export async function select(context: Context, flags: SelectFlags, mechanism: string): Promise<number> {
  const wanted = wantedOf(mechanism, flags);
  const selected: { readonly api: string; readonly effect: string }[] = [];
  for (const remote of remotesOf(context, flags)) {
    const { effect } = await remote.ask<{ readonly effect: string }>('PUT', '/v1/cluster/mechanism', wanted);
    selected.push({ api: remote.address, effect });
  }
  const lines = selected.map(({ api, effect }) =>
    effect === 'unchanged' ? `${api} runs ${mechanism} already.` : `${api} begins with ${mechanism}.`,
  );
  context.report.result({ schemaVersion: 1, kind: 'selection', mechanism, nodes: selected }, lines.join('\n'));
  if (selected.some(({ effect }) => effect === 'at-forming'))
    context.report.note('Every member has to be told the same: --api takes several, with commas between them.');
  return 0;
}

function wantedOf(mechanism: string, { protocolConfig: config }: SelectFlags): object {
  return { mechanism, ...(config === undefined ? {} : { config: objectOf(config, '--protocol-config') }) };
}
