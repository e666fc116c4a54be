import type { NodeId } from '@hypersync/interface';
import { hashKey, type StateWriter } from '@hypersync/consensus-kit';
import {
  attestationStatement,
  proposalStatement,
  type Attestation,
  type AttestationData,
} from '../chain/attestation.ts';
import { surrounds, type SignedStatement } from './offences.ts';

interface Seen extends SignedStatement {
  readonly data: AttestationData;
}

/** Two statements of one signer that prove a slashable offense. */
export type Contradiction = readonly [SignedStatement, SignedStatement];

/** Number of attestations kept per validator, by newest target. Surround votes are detected within this span. */
export const HISTORY_EPOCHS = 128;
const HISTORY_SLOTS = 256;

/** Detects slashable offenses in verified statements, with bounded memory per validator. */
export class Slasher {
  /** Each validator's first attestation for each target staking epoch. */
  readonly #attestations = new Map<NodeId, Map<number, Seen>>();
  /** Each proposer's first proposal for each slot. */
  readonly #proposals = new Map<NodeId, Map<number, SignedStatement>>();

  attestation({ validator, data, signature }: Attestation): Contradiction | null {
    const seen = { payload: attestationStatement(data), signature, data };
    const history = entry(this.#attestations, validator);
    const found = this.#contradicting(history, seen);
    if (!history.has(data.target.epoch)) keep(history, data.target.epoch, seen, HISTORY_EPOCHS);
    return found === null ? null : [found, seen];
  }

  #contradicting(history: ReadonlyMap<number, Seen>, seen: Seen): Seen | null {
    const same = history.get(seen.data.target.epoch);
    if (same !== undefined) return hashKey(same.payload) === hashKey(seen.payload) ? null : same;
    for (const other of history.values()) {
      if (surrounds(other.data, seen.data) || surrounds(seen.data, other.data)) return other;
    }
    return null;
  }

  proposal(proposer: NodeId, slot: number, root: Uint8Array, signature: Uint8Array): Contradiction | null {
    const seen = { payload: proposalStatement(slot, root), signature };
    const history = entry(this.#proposals, proposer);
    const other = history.get(slot);
    if (other === undefined) {
      keep(history, slot, seen, HISTORY_SLOTS);
      return null;
    }
    return hashKey(other.payload) === hashKey(seen.payload) ? null : [other, seen];
  }

  /** Returns up to `most` known attestations, newest target first, for a testimony. */
  newest(most: number): Attestation[] {
    const all = [...this.#attestations].flatMap(([validator, history]) =>
      [...history.values()].map(({ data, signature }) => ({ data, validator, signature })),
    );
    return all.sort((a, b) => b.data.target.epoch - a.data.target.epoch).slice(0, most);
  }

  clone(): Slasher {
    const copy = new Slasher();
    for (const [id, history] of this.#attestations) copy.#attestations.set(id, new Map(history));
    for (const [id, history] of this.#proposals) copy.#proposals.set(id, new Map(history));
    return copy;
  }

  writeTo(state: StateWriter): void {
    for (const histories of [this.#attestations, this.#proposals]) {
      state.map(histories, (w, history) => void w.map(history, (w2, { payload }) => void w2.bytes(payload)));
    }
  }
}

function entry<V>(map: Map<NodeId, Map<number, V>>, id: NodeId): Map<number, V> {
  let history = map.get(id);
  if (history === undefined) map.set(id, (history = new Map()));
  return history;
}

/** Adds an entry, evicting the lowest one if the history is full. */
function keep<V>(history: Map<number, V>, place: number, value: V, most: number): void {
  history.set(place, value);
  if (history.size > most) history.delete(Math.min(...history.keys()));
}
