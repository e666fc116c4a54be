import { codes, HyperSyncError } from '@hypersync/base';
import type { LeaseActor, StoreResponse } from '@hypersync/kv-model';
import { decodeRenewResult, MAX_RENEWALS, Refusal } from '@hypersync/state';
import { CommandOp, type Caller, type Committed, type ProposeOptions } from './calls.ts';

/** The options of a lease renewal. */
export interface RenewalOptions extends ProposeOptions {
  readonly actor?: LeaseActor | undefined;
}

interface Renewal extends Caller<StoreResponse> {
  readonly lease: number;
  readonly reauthorize: ProposeOptions['readmit'];
}

type Propose = (op: CommandOp, options: ProposeOptions) => Promise<Pick<Committed, 'answer'>>;

/** Whether a renewal can share a command, because it has no deduplication, deadline or trace of its own. */
export function canShareCommand({ session, timeoutMs, repeats, traceparent, receipt }: ProposeOptions): boolean {
  return (session ?? timeoutMs ?? repeats ?? traceparent ?? receipt) === undefined;
}

/**
 * Decides the lease renewals that arrive together in one command for each owner. A renewal
 * joins only a command that has not been proposed yet, and is answered once that command is applied. The new TTL
 * therefore never starts before the client has asked for it.
 */
export class LeaseRenewals {
  readonly #propose: Propose;
  readonly #waiting = new Map<string | undefined, Renewal[]>();

  constructor(propose: Propose) {
    this.#propose = propose;
  }

  /** @throws HS-2403 if the lease does not exist or has another owner, or the errors of `Node.propose`. */
  renew(lease: number, { actor, readmit }: RenewalOptions): Promise<StoreResponse> {
    return new Promise((resolve, reject) => this.#add(actor?.owner, { lease, reauthorize: readmit, resolve, reject }));
  }

  #add(owner: string | undefined, renewal: Renewal): void {
    if (this.#waiting.size === 0) setImmediate(() => this.#flush());
    const renewals = this.#waiting.get(owner);
    if (renewals === undefined) this.#waiting.set(owner, [renewal]);
    else renewals.push(renewal);
  }

  #flush(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const [owner, renewals] of waiting) {
      // A new epoch may have changed the policy during the wait.
      const allowed = renewals.filter(reauthorizeOrReject);
      while (allowed.length > 0) void this.#decide(owner, allowed.splice(0, MAX_RENEWALS));
    }
  }

  /**
   * Proposes one command for these renewals. If a later epoch denies some of them before a retry, the command is
   * withdrawn, because it names their leases. The renewals that are still allowed then join the next command.
   */
  async #decide(owner: string | undefined, renewals: readonly Renewal[]): Promise<void> {
    let allowed = renewals;
    const reauthorize = (): void => {
      allowed = allowed.filter(reauthorizeOrReject);
      if (allowed.length < renewals.length)
        throw new HyperSyncError(codes.operationRejected, 'A renewal of the command is no longer allowed.');
    };
    try {
      const actor = owner === undefined ? undefined : { owner };
      const op = new CommandOp({ type: 'renew', leases: renewals.map(({ lease }) => lease), actor });
      const { answer } = await this.#propose(op, { readmit: reauthorize });
      answerAll(renewals, answer);
    } catch (thrown) {
      const wasWithdrawn = allowed.length < renewals.length;
      for (const renewal of allowed) {
        if (wasWithdrawn) this.#add(owner, renewal);
        else renewal.reject(thrown);
      }
    }
  }
}

/** Returns whether the policy still allows a renewal, and otherwise fails it. */
function reauthorizeOrReject(renewal: Renewal): boolean {
  try {
    renewal.reauthorize?.();
    return true;
  } catch (denial) {
    renewal.reject(denial);
    return false;
  }
}

function answerAll(renewals: readonly Renewal[], answer: Uint8Array | null): void {
  const result = decodeRenewResult(answer);
  for (const [at, renewal] of renewals.entries()) {
    const { lease } = renewal;
    // The store answers for every lease, with 0 for one that it does not have.
    const ttlSeconds = result.ttlSeconds[at] ?? 0;
    if (ttlSeconds === 0) renewal.reject(new Refusal('lease-missing', lease).toError());
    else renewal.resolve({ type: 'keep-alive', lease, ttlSeconds, revision: result.revision });
  }
}
