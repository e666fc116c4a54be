import type { Node } from '@hypersync/host';
import { TermFile, type ReportedTerm } from './term-file.ts';

/**
 * The range of terms for each epoch. The reported term includes the epoch, so it keeps growing when a new mechanism
 * starts counting from 0.
 */
const TERMS_PER_EPOCH = 1_000_000_000;

/** The fields of a header by which clients such as Patroni tell a stale member from a rebuilt cluster. */
export interface Identity {
  readonly clusterId: bigint;
  readonly raftTerm: bigint;
}

/** Derives the cluster ID and the term that a node reports. Under one cluster ID, the term never decreases. */
export class ClusterIdentity {
  readonly #node: Node;
  readonly #idOfName: bigint;
  readonly #file: TermFile | null;
  #reported: ReportedTerm;
  #identity: Identity;

  /**
   * @param idOfName The cluster ID to report if the cluster has no random ID. The reported term is then the epoch.
   */
  constructor(node: Node, idOfName: bigint, termFile?: string) {
    this.#node = node;
    this.#idOfName = idOfName;
    this.#file = termFile === undefined ? null : new TermFile(termFile);
    this.#reported = this.#file?.read() ?? { clusterId: null, epoch: 0, term: 0 };
    this.#identity = this.#identityAt(this.#reported);
  }

  /** The current identity. The same object is returned until something changes, so callers can cache by it. */
  get current(): Identity {
    if (!this.#node.isMember) return this.#identity;
    const { clusterId, epoch, leadership } = this.#node;
    const term = Math.min(leadership.term ?? 0, TERMS_PER_EPOCH - 1);
    if (clusterId !== this.#reported.clusterId || epoch.number !== this.#reported.epoch || term > this.#reported.term) {
      this.#reported = { clusterId, epoch: epoch.number, term };
      this.#identity = this.#identityAt(this.#reported);
      // A restarted Byzantine replica does not know its term until it is ready, so the term is saved for it.
      if (clusterId !== null && term > 0 && this.#node.descriptor.faults.model !== 'crash')
        this.#file?.save(this.#reported);
    }
    return this.#identity;
  }

  #identityAt({ clusterId, epoch, term }: ReportedTerm): Identity {
    if (clusterId === null) return { clusterId: this.#idOfName, raftTerm: BigInt(epoch) };
    const raftTerm = BigInt(epoch) * BigInt(TERMS_PER_EPOCH) + BigInt(term);
    return { clusterId: BigInt(`0x${clusterId.slice(0, 16)}`), raftTerm };
  }
}
