import type { Misbehaviour, NodeId, Sealed, Status } from '@hypersync/interface';
import type { NodeEvent } from '../epoch/node-event.ts';

/** Of one kind, against one member, in one epoch. */
const MOST_ACCUSATIONS = 16;

type Accusation = Extract<NodeEvent, { type: 'evidence' | 'stranger' | 'forgetful' }>;

/**
 * What an epoch leaves in logs and events, which are kept: nothing of the plugin's reply that it came in, and of each member's misbehaviour so much that
 * nobody fills the others' disks with it.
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

  /** The next epoch has begun. */
  begin(): void {
    this.#accusations.clear();
    this.#reign = null;
  }

  /** The last one that was reported in this epoch. */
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
    // However much it was suspected before, proof counts by itself.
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
