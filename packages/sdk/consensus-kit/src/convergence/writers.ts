import { startLineage, writerId, type Epoch, type MechanismInit, type NodeId } from '@hypersync/interface';
import type { Vector } from './version-vector.ts';

/** Maps the entries of a version vector to writers and members. In the first epoch of a lineage, they are the same. */
export class Writers {
  /** The epoch in which the counters started. Stored state, signatures and contexts are bound to it. */
  readonly since: Epoch;
  /** Whether the epoch continues an earlier one, so that a member with empty storage must fetch the state first. */
  readonly isContinued: boolean;
  /** The key of each writer in a `VersionVector`. */
  readonly ids: readonly string[];
  /** The node of each writer. A node can have several, of which all but one are retired. */
  readonly nodes: readonly NodeId[];
  readonly self: number;
  /** The writers of all members, and of the other members. */
  readonly active: readonly number[];
  readonly peers: readonly number[];
  readonly retired: readonly number[];
  readonly #byNode: ReadonlyMap<NodeId, number>;

  constructor(init: Pick<MechanismInit, 'self' | 'members' | 'epoch' | 'lineage'>) {
    const members = init.members.map(({ id }) => id);
    const lineage = init.lineage ?? startLineage(init.epoch, members);
    const { writers } = lineage;
    this.since = lineage.since;
    this.isContinued = lineage.since < init.epoch;
    this.ids = writers.map((writer) => writerId(lineage, writer));
    this.nodes = writers.map(({ node }) => node);
    this.active = writers.flatMap(({ isRetired }, index) => (isRetired ? [] : index));
    this.retired = writers.flatMap(({ isRetired }, index) => (isRetired ? index : []));
    this.#byNode = new Map(this.active.map((index) => [this.nodes[index]!, index]));
    this.self = this.indexOf(init.self);
    this.peers = this.active.filter((index) => index !== this.self);
  }

  /** The length of a vector. */
  get count(): number {
    return this.ids.length;
  }

  /** Returns the writer of a member, or -1 for any other node. */
  indexOf(node: NodeId): number {
    return this.#byNode.get(node) ?? -1;
  }

  /** Whether state that was stored for these writers belongs to this lineage. */
  continues(since: Epoch, ids: readonly string[]): boolean {
    return since === this.since && ids.every((id, index) => id === this.ids[index]);
  }

  /** Extends a vector of an earlier epoch with zeros. */
  padded(vector: Vector): Vector {
    return vector.length === this.count ? vector : this.ids.map((_, index) => vector[index] ?? 0);
  }
}
