import type { Epoch, NodeId } from './primitives.ts';

/** A source of writes, with a counter of its own. A member that is removed and added again is a new writer. */
export interface Writer {
  readonly node: NodeId;
  /** The epoch in which it was added. */
  readonly since: Epoch;
  /** A retired writer writes and acknowledges nothing more, but members may still pass on its earlier writes. */
  readonly isRetired: boolean;
}

/**
 * The consecutive epochs that share one replicated state. A majority can start such an epoch. The previous one is not
 * sealed: each member restarts the mechanism on its own durable storage when it learns of the new epoch, which may be
 * months and many epochs later. Until then it goes on writing. A mechanism with `capabilities.continues` must
 * therefore:
 *
 * - index its vectors by writer, and extend stored vectors with zeros;
 * - count a peer's acknowledgement only if it was made in the current epoch, because a peer in an earlier one may
 *   still have received writes from a writer that is now retired;
 * - if it finds its storage empty, fetch the whole state from a member that has it. Until then it is not `ready` and
 *   rejects reads and writes as `no-quorum`, also after a restart;
 * - accept the storage of its node's previous writer, and pass on that writer's writes. A member that is readmitted
 *   after damage to its log starts with the contents that the log had before the damage.
 *
 * Messages pass only between members that are in the same epoch.
 */
export interface Lineage {
  /** The first of these epochs. */
  readonly since: Epoch;
  /**
   * The members of the first epoch in their order, followed by all later writers. The list only grows. Each member has
   * exactly one writer that is not retired.
   */
  readonly writers: readonly Writer[];
}

/** Returns the key of a writer in version vectors. For a member of the first epoch, it is the node's name. */
export function writerId(lineage: Pick<Lineage, 'since'>, { node, since }: Writer): string {
  return since === lineage.since ? node : `${node}@${since}`;
}

/** Returns the lineage that starts with an epoch. */
export function startLineage(epoch: Epoch, members: readonly NodeId[]): Lineage {
  return { since: epoch, writers: members.map((node) => ({ node, since: epoch, isRetired: false })) };
}

/** Returns the lineage of a further epoch with these members. */
export function extendLineage({ since, writers }: Lineage, epoch: Epoch, members: readonly NodeId[]): Lineage {
  const stays = ({ node, isRetired }: Writer): boolean => !isRetired && members.includes(node);
  const earlier = writers.map((writer) => ({ ...writer, isRetired: !stays(writer) }));
  const staying = new Set(writers.filter(stays).map(({ node }) => node));
  const added = members.filter((node) => !staying.has(node));
  return { since, writers: [...earlier, ...startLineage(epoch, added).writers] };
}
