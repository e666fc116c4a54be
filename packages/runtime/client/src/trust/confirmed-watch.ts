/** @file Has the events of a watch confirmed, and notices when a member withholds them. */
import { endOfTurn } from '@hypersync/base/event-loop';
import type { KeyWatchBatch, KeyWatchRequest, LogPosition } from '@hypersync/kv-model';
import { digestOfChanges, digestOfDecision, NO_DECISION, textRangeOf, type Claim } from '@hypersync/kv-model/claims';
import { withDeadline, type ClientWatchEvent } from '@hypersync/network';
import { isClosed, isRefusal } from '../retry.ts';
import { unconfirmed } from './confirmer.ts';
import type { ClusterTrust, FaultModel } from './fault-model.ts';

/** Follows the position of a watch, and says what the members must confirm. */
export interface WatchClaims<Item> {
  /** Moves past items. Returns a function that gives their claims, or null if they contradict the position. */
  advance(items: readonly Item[]): () => readonly Claim[] | null;
  /** Returns the claim that nothing has happened since, or null if the watch has not started. */
  idle(): Claim | null;
}

/** The claims of a key watch. */
export class KeyClaims implements WatchClaims<KeyWatchBatch> {
  readonly #request: KeyWatchRequest;
  readonly #name: string;
  /** The first revision that is not complete; 0 until the watch has started, unless the request names it. */
  #from: number;
  /** The number of delivered changes of that revision. */
  #skip = 0;

  constructor(request: KeyWatchRequest, name: string) {
    this.#request = request;
    this.#name = name;
    this.#from = request.revision ?? 0;
  }

  advance(batches: readonly KeyWatchBatch[]): () => readonly Claim[] | null {
    const [from, skip] = [this.#from || batches[0]!.revision + 1, this.#skip];
    let [to, isInOrder] = [from - 1, true];
    for (const { changes, revision } of batches) {
      // The members confirm only the last revision, so no earlier batch may claim to complete a later change's.
      isInOrder &&= revision >= to && (changes[0]?.entry.modRevision ?? Infinity) > to;
      const incomplete = changes.length - 1 - changes.findLastIndex(({ entry }) => entry.modRevision <= revision);
      this.#skip = incomplete + (revision > to ? 0 : this.#skip);
      to = revision;
    }
    this.#from = to + 1;
    return () =>
      isInOrder
        ? [
            this.#claim(
              from,
              skip,
              batches.flatMap(({ changes }) => changes),
              to,
              false,
            ),
          ]
        : null;
  }

  idle(): Claim | null {
    return this.#from === 0 ? null : this.#claim(this.#from, this.#skip, [], this.#from - 1, true);
  }

  #claim(from: number, skip: number, changes: KeyWatchBatch['changes'], to: number, isLatest: boolean): Claim {
    const watch = { watch: this.#name, ...textRangeOf(this.#request), previous: this.#request.previous === true };
    return {
      kind: 'changes',
      ...watch,
      from,
      skip,
      count: changes.length,
      digest: digestOfChanges(changes),
      to,
      isLatest,
    };
  }
}

/** The claims of a watch of decisions. The node's other events are its own, so nobody confirms them. */
export class DecisionClaims implements WatchClaims<ClientWatchEvent> {
  #next: LogPosition | undefined;

  constructor(from: LogPosition | undefined) {
    this.#next = from && { epoch: from.epoch, index: from.index };
  }

