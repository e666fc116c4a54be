import type { StateWriter } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { sameAttestationData, type Attestation } from './chain/attestation.ts';
import type { ChainState, Rules } from './chain/chain-state.ts';
import { isIncludable } from './chain/transition.ts';

/** Number of distinct attestations kept per validator and staking epoch. An honest validator makes one. */
const VERSIONS = 2;

/**
 * Verified attestations that await inclusion in a block. The caller adds only those of the previous, the current and
 * the next staking epoch, so the pool is bounded per validator.
 */
export class AttestationPool {
  readonly #byValidator = new Map<NodeId, readonly Attestation[]>();

  add(attestation: Attestation): void {
    const { validator, data } = attestation;
    const known = this.#byValidator.get(validator) ?? [];
    const sameEpoch = known.filter((other) => other.data.target.epoch === data.target.epoch);
    // An attestation usually arrives twice: from its validator, and in a block.
    if (sameEpoch.some((other) => sameAttestationData(other.data, data))) return;
    if (sameEpoch.length < VERSIONS) this.#byValidator.set(validator, [...known, attestation]);
  }

  /** Discards attestations whose target is before `epoch`. */
  prune(epoch: number): void {
    for (const [validator, known] of this.#byValidator) {
      const kept = known.filter(({ data }) => data.target.epoch >= epoch);
      if (kept.length === 0) this.#byValidator.delete(validator);
      else if (kept.length < known.length) this.#byValidator.set(validator, kept);
    }
  }

  /**
   * Selects the attestations that a block at `slot` on this branch may include, one per validator and staking epoch.
   */
  select(state: ChainState, slot: number, rules: Rules): Attestation[] {
    const chosen: Attestation[] = [];
    for (const id of rules.table.ids) {
      const taken = new Set<number>();
      for (const attestation of this.#byValidator.get(id) ?? []) {
        const { epoch } = attestation.data.target;
        if (taken.has(epoch) || !isIncludable(state, attestation, slot, rules)) continue;
        taken.add(epoch);
        chosen.push(attestation);
      }
    }
    return chosen;
  }

  get all(): Attestation[] {
    return [...this.#byValidator.values()].flat();
  }

  clone(): AttestationPool {
    const copy = new AttestationPool();
    for (const [id, known] of this.#byValidator) copy.#byValidator.set(id, known);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#byValidator, (writer, known) => void writer.data(known.map(({ signature }) => signature)));
  }
}
