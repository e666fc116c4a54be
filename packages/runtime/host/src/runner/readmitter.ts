import { LIMITS } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { Continuation } from '../continuation/continuation.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { withIdentity, type Readmission } from '../epoch/identity.ts';
import { isContinuable } from '../epoch/lineage.ts';
import { unchangedEpoch } from '../governance/requests.ts';
import { READMIT_MS } from '../lifecycle/timeouts.ts';
import { stopSignFor } from '../migration/data/consent.ts';
import { retiredWriters } from '../migration/plan.ts';

const onRequestFailed = bestEffortErrorHandler('Readmitting a member');

export interface ReadmitterDeps {
  readonly continuation: Pick<Continuation, 'decide'>;
  /** Whether an administrator's request is in progress on this node. The log keeps one request per member. */
  readonly isCoordinating: () => boolean;
  readonly preload: (member: EpochMember, next: Epoch) => Promise<void>;
}

/**
 * Asks for an epoch that differs only in the storage IDs of some members. Every member does so by itself, and there
 * are no preflight checks, so no single member can force or prevent it.
 */
export class Readmitter {
  readonly #deps: ReadmitterDeps;
  #last: { readonly member: EpochMember; readonly at: number } | null = null;

  constructor(deps: ReadmitterDeps) {
    this.#deps = deps;
  }

  /** Asks to end the member's epoch, at most once every `READMIT_MS`. Call it repeatedly until the epoch has ended. */
  request(member: EpochMember, readmission: Readmission): void {
    if (member.sealed || !member.state.complete || this.#deps.isCoordinating()) return;
    if (this.#last?.member === member && performance.now() - this.#last.at < READMIT_MS) return;
    this.#last = { member, at: performance.now() };
    this.#endEpoch(member, readmission).catch(onRequestFailed);
  }

  async #endEpoch(member: EpochMember, { clusterId, storageIds }: Readmission): Promise<void> {
    const { genesis, descriptor } = member;
    const unchanged = unchangedEpoch(genesis, genesis.epoch.number + 1);
    const next = withIdentity(unchanged, { ...genesis.epoch, clusterId }, storageIds);
    const lost = [...storageIds.keys()];
    await this.#deps.preload(member, next);

    if (isContinuable(member)) {
      const hasRoom = retiredWriters(genesis) < LIMITS.retiredWriters;
      const request = { next: hasRoom ? next : null, lost, until: performance.now() + READMIT_MS };
      if ((await this.#deps.continuation.decide(member, request)) !== 'seal') return;
    }
    await member.driver.seal(stopSignFor({ from: descriptor, to: descriptor }, next, []), lost);
  }
}
