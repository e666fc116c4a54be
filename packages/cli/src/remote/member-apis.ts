/** @file Finds the REST APIs of other members. The cluster itself knows only their peer addresses. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { codes, isHyperSyncError, type HyperSyncError } from '@hypersync/base';
import { API_PORT_OFFSET } from '@hypersync/enrollment/ports';
import { splitAddress } from '@hypersync/network';
import { findConfiguration } from '../configuration.ts';
import type { Context } from '../context.ts';
import { namedApis, remoteOf, type NodeFlags } from './endpoints.ts';
import type { Remote } from './remote.ts';

/** A member with its voting weight. */
export interface Member {
  readonly id: string;
  readonly weight: number;
}

interface Contact {
  readonly remote: Remote;
  readonly id: string | undefined;
  readonly members: readonly Member[];
  /** The members to which it has no connection. */
  readonly unreachable: readonly string[];
  /** The peer address of each member, if the node reports it. */
  readonly addresses: ReadonlyMap<string, string | undefined>;
}

/** How long a member that was not named on the command line may take to answer. */
const PROBE_TIMEOUT_MS = 2000;

/**
 * Returns the APIs of the other members that answer now: those whose configurations lie beside the local node's, and
 * those that listen on the same port as `known`, on the hosts of their peer addresses.
 */
export async function discoverMembers(context: Context, flags: NodeFlags, known: Remote): Promise<readonly Remote[]> {
  const cluster = await unlessUnavailable(() => known.call('getCluster'));
  if (cluster?.health === undefined) return [];
  const members = cluster.members.map(({ id, weight }) => ({ id, weight }));
  const isLocal = namedApis(context, flags) === null;
  const others = cluster.health.members.filter(({ id }) => id !== cluster.node);
  const found = others.map(async ({ id, address }) => {
    const neighbor = isLocal ? await neighborOf(context, flags, id, members) : null;
    return neighbor ?? distantMember(known, { id, address }, members);
  });
  return (await Promise.all(found)).filter((remote) => remote !== null);
}

/**
 * Returns the API of a member on the host of its peer address: at the port of `known`, or at the one that
 * `hypersync join` derives from the peer port. Null if it answers at neither.
 */
export async function distantMember(
  known: Remote,
  { id, address }: { readonly id: string; readonly address: string },
  members: readonly Member[],
  refused?: (error: HyperSyncError) => void,
): Promise<Remote | null> {
  const peerPort = splitAddress(address)?.port;
  if (peerPort === undefined) return null;
  const guesses = [known.onHostOf(address), known.onHostOf(address, peerPort + API_PORT_OFFSET)];
  for (const guess of new Map(guesses.map((one) => [one?.address, one])).values()) {
    const found = guess === null ? null : await unlessUnavailable(() => verified(guess, id, members), refused);
    if (found !== null) return found;
  }
  return null;
}

/** Asks a node for its own ID and for the members of its cluster. */
export async function contactOf(remote: Remote): Promise<Contact> {
  const { members } = await remote.call('listMembers');
  const id = members.find(({ peer }) => peer === null)?.id;
  const unreachable = members.filter(({ peer }) => peer?.connected === false).map((one) => one.id);
  const addresses = new Map(members.map((one) => [one.id, one.address]));
  return { remote, id, members: members.map((one) => ({ id: one.id, weight: one.weight })), unreachable, addresses };
}

/**
 * Returns the API of a member that runs on this host; null if there is none, or something else answers there.
 *
 * @param refused Called if the member does not admit the client.
 */
export async function neighborOf(
  context: Context,
  flags: NodeFlags,
  id: string,
  members: readonly Member[],
  refused?: (error: HyperSyncError) => void,
): Promise<Remote | null> {
  const own = findConfiguration(context, flags);
  const config = own === null ? null : join(dirname(dirname(own)), id, 'node.yaml');
  if (config === null || !existsSync(config)) return null;
  // The CONSENSUS_* variables describe the local node, and must not override the other member's file.
  const env = Object.entries(context.environment.env).filter(([name]) => !name.startsWith('CONSENSUS_'));
  const environment = { ...context.environment, env: Object.fromEntries(env) };
  return unlessUnavailable(
    () => verified(remoteOf({ ...context, environment }, { ...flags, config }), id, members),
    refused,
  );
}

/** Returns the API if this member of this cluster answers there, and otherwise null. */
async function verified(remote: Remote, id: string, members: readonly Member[]): Promise<Remote | null> {
  const found = await contactOf(remote.withTimeout(PROBE_TIMEOUT_MS));
  return found.id === id && isDeepStrictEqual(found.members, members) ? remote : null;
}

/** Returns null if the probe fails with one of our errors. A refusal of the credentials also goes to `refused`. */
async function unlessUnavailable<T>(
  probe: () => Promise<T>,
  refused?: (error: HyperSyncError) => void,
): Promise<T | null> {
  try {
    return await probe();
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    if (thrown.code === codes.apiUnauthenticated || thrown.code === codes.apiForbidden) refused?.(thrown);
    return null;
  }
}
