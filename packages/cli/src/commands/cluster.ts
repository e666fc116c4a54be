import { codes, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { DataLoss, JoinProgress } from '@hypersync/host';
import { survives } from '@hypersync/manifest';
import { activeCatalog } from '../catalog.ts';
import type { AuthorizerFlags, EpochChange } from '../remote/authorizers.ts';
import { integerFlag, jsonObjectFlag, usageError, type Context } from '../context.ts';
import { ENROLLMENT_FILE, serviceNames } from '../host-nodes.ts';
import { remoteOf } from '../remote/endpoints.ts';
import { changeEpoch } from '../remote/epoch-change.ts';
import { describeJoining } from '../remote/join-progress.ts';
import type { Remote } from '../remote/remote.ts';
import { moreFailures, plain, quotedList, table, type Style } from '../report.ts';
import { NO_QUORUM_TEXT } from '../state-text.ts';
import { shellCommand } from '../shell-command.ts';
import { readSecurity } from './access/change.ts';
import { isInProgress } from './upgrade/format.ts';
import { memberRelease, upgradeLines, type ReportedUpgrades } from './upgrade/summary.ts';

/** The same limit as for `weight` in the configuration file. */
const MAX_WEIGHT = 2 ** 32;

interface Member {
  readonly id: string;
  readonly weight: number;
  /** Nodes of earlier releases do not report it. */
  readonly address?: string;
  readonly peer: {
    readonly connected: boolean;
    readonly phi: number | null;
    readonly roundTripMicros: number | null;
    readonly problem: string | null;
  } | null;
}

interface Members extends ReportedUpgrades {
  readonly epoch: number;
  readonly members: readonly Member[];
  readonly mayStillFail: number;
  readonly haveKeys: boolean;
}

interface NewMember {
  readonly id: string;
  readonly address: string;
  readonly publicKey?: string;
  readonly weight?: number;
}

export type MembersAction = 'list' | 'add' | 'update' | 'remove';

export interface MembersFlags extends AuthorizerFlags {
  readonly publicKey?: string;
  readonly weight?: string;
  readonly allowWeaker?: boolean;
}

/** Lists the members. `add`, `update` and `remove` change any number of them in one new epoch. */
export async function members(
  context: Context,
  flags: MembersFlags,
  action: MembersAction,
  named: readonly string[],
): Promise<number> {
  let remote: Remote;
  try {
    remote = remoteOf(context, flags);
  } catch (thrown) {
    if (action !== 'remove' || errorFrom(thrown).code !== codes.notFounded) throw thrown;
    return (await import('./hosts/founders.ts')).removeFounders(context, named);
  }
  const present = await remote.request<Members>('GET', '/v1/cluster/members');
  if (action === 'list') {
    const { epoch, mayStillFail } = present;
    const all = present.members.map(({ id, weight, peer, address }) => ({
      id,
      weight,
      peer,
      ...(address !== undefined && { address }),
      ...memberRelease(present, id),
    }));
    const upgrade = present.upgrades?.upgrade ?? null;
    const body = { schemaVersion: 1, kind: 'members', epoch, members: all, mayStillFail, upgrade } as const;
    context.report.result(body, membersText(present, context.report.style));
    return 0;
  }
  if (action === 'update') return updateAddresses(context, flags, named, present);
  const added = action === 'add' ? newMembers(named, flags, present) : [];
  const removes = action === 'remove' ? named : [];
  const stranger = removes.find((name) => !present.members.some(({ id }) => id === name));
  if (stranger !== undefined) throw usageError(`Node ${JSON.stringify(stranger)} is not a member.`);
  // The members keep their weights if none are given. Under governance, those that were read may be out of date.
  const staying = present.members.filter(({ id }) => !removes.includes(id)).map(({ id }) => ({ id, address: '' }));
  if (staying.length === 0) throw usageError('At least one member must remain.');
  const next = [...staying, ...added];
  const { mechanism } = await remote.request<{ readonly mechanism: string }>('GET', '/v1/cluster/mechanism');
  const target = { mechanism, members: next, fromEpoch: present.epoch };
  const { publicKey, weight, allowWeaker } = flags;
  const change = {
    words: ['members', action, ...named],
    flags: { publicKey, weight, allowWeaker },
    removes,
    addsMembers: added.length > 0,
  };
  warnIfFragile(context, mechanism, next.length);
  // The node that is asked may be the one that leaves, so it is asked first.
  const leavesKeys = action === 'remove' && (await hasPersonalData(remote));
  const exitCode = await migrateTo(context, flags, change, target);
  for (const { id } of added) await warnIfUnlisted(context, remote, id);
  for (const who of leavesKeys ? removes : [])
    context.report.note(
      `Node "${who}" keeps its data keys of personal data, and no later erasure reaches them. Stop it, and run hypersync wipe on its host to destroy them.`,
    );
  return exitCode;
}

async function updateAddresses(
  context: Context,
  flags: MembersFlags,
  named: readonly string[],
  present: Members,
): Promise<number> {
  if (flags.publicKey !== undefined || flags.weight !== undefined)
    throw usageError('members update changes only addresses, so it takes neither --public-key nor --weight.');
  const moved = named.map(parseMember);
  requireDistinct(moved);
  const { mechanism } = await remoteOf(context, flags).request<{ readonly mechanism: string }>(
    'GET',
    '/v1/cluster/mechanism',
  );
  const addresses = Object.fromEntries(moved.map(({ id, address }) => [id, address]));
  const change = { words: ['members', 'update', ...named], flags: { allowWeaker: flags.allowWeaker } };
  const exitCode = await migrateTo(context, flags, change, { mechanism, addresses, fromEpoch: present.epoch });
  for (const { id, address } of moved)
    context.report.note(
      `If node "${id}" does not listen at ${address} yet, change bind_address and its own entry in peers in its configuration, and restart it. The other members' files need no change.`,
    );
  if (serviceNames(ENROLLMENT_FILE).length > 0)
    context.report.note(
      "If the issuer's host has moved, also run sudo hypersync issuer start there, and follow what it prints.",
    );
  return exitCode;
}

async function hasPersonalData(remote: Remote): Promise<boolean> {
  try {
    await remote.request('GET', '/v1/personal-data');
    return true;
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return false;
    throw thrown;
  }
}

/** Commands on a member's host present its certificate, which a policy with `unlisted: deny` must list. */
async function warnIfUnlisted({ report }: Context, remote: Remote, id: string): Promise<void> {
  try {
    const { policy: text } = (await readSecurity(remote)).settings;
    if (text === null) return;
    const { Policy } = await import('@hypersync/server/policy');
    const { ruleSet } = await Policy.parse(text, 'the policy in force');
    if (!ruleSet.deniesUnlisted || ruleSet.principals.has(id)) return;
    report.note(
      `Warning: The access policy has unlisted: deny and does not list "${id}", so commands that use that node's certificate are denied. Add "${id}: {}" to its principals, and run hypersync access apply FILE.`,
    );
  } catch (thrown) {
    // The member has been added. The client may lack the right to read the policy, or the node may be too old.
    if (!isHyperSyncError(thrown)) throw thrown;
  }
}

function warnIfFragile(context: Context, id: string, size: number): void {
  const { report } = context;
  const mechanism = activeCatalog(context).mechanisms.find((one) => one.id === id);
  if (mechanism === undefined || size < mechanism.profile.minNodes || survives(mechanism, size) > 0) return;
  const members = size === 1 ? 'one member' : `${size} members`;
  report.note(`Warning: with ${members}, ${id} tolerates no failure. Use at least three members in production.`);
}

function newMembers(
  named: readonly string[],
  { publicKey, weight }: MembersFlags,
  present: Members,
): readonly NewMember[] {
  const keys = publicKey?.split(',');
  if (keys !== undefined && keys.length !== named.length)
    throw usageError('--public-key needs one key for each new member, in the same order and separated by commas.');
  const added = named.map((text, i) => newMember(text, keys?.[i], weight, present));
  requireDistinct(added);
  return added;
}

function requireDistinct(named: readonly NewMember[]): void {
  const repeated = named.find(({ id }, i) => named.findIndex((other) => other.id === id) < i);
  if (repeated !== undefined) throw usageError(`Node "${repeated.id}" is named twice.`);
}

function parseMember(text: string): NewMember {
  const [, id, address] = /^([a-z0-9._-]{1,64})=(\S+:\d{1,5})$/.exec(text) ?? [];
  if (id === undefined || address === undefined)
    throw usageError(`${JSON.stringify(text)} is not of the form name=host:port.`);
  return { id, address };
}

function newMember(
  text: string,
  publicKey: string | undefined,
  weight: string | undefined,
  { members: all, haveKeys }: Members,
): NewMember {
  const { id, address } = parseMember(text);
  if (all.some((member) => member.id === id)) throw usageError(`Node "${id}" is already a member.`);
  // A member without a key would disable epoch certificates and block migration to mechanisms that sign.
  if (haveKeys && publicKey === undefined)
    throw usageError(
      `Node "${id}" needs --public-key, because all current members have public keys.`,
      `The key is the public_key of node "${id}" in the peers list of its node.yaml. hypersync certs prints the complete command.`,
    );
  if (publicKey !== undefined && !/^[0-9a-f]{64}$/.test(publicKey))
    throw usageError('--public-key must be 64 lowercase hex digits.');
  return {
    id,
    address,
    ...(publicKey === undefined ? {} : { publicKey }),
    ...(weight === undefined ? {} : { weight: integerFlag(weight, '--weight', { most: MAX_WEIGHT }) }),
  };
}

function membersText(present: Members, style: Style): string {
  const { epoch, members: all, mayStillFail } = present;
  const upgrade = present.upgrades?.upgrade ?? null;
  const releaseCell = (id: string): string => {
    const { release, upgradeStep } = memberRelease(present, id);
    const step = isInProgress(upgrade) && upgradeStep !== null ? ` (${upgradeStep})` : '';
    return `${release ?? '-'}${step}`;
  };
  const rows = all.map(({ id, weight, peer, address }) => [
    id,
    String(weight),
    peer === null ? 'this node' : peer.connected ? 'connected' : `unreachable: ${peer.problem ?? 'never connected'}`,
    peer?.roundTripMicros == null ? '' : `${(peer.roundTripMicros / 1000).toFixed(1)} ms`,
    peer?.phi == null ? '' : peer.phi.toFixed(1),
    releaseCell(id),
    address || '-',
  ]);
  const head = ['member', 'weight', 'state', 'round trip', 'suspicion', 'release', 'address'];
  const spare = mayStillFail < 0 ? NO_QUORUM_TEXT : `The cluster tolerates ${moreFailures(mayStillFail)}.`;
  const memberTable = table([head, ...rows].map((row) => row.map(plain)));
  return [memberTable, '', `Epoch ${epoch}. ${spare}`, ...upgradeLines(upgrade, style)].join('\n');
}

export type MigrateAction = 'plan' | 'start' | 'status' | 'verify' | 'abort';

export interface MigrateFlags extends AuthorizerFlags {
  readonly to?: string;
  readonly protocolConfig?: string;
  readonly allowWeaker?: boolean;
}

interface Plan {
  readonly from: { readonly epoch: number; readonly mechanism: string };
  readonly to: { readonly epoch: number; readonly mechanism: string };
  readonly kind: 'direct' | 'consent' | 'refused';
  readonly losses: readonly string[];
  /** Nodes of earlier releases do not report these two. */
  readonly data?: readonly DataLoss[];
  readonly stoppedOperations?: readonly string[];
  readonly problems: Readonly<Record<string, string>>;
  readonly askers: number;
  readonly possible: boolean;
  readonly reason: string | null;
}

/**
 * Runs a migration subcommand. `plan` is a dry run, `start` migrates the running cluster, `status` shows progress,
 * `verify` checks that all members started the epoch with the same state, and `abort` stops it while that is still
 * possible.
 */
export async function migrate(context: Context, flags: MigrateFlags, action: MigrateAction): Promise<number> {
  const remote = remoteOf(context, flags);
  if (action === 'status') return migrationStatus(context, remote);
  if (action === 'verify') return verifyMigration(context, remote);
  if (action === 'abort') return cancelMigration(context, remote);
  if (flags.to === undefined) throw usageError('The target mechanism is missing. Pass it with --to.');
  const target = targetOf(flags.to, flags);
  const { to, protocolConfig, allowWeaker } = flags;
  const change = { words: ['migrate', 'start'], flags: { to, protocolConfig, allowWeaker } };
  if (action === 'start') return migrateTo(context, flags, change, target);
  const plan = await remote.request<Plan>('POST', '/v1/cluster/migration/plan', target);
  const { kind: move, ...facts } = plan;
  const { api, config, tokenFile, ca, cert, key } = flags;
  const access = { api, config, tokenFile, ca, cert, key };
  const command = shellCommand(change.words, { ...change.flags, allowWeaker: move === 'consent', ...access });
  context.report.result({ schemaVersion: 1, kind: 'migration-plan', move, ...facts }, planText(plan, command));
  return plan.possible ? 0 : new HyperSyncError(codes.migrationNotPossible, '').exitCode;
}

async function migrateTo(context: Context, flags: MigrateFlags, change: EpochChange, wanted: object): Promise<number> {
  const { report } = context;
  const target = flags.allowWeaker === true ? { ...wanted, allowWeaker: true } : wanted;
  const { epoch, mechanism, effect, savedTo } = await changeEpoch(context, flags, change, target);
  const outcome = change.words[0] === 'members' ? 'The members are changed' : 'The migration is complete';
  const summary = effect === 'unchanged' ? 'The cluster already matches the target' : outcome;
  const saved = savedTo === undefined ? '' : `\nThe node has saved the dropped and changed data in ${plain(savedTo)}.`;
  report.result(
    { schemaVersion: 1, kind: 'migrated', epoch, mechanism, effect, ...(savedTo !== undefined && { savedTo }) },
    `${summary}: ${mechanism}, epoch ${epoch}.${saved}`,
  );
  return 0;
}

interface Progress {
  readonly phase: string;
  readonly epoch: number;
  readonly mechanism: string;
  readonly behind: readonly string[];
  readonly joining?: readonly JoinProgress[];
  readonly agreement: Readonly<Record<string, boolean | null>>;
  readonly certificate: {
    readonly confidence: string;
    readonly signatures: readonly { readonly member: string }[];
  } | null;
}

async function verifyMigration({ report }: Context, remote: Remote): Promise<number> {
  const found = await remote.request<Progress>('GET', '/v1/cluster/migration');
  const reporting = (what: boolean | null): readonly string[] =>
    Object.keys(found.agreement).filter((member) => found.agreement[member] === what);
  const [other, silent] = [reporting(false), reporting(null)];
  const summary =
    other.length > 0
      ? `These members started with a different state: ${quotedList(other)}. That is expected only under quorum, with faultyStores or with members of a release before 0.5.0.`
      : silent.length > 0
        ? `No member reported a different state, but these have not reported yet: ${quotedList(silent)}.`
        : 'Every member started with the same state.';
  report.result(
    { schemaVersion: 1, kind: 'migration', ...found },
    `Epoch ${found.epoch} of ${found.mechanism}: ${summary}${signedBy(found)}`,
  );
  return other.length > 0 ? new HyperSyncError(codes.invalidEpoch, '').exitCode : 0;
}

function signedBy({ certificate }: Progress): string {
  if (certificate === null) return '';
  const names = quotedList(certificate.signatures.map(({ member }) => member));
  return ` The epoch certificate is signed by ${names} (${certificate.confidence} confidence).`;
}

async function cancelMigration({ report }: Context, remote: Remote): Promise<number> {
  const { cancelled } = await remote.request<{ readonly cancelled: boolean }>('POST', '/v1/cluster/migration/cancel');
  const summary = cancelled
    ? 'The migration was cancelled. Nothing has changed.'
    : 'Nothing was cancelled: this node has no migration in progress, or its epoch is already ending. To revert, start another migration.';
  report.result({ schemaVersion: 1, kind: 'migration-cancelled', cancelled }, summary);
  return 0;
}

async function migrationStatus({ report }: Context, remote: Remote): Promise<number> {
  const found = await remote.request<Progress>('GET', '/v1/cluster/migration');
  const { phase, epoch, mechanism, behind, joining = [] } = found;
  const late = behind.length === 0 ? '' : `; members still entering it: ${quotedList(behind)}`;
  // `draining` also occurs just after a cluster forms or a node starts.
  const summary =
    { idle: 'No migration is in progress', draining: 'Not every member has confirmed the current epoch yet' }[phase] ??
    `The migration is in the ${phase} phase`;
  report.result(
    { schemaVersion: 1, kind: 'migration', ...found },
    [`${summary}. Epoch ${epoch} runs ${mechanism}${late}.`, ...joining.map(describeJoining)].join('\n'),
  );
  return 0;
}

function planText(plan: Plan, command: string): string {
  const { from, to, kind, losses, askers, problems, possible, reason, data = [], stoppedOperations = [] } = plan;
  const notReady = Object.entries(problems).map(([member, why]) => `  node "${member}" ${why}`);
  return [
    `${from.mechanism} (epoch ${from.epoch}) -> ${to.mechanism} (epoch ${to.epoch}): ${possible ? 'possible' : `not possible: ${reason}`}`,
    ...(kind === 'consent' ? [`This migration requires --allow-weaker because it loses: ${losses.join('; ')}.`] : []),
    ...dataLines(data),
    ...(stoppedOperations.length === 0
      ? []
      : [`These operations stop working: ${plain(stoppedOperations.join(', '))}.`]),
    ...(notReady.length === 0 ? ['Every member is ready.'] : ['These members are not ready:', ...notReady]),
    ...(possible ? [`To migrate, run: ${command}`, ...byzantineHint(askers)] : []),
  ].join('\n');
}

function dataLines(data: readonly DataLoss[]): readonly string[] {
  if (data.length === 0) return [];
  const examples = data
    .flatMap((loss) => loss.examples)
    .map(({ key, before, after }) => `  ${plain(`${key}: [${before.join(', ')}] -> [${after.join(', ')}]`)}`);
  return [...new Set(examples), 'The members first save this data under dropped/ in their data directories.'];
}

function byzantineHint(askers: number): readonly string[] {
  const why = 'Byzantine members do not trust relayed migration requests';
  return askers === 1
    ? []
    : [
        `${why}. The command must reach at least ${askers} of them: those on this host, or those in --api, separated by commas.`,
      ];
}

function targetOf(mechanism: string, { protocolConfig: config }: MigrateFlags): object {
  return { mechanism, ...(config === undefined ? {} : { config: jsonObjectFlag(config, '--protocol-config') }) };
}
