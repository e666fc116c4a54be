import { sha256Hex } from '@hypersync/base';
import type { Decision, Misbehaviour, NodeId, Sealed, Status } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import type { Genesis } from '../epoch/epoch.ts';
import { votersOf } from '../epoch/epoch-history.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import { slashFor } from '../governance/expulsion.ts';
import type { Mismatch } from '../lifecycle/peer.ts';

/** Limit on reports of one kind against one member in one epoch. */
const MAX_REPORTS = 16;

type Report = Extract<NodeEvent, { type: 'evidence' | 'stranger' | 'forgetful' }>;

/**
 * Turns an epoch's outputs into events. Events are retained, so their bytes are copied out of the plugin's reply
 * buffer. Misbehavior reports are capped so that a faulty member cannot fill the others' disks.
 */
export class EpochReports {
  readonly #self: NodeId;
  readonly #emit: (event: NodeEvent) => void;
  readonly #counts = new Map<string, number>();
  #leadership: { readonly leader: NodeId; readonly term: number } | null = null;
  /** The position of the last decision that was reported under total order. */
  #decided: LogPosition = { epoch: 0, index: 0 };

  /** The epoch that was reported last; null before the first. */
  #entered: number | null = null;

  constructor(self: NodeId, emit: (event: NodeEvent) => void) {
    this.#self = self;
    this.#emit = emit;
  }

  /** Resets the counters and the leader for a new epoch. */
  begin(): void {
    this.#counts.clear();
    this.#leadership = null;
  }

  /**
   * Reports an epoch, and the convictions since the one before. A restarted node repeats those that led to its epoch,
   * because it may have crashed before it reported them.
   */
  entered(genesis: Genesis): void {
    const [node, { epoch }] = [this.#self, genesis];
    const { number, mechanism } = epoch;
    const convictions = genesis.convictions?.map(({ proof: _proof, ...conviction }) => conviction);
    this.#emit({ type: 'epoch', node, epoch: number, mechanism, members: votersOf(epoch), convictions });
    const since = this.#entered ?? number - 1;
    this.#entered = number;
    for (const { proof, ...conviction } of genesis.convictions ?? []) {
      if (conviction.epoch < since) continue;
      this.#emit({
        type: 'convicted',
        node,
        conviction,
        proofSha256: proof === undefined ? null : sha256Hex(proof.evidence),
      });
      const amount = slashFor(genesis, conviction);
      if (amount > 0) this.#emit({ type: 'slashed', node, member: conviction.member, epoch: conviction.epoch, amount });
    }
  }

  /** The last leader reported in this epoch. */
  get leader(): NodeId | null {
    return this.#leadership?.leader ?? null;
  }

  /** A state that was reloaded from a checkpoint applies some decisions again. Those are not reported twice. */
  decision(decision: Decision, applied: boolean): void {
    const { position } = decision;
    if (position.class === 'total-order') {
      if (position.epoch === this.#decided.epoch && position.index <= this.#decided.index) return;
      this.#decided = position;
    }
    this.#emit({ type: 'decision', node: this.#self, decision, applied });
  }

  status({ leader, term, detail }: Status): void {
    if (leader === null || (this.#leadership?.leader === leader && this.#leadership.term === term)) return;
    this.#leadership = { leader, term };
    if (detail['rotatesLeader'] !== true) this.#emit({ type: 'leader', node: this.#self, leader, term });
  }

  evidence(report: Misbehaviour): void {
    const own = { ...report, proof: report.proof.slice() };
    // Proofs have their own limit, so that earlier suspicions cannot suppress them.
    const key = report.provable ? 'proof' : 'suspicion';
    this.#emitLimited(`${key} ${report.culprit}`, { type: 'evidence', node: this.#self, report: own });
  }

  /** Reports a peer whose messages are ignored. The types of these events are released names. */
  peerIgnored(mismatch: Mismatch, peer: NodeId): void {
    const type = mismatch === 'other-record' ? 'stranger' : 'forgetful';
    this.#emitLimited(`${type} ${peer}`, { type, node: this.#self, peer });
  }

  sealed({ position, sign }: Sealed): void {
    const end = { position, sign: { ...sign, metadata: sign.metadata.slice() } };
    this.#emit({ type: 'sealed', node: this.#self, end });
  }

  #emitLimited(key: string, event: Report): void {
    const count = (this.#counts.get(key) ?? 0) + 1;
    if (count > MAX_REPORTS) return;
    this.#counts.set(key, count);
    this.#emit(event);
  }
}
