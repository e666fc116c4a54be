import type { Members, MigrationTarget, Peer } from '@hypersync/api/rest';
import { codes, errorFrom, isHyperSyncError } from '@hypersync/base';
import { site, steps } from '@hypersync/base/steps';
import { survives } from '@hypersync/manifest';
import { activeCatalog } from '../catalog.ts';
import type { AuthorizerFlags } from '../remote/authorizers.ts';
import { integerFlag, usageError, type Context } from '../context.ts';
import { ENROLLMENT_FILE, serviceNames } from '../host-nodes.ts';
import { remoteOf } from '../remote/endpoints.ts';
import type { Remote } from '../remote/remote.ts';
import { moreFailures, plain, table, type Style } from '../report.ts';
import { NO_QUORUM_TEXT } from '../state-text.ts';
import { readSecurity } from './access/change.ts';
import { migrateTo } from './cluster.ts';
import { licenseLines } from './license/notices.ts';
import { isInProgress } from './upgrade/format.ts';
import { memberRelease, upgradeLines } from './upgrade/summary.ts';

/** The same limit as for `weight` in the configuration file. */
const MAX_WEIGHT = 2 ** 32;

type NewMember = NonNullable<MigrationTarget['members']>[number];

export type MembersAction = 'list' | 'add' | 'update' | 'replace' | 'remove';

export interface MembersFlags extends AuthorizerFlags {
  readonly publicKey?: string;
  readonly weight?: string;
  readonly allowWeaker?: boolean;
}

/** Lists the members, or changes them in one new epoch. */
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
    return (await import('./hosts/founders.ts')).removeFounders(context, named, flags.dryRun === true);
  }
  const present = await remote.call('listMembers');
  if (action === 'list') return printMembers(context, present);
  if (action === 'update') return updateAddresses(context, flags, named, present);
  const removes: readonly string[] = { add: [], replace: named.slice(0, 1), remove: named }[action];
  if (action === 'replace') requireNotReplaced(named, flags, present);
  const nonMember = removes.find((name) => !present.members.some(({ id }) => id === name));
  if (nonMember !== undefined) throw usageError(`Node ${JSON.stringify(nonMember)} is not a member.`);
  const { added, ...inPlace } =
    action === 'replace'
      ? replacementOf(named, flags, present)
      : { added: action === 'add' ? newMembers(named, flags, present) : [] };
  // The members keep their weights if none are given. Under governance, those that were read may be out of date.
  const staying = present.members.filter(({ id }) => !removes.includes(id)).map(({ id }) => ({ id, address: '' }));
  if (staying.length === 0) throw usageError('At least one member must remain.');
  const next = [...staying, ...added];
  const { mechanism } = await remote.call('getMechanismInUse');
  const target = { mechanism, members: next, ...inPlace, fromEpoch: present.epoch };
  const { publicKey, weight, allowWeaker } = flags;
  const change = {
    words: ['members', action, ...named],
    flags: { publicKey, weight, allowWeaker },
    removes,
    addsMembers: added.length > 0,
  };
  if (action === 'remove') warnIfUnlicensed(context, present);
  warnIfFragile(context, mechanism, next.length);
  // The node that is asked may be the one that leaves, so it is asked first.
  const leavesKeys = removes.length > 0 && (await hasPersonalData(remote));
  const exitCode = await migrateTo(context, flags, change, target);
  if (flags.dryRun === true) return exitCode;
  for (const { id } of added) await warnIfUnlisted(context, remote, id);
  for (const who of leavesKeys ? removes : [])
    context.report.note(
      `${action === 'replace' ? 'The former node' : 'Node'} "${who}" keeps its data keys of personal data, and no later erasure reaches them. To destroy them, ${retireStep(who)}.`,
    );
  return exitCode;
}

function printMembers(context: Context, present: Members): number {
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

function retireStep(node: string): string {
  const here = site();
  if (here.kind === 'service')
    return steps({ ...here, node, configuration: `/etc/hypersync/${node}/node.yaml` }).retire + ' on its host';
  // In a container, a replacement has the name of the former node, and must not be emptied in its place.
  return here.kind === 'compose' || here.kind === 'pod' ? 'delete the volume that it had' : steps().retire;
}

async function updateAddresses(
  context: Context,
  flags: MembersFlags,
  named: readonly string[],
  present: Members,
): Promise<number> {
  const moved = named.map(parseMember);
  requireDistinct(moved);
  const { mechanism } = await remoteOf(context, flags).call('getMechanismInUse');
  const addresses = Object.fromEntries(moved.map(({ id, address }) => [id, address]));
  const change = { words: ['members', 'update', ...named], flags: { allowWeaker: flags.allowWeaker } };
  const exitCode = await migrateTo(context, flags, change, { mechanism, addresses, fromEpoch: present.epoch });
  if (flags.dryRun === true) return exitCode;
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
    await remote.call('getDataKeys');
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
    report.warn(
      `The access policy has unlisted: deny and does not list "${id}", so commands that use that node's certificate are denied. Add "${id}: {}" to its principals, and run hypersync access apply FILE.`,
    );
  } catch (thrown) {
    // The member has been added. The client may lack the right to read the policy, or the node may be too old.
    if (!isHyperSyncError(thrown)) throw thrown;
  }
}

