import type { Member, Membership, NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';

/**
 * The cluster membership. While `outgoing` is non-empty, the configuration is joint, and elections and commits need a
 * majority of both `voters` and `outgoing` (section 6 of the paper). Learners receive the log but do not vote.
 */
export interface Configuration {
  readonly voters: readonly Member[];
  readonly outgoing: readonly Member[];
  readonly learners: readonly NodeId[];
}

export const MAX_ID = 64;
const MAX_MEMBERS = 1024;
const MAX_WEIGHT = 2 ** 40;

/** Returns a configuration that is not joint. */
export function stable(voters: readonly Member[], learners: readonly NodeId[] = []): Configuration {
  return { voters, outgoing: [], learners };
}

export function isJoint(c: Configuration): boolean {
  return c.outgoing.length > 0;
}

export function isVoter(c: Configuration, id: NodeId): boolean {
  return hasId(c.voters, id) || hasId(c.outgoing, id);
}

export function hasId(members: readonly Member[], id: NodeId): boolean {
  return members.some((member) => member.id === id);
}

/** Returns all voters and learners, deduplicated and sorted by ID. */
export function allMembers(c: Configuration): readonly NodeId[] {
  const ids = new Set([...c.voters, ...c.outgoing].map((member) => member.id));
  for (const id of c.learners) ids.add(id);
  return [...ids].sort();
}

/** Returns the voters of both halves of the configuration, deduplicated. */
export function allVoters(c: Configuration): readonly NodeId[] {
  return isJoint(c)
    ? [...new Set([...c.voters, ...c.outgoing].map((member) => member.id))]
    : c.voters.map(({ id }) => id);
}

/** Whether the voters that satisfy `has` are a majority, in both halves of a joint configuration. */
export function isQuorum(c: Configuration, has: (id: NodeId) => boolean): boolean {
  return isMajority(c.voters, has) && (!isJoint(c) || isMajority(c.outgoing, has));
}

function isMajority(members: readonly Member[], has: (id: NodeId) => boolean): boolean {
  let count = 0;
  for (const { id } of members) if (has(id)) count++;
  return 2 * count > members.length;
}

/** Returns the highest value that a quorum has reached. */
export function quorumValue(c: Configuration, valueOf: (id: NodeId) => number): number {
  const value = majorityValue(c.voters, valueOf);
  return isJoint(c) ? Math.min(value, majorityValue(c.outgoing, valueOf)) : value;
}

/** Scratch buffer of `majorityValue`, reused to avoid allocation. */
const VALUES: number[] = [];

/** Returns the highest value that a majority has reached. Uses insertion sort because there are few members. */
function majorityValue(members: readonly Member[], valueOf: (id: NodeId) => number): number {
  for (let i = 0; i < members.length; i++) {
    const value = valueOf(members[i]!.id);
    let place = i;
    for (; place > 0 && VALUES[place - 1]! < value; place--) VALUES[place] = VALUES[place - 1]!;
    VALUES[place] = value;
  }
  return VALUES[members.length >>> 1]!;
}

export function sameVoters(a: Configuration, b: Configuration): boolean {
  return a.voters.length === b.voters.length && a.voters.every(({ id }) => hasId(b.voters, id));
}

/** Converts to the form reported to the driver. A joint configuration lists the voters of both halves. */
export function membershipOf(c: Configuration): Membership {
  const voters = [...c.voters, ...c.outgoing.filter(({ id }) => !hasId(c.voters, id))];
  const learners = c.learners.filter((id) => !hasId(voters, id));
  return { voters: voters.sort((a, b) => (a.id < b.id ? -1 : 1)), learners };
}

/** Returns null for an invalid membership, such as one with no voters, a duplicate ID or an invalid weight. */
export function fromMembership({ voters, learners }: Membership): Configuration | null {
  const ids = [...voters.map(({ id }) => id), ...learners];
  if (voters.length === 0 || ids.length > MAX_MEMBERS || new Set(ids).size !== ids.length) return null;
  if (ids.some((id) => id.length === 0 || id.length > MAX_ID)) return null;
  if (voters.some(({ weight }) => !(Number.isSafeInteger(weight) && weight > 0 && weight < MAX_WEIGHT))) return null;
  const byId = (a: Member, b: Member): number => (a.id < b.id ? -1 : 1);
  return stable([...voters].map(({ id, weight }) => ({ id, weight })).sort(byId), [...learners].sort());
}

export function writeConfiguration(writer: ByteWriter, c: Configuration): void {
  const members = (list: readonly Member[]): void =>
    void writer.list(list, (w, { id, weight }) => void w.string(id).varint(weight));
  members(c.voters);
  members(c.outgoing);
  writer.list(c.learners, (w, id) => void w.string(id));
}

export function readConfiguration(reader: ByteReader): Configuration {
  const members = (): Member[] =>
    reader.list(MAX_MEMBERS, (r) => ({ id: r.string(MAX_ID), weight: r.varint(MAX_WEIGHT) }));
  const c = { voters: members(), outgoing: members(), learners: reader.list(MAX_MEMBERS, (r) => r.string(MAX_ID)) };
  const isSide = (voters: readonly Member[]): boolean => fromMembership({ voters, learners: [] }) !== null;
  if (fromMembership(c) === null || (isJoint(c) && !isSide(c.outgoing))) reader.fail();
  return c;
}

/** Encodes the value of a `config` entry. */
export function encodeConfiguration(c: Configuration): Uint8Array {
  const writer = new ByteWriter(64);
  writeConfiguration(writer, c);
  return writer.finish();
}

/** Returns null if the bytes are not a valid configuration. */
export function decodeConfiguration(bytes: Uint8Array): Configuration | null {
  const reader = new ByteReader(bytes);
  const c = readConfiguration(reader);
  return reader.done() ? c : null;
}
