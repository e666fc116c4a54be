import { isHyperSyncError } from '@hypersync/base';
import type { Decision } from '@hypersync/interface';
import {
  boundOperationOf,
  type KeyWatchRequest,
  type LeaseActor,
  type StoreCommand,
  type StoreQuery,
  type StoreResponse,
} from '@hypersync/kv-model';
import {
  digestOf,
  digestOfAnswer,
  digestOfDecision,
  keyRangeOf,
  NO_DECISION,
  type Claim,
  type Claims,
  type DecisionClaim,
  type LeasesClaim,
  type RangeClaim,
  type ValuesClaim,
  type WriteClaim,
} from '@hypersync/kv-model/claims';
import { hasResult, proposed, Store } from '@hypersync/state';
import { checksumOf, isBefore, type WatchBuffer } from '../telemetry/watch-buffer.ts';
import { canHoldReserved } from '../telemetry/reserved-decisions.ts';
import type { SigningNode } from './signers.ts';
import { WatchChecks, type OwnWatch } from './watch-checks.ts';

/** The parts of a node against which it checks claims. */
export interface CheckingNode extends SigningNode {
  readonly record: { readonly journal: WatchBuffer };
  readonly store: {
    readonly status: { readonly revision: number } | null;
    queryLocally(query: StoreQuery, actor?: LeaseActor): Promise<StoreResponse>;
    responseTo(command: StoreCommand, result: Uint8Array | null): Promise<StoreResponse>;
    watch(request: KeyWatchRequest, options: { readonly sharesChanges: boolean }): OwnWatch;
  };
  readBarrier(): Promise<unknown>;
}

/** What a member knows about a linearizable read, since it first saw the read's nonce. */
interface Read {
  /** The store's revision once the member had applied everything that was decided before it saw the nonce. */
  readonly floor: Promise<number>;
  /** The digests of the values that the key has had since a claim about it failed. */
  seen?: Set<string>;
}

const MAX_READS = 65_536;
/** How long a member follows a key that changed during a read, so that it can confirm the client's next attempt. */
const FOLLOW_MS = 2000;
const NOTHING = new Uint8Array();

/** Checks clients' claims against the state of this member, which has caught up with the one that passed them on. */
export class ClaimChecks {
  readonly #node: CheckingNode;
  readonly #watches: WatchChecks;
  readonly #reads = new Map<string, Read>();

