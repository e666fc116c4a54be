import type { Misbehaviour, NodeId, Sealed, Status } from '@hypersync/interface';
import type { NodeEvent } from '../epoch/node-event.ts';

/** Limit on reports of one kind against one member in one epoch. */
const MOST_ACCUSATIONS = 16;

type Accusation = Extract<NodeEvent, { type: 'evidence' | 'stranger' | 'forgetful' }>;

/**
 * Turns an epoch's outputs into events. Events are retained, so their bytes are copied out of the plugin's reply
 * buffer. Misbehavior reports are capped so that a faulty member cannot fill the others' disks.
 */
export class EpochReports {
  readonly #self: NodeId;
  readonly #emit: (event: NodeEvent) => void;
  readonly #accusations = new Map<string, number>();
  #reign: { readonly leader: NodeId; readonly term: number } | null = null;

  constructor(self: NodeId, emit: (event: NodeEvent) => void) {
    this.#self = self;
    this.#emit = emit;
  }

  /** Resets the counters and the leader for a new epoch. */
  begin(): void {
    this.#accusations.clear();
    this.#reign = null;
  }

  /** The last leader reported in this epoch. */
  get leader(): NodeId | null {
    return this.#reign?.leader ?? null;
  }

  status({ leader, term }: Status): void {
    if (leader === null || (this.#reign?.leader === leader && this.#reign.term === term)) return;
    this.#reign = { leader, term };
    this.#emit({ type: 'leader', node: this.#self, leader, term });
  }

  evidence(report: Misbehaviour): void {
    const own = { ...report, proof: report.proof.slice() };
    // Proofs have their own limit, so that earlier suspicions cannot suppress them.
    const what = report.provable ? 'proof' : 'suspicion';
    this.#accuse(`${what} ${report.culprit}`, { type: 'evidence', node: this.#self, report: own });
  }

  doubt(type: 'stranger' | 'forgetful', peer: NodeId): void {
    this.#accuse(`${type} ${peer}`, { type, node: this.#self, peer });
  }

  sealed({ position, sign }: Sealed): void {
    const end = { position, sign: { ...sign, metadata: sign.metadata.slice() } };
    this.#emit({ type: 'sealed', node: this.#self, end });
  }

  #accuse(what: string, event: Accusation): void {
    const count = (this.#accusations.get(what) ?? 0) + 1;
    if (count > MOST_ACCUSATIONS) return;
    this.#accusations.set(what, count);
    this.#emit(event);
  }
}