/** An expired license lets the cluster regain its size, but an unusable one keeps a new node from starting. */
function warnIfUnlicensed({ report }: Context, { upgrades }: Members): void {
  const unusable = upgrades?.licenses?.filter(({ state }) => state === 'unusable') ?? [];
  for (const line of licenseLines(unusable, report.style)) report.warn(line);
}

function warnIfFragile(context: Context, id: string, size: number): void {
  const { report } = context;
  const mechanism = activeCatalog(context).mechanisms.find((one) => one.id === id);
  if (mechanism === undefined || size < mechanism.profile.minNodes || survives(mechanism, size) > 0) return;
  const members = size === 1 ? 'one member' : `${size} members`;
  report.warn(`With ${members}, ${id} tolerates no failure. Use at least three members in production.`);
}

function newMembers(
  named: readonly string[],
  { publicKey, weight }: MembersFlags,
  present: Members,
): readonly NewMember[] {
  const keys = publicKey?.split(',');
  if (keys !== undefined && keys.length !== named.length)
    throw usageError('--public-key needs one key for each new member, in the same order and separated by commas.');
  const added = named.map((text, i) => newMember(parseMember(text), keys?.[i], weight, present));
  requireDistinct(added);
  return added;
}

interface Replacement {
  readonly added: readonly NewMember[];
  /** The fields of the request for a node that keeps the member's name. */
  readonly replaces?: readonly string[];
  readonly addresses?: Readonly<Record<string, string>>;
}

/** Recognizes a repeated replacement under another name. The node recognizes one under the same name. */
function requireNotReplaced([name, successor]: readonly string[], { publicKey }: MembersFlags, present: Members): void {
  if (present.members.some(({ id }) => id === name)) return;
  const member = present.members.find(({ id, address }) => `${id}=${address}` === successor);
  if (member === undefined || (member.publicKey ?? '') !== (publicKey ?? '')) return;
  throw usageError(
    `Node ${JSON.stringify(name)} is not a member, and node "${member.id}" already has this key and address.`,
    'If an earlier command has made this replacement, nothing is left to do.',
  );
}

/** Without a second operand, the new node has the member's name and address. */
function replacementOf([name, successor]: readonly string[], flags: MembersFlags, present: Members): Replacement {
  const old = present.members.find(({ id }) => id === name)!;
  const others = { ...present, members: present.members.filter((member) => member !== old) };
  const wanted = successor === undefined ? { id: old.id, address: '' } : parseMember(successor);
  const member = newMember(wanted, flags.publicKey, flags.weight, others);
  if (member.id === old.id) {
    const hasMoved = member.address !== '' && member.address !== old.address;
    const addresses = hasMoved && { addresses: { [old.id]: member.address } };
    return { added: [{ ...member, address: '' }], replaces: [old.id], ...addresses };
  }
  // The weight cannot be copied, because governance may have computed it.
  if (member.weight === undefined && old.weight !== 1)
    throw usageError(`Node "${old.id}" has weight ${old.weight}, so give that of "${member.id}" with --weight.`);
  return { added: [member] };
}

/** Whether the operator makes the members' keys, and not an issuer or the chart. */
const isByHand = (): boolean => site().kind !== 'enrolled' && site().kind !== 'pod';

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
  { id, address }: NewMember,
  publicKey: string | undefined,
  weight: string | undefined,
  { members: all, haveKeys }: Members,
): NewMember {
  if (all.some((member) => member.id === id))
    throw usageError(
      `Node "${id}" is already a member.`,
      `To give its place to a new node of that name, ${isByHand() ? `run hypersync members replace ${id} --public-key ${/^[0-9a-f]{64}$/.test(publicKey ?? '') ? publicKey : 'KEY'}` : steps().replaceMember(id)}.`,
    );
  // A member without a key would disable epoch certificates and block migration to mechanisms that sign.
  if (haveKeys && publicKey === undefined)
    throw usageError(
      `Node "${id}" needs --public-key, because all current members have public keys.`,
      isByHand()
        ? `The key is the public_key of node "${id}" in the peers list of its node.yaml. hypersync certs prints the complete command.`
        : `To add a member, ${steps().addMember}. To replace one that is lost, ${steps().replaceMember('NAME')}.`,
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

function connectionText(peer: Peer | null): string {
  if (peer === null) return 'this node';
  return peer.connected ? 'connected' : `unreachable: ${peer.problem ?? 'never connected'}`;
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
    connectionText(peer),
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
