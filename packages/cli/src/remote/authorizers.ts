/**
 * @file Finds the members that must each receive a request to change the cluster. Byzantine mechanisms do not trust a
 * relayed request, so one member's API is not enough.
 */
import type { CurrentMechanism } from '@hypersync/api/rest';
import { codes, errorFrom, type HyperSyncError } from '@hypersync/base';
import { quorumOf } from '@hypersync/host';
import { activeCatalog } from '../catalog.ts';
import { usageError, type Context } from '../context.ts';
import { namedApis, remotesOf, type NodeFlags } from './endpoints.ts';
import { contactOf, distantMember, neighborOf, type Member } from './member-apis.ts';
import type { Remote } from './remote.ts';
import { quotedList } from '../report.ts';
import { shellCommand, type Flags } from '../shell-command.ts';
import { OLDEST_SERVED_VERSION } from '@hypersync/kv-model';

export interface AuthorizerFlags extends NodeFlags {
  /** Whether the operator sends the same request to the other members separately. */
  readonly partial?: boolean;
  /** Whether the command only checks the change. */
  readonly dryRun?: boolean;
}

/** A command that changes the cluster, without the flags that select nodes and credentials. */
export interface EpochChange {
  readonly words: readonly string[];
  readonly flags: Flags;
  /** The members that it removes, which are asked only as a last resort. */
  readonly removes?: readonly string[];
  readonly addsMembers?: boolean;
}

/**
 * Returns the APIs to send a change to. If the local node is not enough, it adds members whose configurations lie
 * beside that node's, as `hypersync certs` writes them, and those whose APIs answer on their hosts.
 * @throws HS-1002, with the command to run instead, if those members cannot authorize the change.
 */
export async function authorizersOf(
  context: Context,
  flags: AuthorizerFlags,
  change: EpochChange,
): Promise<readonly Remote[]> {
  const remotes = remotesOf(context, flags);
  if (flags.partial === true) return remotes;
  const named = await Promise.all(remotes.map(contactOf));
  const { remote, members, unreachable, addresses } = named[0]!;
  const inUse = await mechanismInUse(remote);
  const suffice = authorizationRule(context, inUse, members);
  const asked = new Map(named.map((contact) => [contact.id, contact.remote]));
  const isEnough = (): boolean => suffice(members.filter(({ id }) => asked.has(id)));
  const drawback = ({ id }: Member): number =>
    unreachable.includes(id) ? 2 : Number(change.removes?.includes(id) === true);
  const byPreference = members.toSorted((a, b) => drawback(a) - drawback(b) || b.weight - a.weight);
  const refusals: string[] = [];
  // An old epoch counts the requests by uncapped stakes, so every reachable member is asked.
  const asksAll = inUse.config['weighting'] === 'capped' && Number(inUse.featureVersion) < OLDEST_SERVED_VERSION;
  for (const { id } of namedApis(context, flags) === null ? byPreference : []) {
    const refused = ({ code, message }: HyperSyncError): void =>
      void refusals.push(`Node "${id}" refused the command (${code}): ${message}`);
    const isWanted = !isEnough() || (asksAll && !unreachable.includes(id));
    if (!isWanted || asked.has(id)) continue;
    const found =
      (await neighborOf(context, flags, id, members, refused)) ??
      (await distantMember(remote, { id, address: addresses.get(id) ?? '' }, members, refused));
    if (found !== null) asked.set(id, found);
  }
  if (isEnough()) return [...asked.values()];
  const needed = byPreference.filter((_, i) => !suffice(byPreference.slice(0, i))).map(({ id }) => id);
  const reached = members.map(({ id }) => id).filter((id) => asked.has(id));
  const { tokenFile, cert, key, ca } = flags;
  const command = { ...change, flags: { ...change.flags, tokenFile, cert, key, ca } };
  throw tooFewAuthorizers(inUse.mechanism, { needed, reached, refusals }, command);
}

/**
 * Sends a request to several members. The request succeeds only once enough of them have authorized it, so one answer
 * is enough. If all fail, it throws the error of a member that refused, rather than the others' lack of authorizers.
 */
export async function askAuthorizers<T>(remotes: readonly Remote[], ask: (remote: Remote) => Promise<T>): Promise<T> {
  const errors: unknown[] = [];
  for (const result of await Promise.allSettled(remotes.map(ask))) {
    if (result.status === 'fulfilled') return result.value;
    errors.push(result.reason);
  }
  throw errors.find((error) => errorFrom(error).code !== codes.tooFewAuthorizers) ?? errors[0];
}

/** Returns the mechanism with the settings that it runs with. Under governance, the weights are already capped. */
async function mechanismInUse(remote: Remote): Promise<CurrentMechanism> {
  const inUse = await remote.call('getMechanismInUse');
  if (inUse.config['weighting'] !== 'capped') return inUse;
  const { state } = await remote.call('getGovernance');
  return state === 'off' ? inUse : { ...inUse, config: { ...inUse.config, weighting: 'stake' } };
}

/** Returns the test of whether some members include an honest one, which is when the others believe them. */
function authorizationRule(
  context: Context,
  { mechanism, config }: CurrentMechanism,
  members: readonly Member[],
): (asked: readonly Member[]) => boolean {
  // The cluster may still run a mechanism that this host's release has dropped.
  const { mechanisms, installed } = activeCatalog(context);
  const { capabilities } = [...mechanisms, ...(installed?.unplaced ?? [])].find(({ id }) => id === mechanism) ?? {};
  if (capabilities?.faults === 'byzantine') {
    const traits = { capabilities, faults: { liveness: { numerator: 1, denominator: 3 } } };
    const { voters } = quorumOf(traits, { members, config });
    return (asked) => hasOneThird(voters, asked);
  }
  const faultyStores = Number(config['faultyStores'] ?? 0);
  return (asked) => faultyStores === 0 || asked.length > faultyStores;
}

function hasOneThird(all: readonly Member[], asked: readonly Member[]): boolean {
  return 3 * weightOf(all.filter(({ id }) => asked.some((one) => one.id === id))) > weightOf(all);
}

const weightOf = (members: readonly Member[]): number => members.reduce((sum, { weight }) => sum + weight, 0);

const REFUSED_HINT =
  "Pass --cert and --key, or --token-file, of an administrator that every member accepts. Without them, the command presents each member's own certificate, whose name the access policy must then list.";

function tooFewAuthorizers(
  mechanism: string,
  { needed, reached, refusals }: Readonly<Record<'needed' | 'reached' | 'refusals', readonly string[]>>,
  { words, flags }: EpochChange,
): HyperSyncError {
  const urls = needed.map((id) => `URL_OF_${id}`).join(',');
  const shortfall = `Members of ${mechanism} do not trust relayed requests, so ${needed.length} of them, such as ${quotedList(needed)}, must each receive this one. It would reach only ${quotedList(reached)}.`;
  const message = [shortfall, ...new Set(refusals), 'Nothing has changed.'].join(' ');
  if (refusals.length > 0) return usageError(message, REFUSED_HINT);
  return usageError(
    message,
    `On the host of each of these members, within 30 s, run: ${shellCommand(words, { ...flags, partial: true })} (or, if their APIs are reachable from here, replace --partial with --api ${urls}).`,
  );
}