  advance(events: readonly ClientWatchEvent[]): () => readonly Claim[] | null {
    const claims = events.flatMap((event) => (event.type === 'event' ? [] : [this.#advance(event)]));
    return () => {
      const all = claims.map((claim) => claim());
      return all.every((claim) => claim !== null) ? all : null;
    };
  }

  idle(): Claim | null {
    return this.#next === undefined ? null : { kind: 'decision', ...this.#next, digest: NO_DECISION };
  }

  #advance(event: Exclude<ClientWatchEvent, { type: 'event' }>): () => Claim | null {
    const expected = this.#next;
    if (event.type === 'bearing') {
      const next = (this.#next = event.next);
      const skips =
        !event.missed && expected !== undefined && (next.epoch !== expected.epoch || next.index !== expected.index);
      return () => (skips ? null : { kind: 'decision', ...next });
    }
    const { position } = event;
    if (position.class === 'total-order') this.#next = { epoch: position.epoch, index: position.index + 1 };
    return () => (expected === undefined ? null : { kind: 'decision', ...expected, digest: digestOfDecision(event) });
  }
}

interface WatchDeps {
  readonly trust: ClusterTrust;
  confirms(claim: Claim): Promise<boolean>;
  /** Makes the client resume the watch at another member. */
  distrust(): void;
  /** Has further members open the watch. Throws their refusal if they agree with this one, and resolves if not. */
  confirmRefusal(error: unknown): Promise<void>;
}

/** How often an idle watch asks whether it has missed something. A member that stays silent for one more is left. */
const IDLE_MS = 5000;
/** Long enough for a member to open its own watch under proof-of-stake. */
const CONFIRM_MS = 30_000;
/** The most items that are confirmed together. */
const MAX_GROUP = 256;

/**
 * A watch that, under the Byzantine fault model, yields only what the members confirm. Otherwise it fails with HS-2215.
 */
export class ConfirmedWatch<Item> implements AsyncIterableIterator<Item> {
  readonly #source: AsyncIterableIterator<Item>;
  readonly #claims: WatchClaims<Item>;
  readonly #deps: WatchDeps;
  #hasStarted = false;
  #confirmed: Item[] = [];
  /** The read of the source that the last group has left open. */
  #reading: Promise<IteratorResult<Item>> | null = null;
  /** The consumer's wait for the source, with the number of checks that have found a missing event or failed. */
  #waiting: { readonly fail: (error: unknown) => void; doubts: number } | null = null;

  constructor(source: AsyncIterableIterator<Item>, claims: WatchClaims<Item>, deps: WatchDeps) {
    this.#source = source;
    this.#claims = claims;
    this.#deps = deps;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<Item>> {
    if (this.#confirmed.length > 0) return { done: false, value: this.#confirmed.shift()! };
    const { trust } = this.#deps;
    try {
      const first = await this.#receive();
      if (first.done === true) return first;
      this.#hasStarted = true;
      if ((trust.model ?? (await trust.ask())) === 'byzantine') return await this.#confirmFrom(first.value);
      this.#claims.advance([first.value]);
      return first;
    } catch (error) {
      if (isClosed(error) || (isRefusal(error) ? await this.#modelOr(error) : trust.model) !== 'byzantine') throw error;
      if (!isRefusal(error) || this.#hasStarted) this.#deps.distrust();
      else await this.#deps.confirmRefusal(error);
      // A true refusal is repeated when the watch is resumed.
      throw isRefusal(error) ? unconfirmed(error) : error;
    }
  }

  async return(): Promise<IteratorResult<Item>> {
    this.#confirmed = [];
    return (await this.#source.return?.()) ?? { done: true, value: undefined };
  }

  /** Returns the fault model. */
  async #modelOr(refusal: unknown): Promise<FaultModel> {
    // Whatever has stopped the lookup, the watch's own error says more.
    return this.#deps.trust.model ?? this.#deps.trust.ask().catch(() => Promise.reject(refusal));
  }

  #receive(): Promise<IteratorResult<Item>> {
    const reading = this.#reading ?? this.#source.next();
    this.#reading = null;
    const timer = setInterval(() => void this.#checkIdle(), IDLE_MS).unref();
    return new Promise<IteratorResult<Item>>((resolve, fail) => {
      this.#waiting = { fail, doubts: 0 };
      reading.then(resolve, fail);
    }).finally(() => {
      clearInterval(timer);
      this.#waiting = null;
    });
  }

  /** Confirms an item together with those that have arrived behind it, and returns it. */
  async #confirmFrom(first: Item): Promise<IteratorResult<Item>> {
    const group = [first];
    const turn = endOfTurn().then(() => null);
    while (group.length < MAX_GROUP) {
      this.#reading = this.#source.next();
      // An error or the end stays in `#reading`, and is reported after the group.
      const next = await Promise.race([this.#reading.catch(() => null), turn]);
      if (next === null || next.done === true) break;
      this.#reading = null;
      group.push(next.value);
    }
    const claims = this.#claims.advance(group)();
    if (claims === null) throw unconfirmed();
    const verdicts = Promise.all(claims.map((claim) => this.#deps.confirms(claim)));
    if ((await withDeadline(verdicts, CONFIRM_MS, () => [false])).includes(false)) throw unconfirmed();
    this.#confirmed = group.slice(1);
    return { done: false, value: first };
  }

  async #checkIdle(): Promise<void> {
    const waiting = this.#waiting;
    const { trust } = this.#deps;
    if (waiting === null || trust.model === 'crash' || trust.model === 'unsigned') return;
    try {
      if ((await trust.current()) !== 'byzantine') return;
      // A check counts as a doubt until it is answered, because the member may withhold that answer too.
      if (waiting.doubts++ >= 2) return waiting.fail(unconfirmed());
      const claim = this.#claims.idle();
      if (claim !== null && (await this.#deps.confirms(claim))) waiting.doubts = 0;
    } catch {
      // The doubt stays. A lost connection ends the source too, which reports the cause.
    }
  }
}
