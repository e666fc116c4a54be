/** @file Epochs that continue the previous one without a seal. See `Lineage` in the interface. */
import {
  startLineage,
  type Descriptor,
  type Lineage,
  type NodeId,
  type Position,
  type VersionVector,
  type Writer,
} from '@hypersync/interface';
import type { ClusterMember, Epoch, Genesis, LogMark } from './epoch.ts';
import { periodsSince } from './epoch-history.ts';
import type { StartHistory } from './peer-messages.ts';
import { changesAny } from './settings.ts';
import { allowsAbsence } from './old-rules.ts';

interface RunningEpoch {
  readonly genesis: Genesis;
  readonly descriptor: Descriptor;
}

/** Whether a majority can continue this epoch. */
export function isContinuable({ genesis, descriptor }: RunningEpoch): boolean {
  return descriptor.capabilities.continues !== undefined && allowsAbsence(genesis.epoch);
}

/** Whether `next` can continue this epoch, because it changes nothing that the stored state depends on. */
export function canContinueWith(running: RunningEpoch, next: Epoch): boolean {
  const { genesis, descriptor } = running;
  if (!isContinuable(running) || next.mechanism !== genesis.epoch.mechanism) return false;
  return !changesAny(descriptor, descriptor.capabilities.continues?.fixedSettings ?? [], genesis.epoch, next);
}

/** Returns the lineage to which an epoch belongs. An epoch that continues no other epoch starts a new lineage. */
export function lineageOf({ epoch, transferred }: Genesis): Lineage {
  if (transferred.kind === 'continued') return transferred.lineage;
  const members = epoch.members.map(({ id }) => id);
  return startLineage(epoch.number, members);
}

/** Returns the writer of a member, or undefined for any other node. */
export function writerOf({ writers }: Lineage, member: NodeId): Writer | undefined {
  return writers.find(({ node, isRetired }) => node === member && !isRetired);
}

/**
 * Returns the epoch whose write-ahead log a member uses. A log belongs to a writer, and is used until that writer is
 * retired.
 */
export function logEpochOf(genesis: Genesis, member: NodeId): number {
  return writerOf(lineageOf(genesis), member)?.since ?? genesis.epoch.number;
}

/**
 * Whether a log's history of starts shows that the log is an old copy. A copy either lacks the run that the peer's mark
 * names, or was started again with fewer records than the mark.
 */
export function hasForked(mark: LogMark, history: StartHistory): boolean {
  if (mark.start === undefined || mark.start < history.first) return false;
  const [seen, next] = history.starts.slice(mark.start - history.first);
  return seen?.run !== mark.run || (next !== undefined && next.records < mark.records);
}

/** Returns the members of earlier epochs of the lineage whose keys are not current. Their writes may still arrive. */
export function formerSignersOf(genesis: Genesis): readonly ClusterMember[] {
  if (genesis.transferred.kind !== 'continued') return [];
  const nameOf = ({ id, publicKey }: Omit<ClusterMember, 'address'>): string => `${id} ${publicKey}`;
  const former = new Map<string, ClusterMember>();
  for (const { members } of periodsSince(genesis, genesis.transferred.lineage.since))
    for (const member of members) former.set(nameOf(member), { ...member, address: '' });
  for (const member of genesis.epoch.members) former.delete(nameOf(member));
  return [...former.values()];
}

/** Returns the writes that a position includes, or null if its guarantee has no version vectors. */
export function frontierOf(position: Position): VersionVector | null {
  if (position.class === 'convergent') return position.frontier;
  if (position.class !== 'causal') return null;
  const { context, dot } = position;
  return dot.counter > countIn(context, dot.node) ? { ...context, [dot.node]: dot.counter } : context;
}

/** Returns how many writes of one writer a version vector includes. */
export function countIn(vector: VersionVector, writer: string): number {
  return Object.hasOwn(vector, writer) ? vector[writer]! : 0;
}

/** Whether `a` includes every write of `b`. */
export function includesWrites(a: VersionVector, b: VersionVector): boolean {
  return Object.entries(b).every(([writer, count]) => countIn(a, writer) >= count);
}

export function haveSameWrites(a: VersionVector, b: VersionVector): boolean {
  return includesWrites(a, b) && includesWrites(b, a);
}
