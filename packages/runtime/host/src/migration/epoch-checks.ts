import type { NodeId } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';

/**
 * Objects to an epoch by throwing a `HyperSyncError`. It has a few seconds at most.
 *
 * @param coordinator The node that proposes the epoch, which may be this one.
 */
export type EpochCheck = (next: Epoch, coordinator: NodeId) => void | Promise<void>;

/**
 * The preflight checks of a node's optional services. They run on every current and prospective member, and the
 * objection of a member that stays in the cluster prevents the epoch.
 */
export class EpochChecks {
  readonly #checks = new Set<EpochCheck>();

  /** Adds a check until the returned function is called. */
  add(check: EpochCheck): () => void {
    this.#checks.add(check);
    return () => void this.#checks.delete(check);
  }

  /** Throws the first objection. */
  async run(next: Epoch, coordinator: NodeId): Promise<void> {
    for (const check of this.#checks) await check(next, coordinator);
  }
}