  constructor(node: CheckingNode) {
    this.#node = node;
    this.#watches = new WatchChecks(
      (request) => node.store.watch(request, { sharesChanges: true }),
      () => this.#revision,
    );
  }

  /**
   * Returns 1 for each claim that is true, and 0 for each that is false or that this member cannot check.
   *
   * @param actor Whose leases the client sees.
   * @throws The errors of a linearizable read.
   */
  async check({ client, claims }: Claims, actor: LeaseActor | undefined): Promise<Uint8Array> {
    const reads = this.#readsOf(claims);
    await Promise.all(new Set(reads.flatMap((read) => read?.floor ?? [])));
    const checks = claims.map(async (claim, i) => {
      try {
        return await this.#isTrue(claim, reads[i], client, actor);
      } catch (thrown) {
        // The history is compacted, or the lease or the result is gone.
        if (isHyperSyncError(thrown)) return false;
        throw thrown;
      }
    });
    return Uint8Array.from(await Promise.all(checks), Number);
  }

  stop(): void {
    this.#watches.closeAll();
  }

  get #revision(): number {
    return this.#node.store.status?.revision ?? 0;
  }

  /** Returns the read of each claim that has a nonce. The new ones share one barrier. */
  #readsOf(claims: readonly Claim[]): readonly (Read | undefined)[] {
    let floor: Promise<number> | undefined;
    const added: string[] = [];
    const reads = claims.map((claim) => {
      if (!('nonce' in claim) || claim.nonce === undefined) return undefined;
      return this.#reads.getOrInsertComputed(claim.nonce, (nonce) => {
        added.push(nonce);
        return { floor: (floor ??= this.#node.readBarrier().then(() => this.#revision)) };
      });
    });
    // `check` throws the error. The next claim with such a nonce gets a new barrier.
    floor?.catch(() => added.forEach((nonce) => this.#reads.delete(nonce)));
    if (this.#reads.size > MAX_READS) for (const old of this.#reads.keys().take(MAX_READS / 2)) this.#reads.delete(old);
    return reads;
  }

  #isTrue(claim: Claim, read: Read | undefined, client: string, actor?: LeaseActor): boolean | Promise<boolean> {
    switch (claim.kind) {
      case 'write':
        return this.#hasApplied(claim, client);
      case 'values':
        return this.#hasValues(claim, read);
      case 'range':
        return this.#hasRange(claim, read);
      case 'leases':
        return this.#hasLeases(claim, actor);
      case 'changes':
        return this.#watches.check(claim);
      case 'decision':
        return this.#hasDecided(claim);
    }
  }

  async #hasApplied({ session, sequence: own, requests, shape, digest }: WriteClaim, client: string): Promise<boolean> {
    const { state } = this.#node.member;
    const { id, sequence: unchecked } = boundOperationOf(client, session, own);
    const sequence = state.findBound(id, unchecked);
    if (sequence === undefined || !hasResult(state, { id, sequence })) return false;
    // Without a provenance, the write was applied under a mechanism that trusts the member that proposed it.
    const provenance = state.provenanceOf(id, sequence);
    if (provenance !== null && !requests.includes(btoa(provenance.digest))) return false;
    const result = state.answer(id, sequence);
    if (shape === undefined) return digestOf([result]) === digest;
    // An application's state machine takes a put as a keyed write, whose response has no content.
    if (!(state.machine instanceof Store)) return digestOf({ type: shape.type }) === digest;
    return digestOf(await this.#node.store.responseTo(shape as StoreCommand, result)) === digest;
  }

  #hasValues({ key, digest, epoch, index }: ValuesClaim, read: Read | undefined): boolean {
    const { member } = this.#node;
    const current = (): string => digestOf(member.state.machine.read(key));
    if (!this.#hasReached({ epoch, index })) return false;
    const entry = (found: string): string => `${found} ${key}`;
    if (current() === digest || read?.seen?.has(entry(digest)) === true) return true;
    if (read === undefined) return false;
    const seen = (read.seen ??= new Set());
    const follow = (): boolean => {
      if (this.#node.member !== member || !member.state.complete || !this.#canRead()) return true;
      seen.add(entry(current()));
      return false;
    };
    // A read that fails here fails for the next claim too, which reports it.
    void this.#node.until(follow, FOLLOW_MS).catch(() => seen.clear());
    return false;
  }

  #canRead(): boolean {
    const { machine } = this.#node.member.state;
    return this.#node.ended === null && (!(machine instanceof Store) || machine.isUsable);
  }

  /** An answer from before the read's floor is linearizable only if it is still the current one. */
  async #hasRange(claim: RangeClaim, read: Read | undefined): Promise<boolean> {
    const { revision, current, limit, keysOnly, count, digest } = claim;
    if (current > this.#revision || (revision === 0 && this.#revision > 0)) return false;
    const isAnswerAt = async (at: number): Promise<boolean> => {
      const query = { type: 'range', ...keyRangeOf(claim), revision: at, limit, keysOnly, count } as const;
      return digestOfAnswer(await this.#node.store.queryLocally(query)) === digest;
    };
    return (await isAnswerAt(revision)) && (revision >= ((await read?.floor) ?? 0) || isAnswerAt(0));
  }

  async #hasLeases({ lease, keys, current, digest }: LeasesClaim, actor?: LeaseActor): Promise<boolean> {
    const query = lease === undefined ? ({ type: 'leases' } as const) : ({ type: 'lease', lease, keys } as const);
    return current <= this.#revision && digestOfAnswer(await this.#node.store.queryLocally(query, actor)) === digest;
  }

  #hasDecided({ epoch, index, digest }: DecisionClaim): boolean {
    if (digest === undefined) return this.#hasReached({ epoch, index: index - 1 });
    const item = this.#node.record.journal.decisionFrom({ epoch, index });
    if (item === undefined || digest === NO_DECISION) return item === undefined && digest === NO_DECISION;
    const { decision, applied } = item;
    const matches = (shown: Decision): boolean => {
      const event = { ...decision, ...proposed(this.#node.member.descriptor, shown) };
      return digestOfDecision({ ...event, applied, checksum: checksumOf(decision) }) === digest;
    };
    return matches(decision) || (canHoldReserved(decision) && matches({ ...decision, value: NOTHING }));
  }

  #hasReached(position: { readonly epoch: number; readonly index: number }): boolean {
    const { genesis, state } = this.#node.member;
    return !isBefore({ epoch: genesis.epoch.number, index: state.applied }, position);
  }
}
