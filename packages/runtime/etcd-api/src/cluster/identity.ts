import type { Node } from '@hypersync/host';
import { TermFile, type Seen } from './term-file.ts';

/** Each epoch has this many terms, so that the term keeps growing when the next mechanism starts counting anew. */
const TERMS_PER_EPOCH = 1_000_000_000;

/** The fields of a header by which clients such as Patroni tell a stale member from a rebuilt cluster. */
export interface Identity {
  readonly clusterId: bigint;
  readonly raftTerm: bigint;
}

/** Follows the cluster ID and the term of a node. Under one ID, the term never falls. */
export class ClusterIdentity {
  readonly #node: Node;
  readonly #idOfName: bigint;
  readonly #file: TermFile | null;
  #seen: Seen;
  #identity: Identity;

  /** @param idOfName Stands for a cluster that has no random ID. Its term is its epoch, as on released members. */
  constructor(node: Node, idOfName: bigint, termFile?: string) {
    this.#node = node;
    this.#idOfName = idOfName;
    this.#file = termFile === undefined ? null : new TermFile(termFile);
    this.#seen = this.#file?.read() ?? { clusterId: null, epoch: 0, term: 0 };
    this.#identity = this.#identityAt(this.#seen);
  }

  /** It is the same object for as long as nothing changes. */
  get current(): Identity {
    if (!this.#node.isMember) return this.#identity;
    const { clusterId, epoch, leadership } = this.#node;
    const term = Math.min(leadership.term ?? 0, TERMS_PER_EPOCH - 1);
    if (clusterId !== this.#seen.clusterId || epoch.number !== this.#seen.epoch || term > this.#seen.term) {
      this.#seen = { clusterId, epoch: epoch.number, term };
      this.#identity = this.#identityAt(this.#seen);
      // After a restart, a Byzantine replica has no certain term until it is ready.
      if (clusterId !== null && term > 0 && this.#node.descriptor.faults.model !== 'crash')
        this.#file?.save(this.#seen);
    }
    return this.#identity;
  }

  #identityAt({ clusterId, epoch, term }: Seen): Identity {
    if (clusterId === null) return { clusterId: this.#idOfName, raftTerm: BigInt(epoch) };
    const raftTerm = BigInt(epoch) * BigInt(TERMS_PER_EPOCH) + BigInt(term);
    return { clusterId: BigInt(`0x${clusterId.slice(0, 16)}`), raftTerm };
  }
}
