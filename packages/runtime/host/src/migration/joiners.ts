import { codes, errorFrom, formatSize, HyperSyncError } from '@hypersync/base';
import { decode } from '@hypersync/base/shape';
import type { NodeId } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';
import { isPrefetchStatus, type PrefetchStatus } from '../epoch/messages/prefetch.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';

const POLL_MS = 100;
/**
 * A round this short is the last. The writes that arrived during it can be fetched about as quickly once the epoch has
 * ended.
 */
const SHORT_ROUND_MS = 500;
/** After this many rounds that gain nothing on the writes, the last one must be within `MAX_PAUSE_MS`. */
const MAX_FUTILE_ROUNDS = 3;
const MAX_PAUSE_MS = 10_000;
/** A round gains on the writes if it takes at most this share of the shortest round so far. */
const GAINING_SHARE = 0.9;
/** How long a new member may be silent. This is long enough for a restart. */
const SILENCE_MS = 15_000;
const STALL_MS = 60_000;
/** Indexing reports no progress, so it counts as stalled only below this rate. */
const MIN_INDEXED_BYTES_PER_MS = 1024;

/** How much of the state a prospective member has fetched. */
export interface JoinProgress {
  readonly id: NodeId;
  readonly bytes: number;
  /** The size of the state. It is 0 until the node knows the size, and grows with further writes. */
  readonly totalBytes: number;
}

/** The state as a coordinator offers it to prospective members. */
export interface PrefetchSource {
  /** The call that has a node fetch it. */
  readonly topic: string;
  /** Whether a node stores what it fetches, so that another attempt continues from there. */
  readonly isDurable: boolean;
  /** Brings the offer up to date. */
  readonly refresh: () => Promise<void>;
  /** Identifies the latest offer. Null if there is nothing to fetch. */
  readonly latest: () => string | null;
  readonly request: () => Uint8Array;
}

export interface JoinerDeps {
  readonly calls: Pick<PeerCalls, 'call'>;
  /** Returns the new members of an epoch that can fetch its state in advance. */
  readonly joinersOf: (next: Epoch) => readonly NodeId[];
  /** Returns null if the state for that epoch is not fetched in advance. */
  readonly prefetchSourceFor: (next: Epoch) => PrefetchSource | null;
}

/** Waits for a time. Resolves to false, or throws, if the joiners are no longer needed. */
type Pause = (ms: number) => Promise<boolean>;

/**
 * Brings prospective members up to date while the old epoch serves. Each round transfers what was written during the
 * one before, until a round is short (Ongaro 2014, section 4.2.1).
 */
export class Joiners {
  readonly #deps: JoinerDeps;
  #joiners: readonly Joiner[] = [];

  constructor(deps: JoinerDeps) {
    this.#deps = deps;
  }

  get progress(): readonly JoinProgress[] {
    return this.#joiners.map(({ progress }) => progress);
  }

  /**
   * Has the new members of an epoch fetch the state. Resolves to false if there was nothing to fetch, and to true once
   * they have caught up or `pause` has abandoned the transfer.
   *
   * @throws HS-2017 if a joiner fails, stalls or cannot keep up with the writes.
   */
  async catchUp(next: Epoch, pause: Pause): Promise<boolean> {
    const source = this.#deps.prefetchSourceFor(next);
    if (source === null) return false;
    this.#joiners = this.#deps.joinersOf(next).map((id) => new Joiner(id, this.#deps.calls, source));
    try {
      return this.#joiners.length > 0 && (await this.#runRounds(source, pause));
    } finally {
      this.#joiners = [];
    }
  }

  async #runRounds(source: PrefetchSource, pause: Pause): Promise<boolean> {
    let fetched: string | null = null;
    let shortestMs = Number.POSITIVE_INFINITY;
    for (let futile = 0; ;) {
      if (!(await completes(source.refresh(), pause))) return true;
      const latest = source.latest();
      if (latest === null || latest === fetched) return fetched !== null;

      const began = performance.now();
      const fetchingMs = await this.#runRound(source, pause);
      const roundMs = performance.now() - began;
      if (fetchingMs === null || roundMs <= SHORT_ROUND_MS) return true;
      if (roundMs > GAINING_SHARE * shortestMs) futile++;
      if (futile === MAX_FUTILE_ROUNDS) {
        if (fetchingMs > MAX_PAUSE_MS) throw outpacedError(fetchingMs, source);
        return true;
      }
      fetched = latest;
      shortestMs = Math.min(shortestMs, roundMs);
    }
  }

  /** Returns how long the round took without its indexing, or null if it was abandoned. */
  async #runRound(source: PrefetchSource, pause: Pause): Promise<number | null> {
    const joiners = this.#joiners;
    const began = performance.now();
    let fetchingMs = 0;
    let request = source.request();
    for (const joiner of joiners) joiner.beginRound();
    do {
      if (!(await completes(Promise.all(joiners.map((joiner) => joiner.poll(request))), pause))) break;
      if (joiners.every(({ phase }) => phase === 'done')) return fetchingMs;
      if (joiners.some(({ phase }) => phase === 'fetching')) fetchingMs = performance.now() - began;
      if (joiners.some(({ phase }) => phase === 'unavailable')) request = source.request();
    } while (await pause(POLL_MS));
    return null;
  }
}

/** Follows the progress of one prospective member. */
class Joiner {
  readonly #calls: JoinerDeps['calls'];
  readonly #source: PrefetchSource;
  progress: JoinProgress;
  /** Null if the last call has failed. */
  phase: PrefetchStatus['phase'] | null = null;
  #answeredAt = 0;
  #advancedAt = 0;
  #mostBytes = 0;
  /** The last failure since the node last made progress, as a sentence. */
  #problem = '';

  constructor(id: NodeId, calls: JoinerDeps['calls'], source: PrefetchSource) {
    this.#calls = calls;
    this.#source = source;
    this.progress = { id, bytes: 0, totalBytes: 0 };
  }

  beginRound(): void {
    this.#answeredAt = performance.now();
    this.#advancedAt = performance.now();
    this.#mostBytes = 0;
  }

  async poll(request: Uint8Array): Promise<void> {
    this.phase = null;
    try {
      // On the bulk lane, the call would wait behind the state.
      const reply = await this.#calls.call(this.progress.id, this.#source.topic, request, 'control');
      const status = decode(reply, isPrefetchStatus);
      if (status !== null) this.#record(status);
    } catch (thrown) {
      this.#problem = errorFrom(thrown).message;
    }
    this.#requireProgress();
  }

  #record({ phase, bytes, totalBytes }: PrefetchStatus): void {
    this.phase = phase;
    this.#answeredAt = performance.now();
    if (totalBytes > 0) this.progress = { ...this.progress, bytes, totalBytes };
    if (bytes <= this.#mostBytes && phase !== 'done') return;
    this.#mostBytes = bytes;
    this.#advancedAt = performance.now();
    this.#problem = '';
  }

  #requireProgress(): void {
    const { bytes, totalBytes } = this.progress;
    const indexingMs = bytes === totalBytes ? totalBytes / MIN_INDEXED_BYTES_PER_MS : 0;
    if (performance.now() - this.#answeredAt > SILENCE_MS) throw this.#failure('stopped answering');
    if (performance.now() - this.#advancedAt > STALL_MS + indexingMs) throw this.#failure('stopped making progress');
  }

  #failure(what: string): HyperSyncError {
    const { id, bytes } = this.progress;
    const summary = `Node "${id}" was not added, because it ${what} after it had fetched ${formatSize(bytes)} of the state. Nothing has changed.`;
    const kept = this.#source.isDurable ? ' It keeps what it has fetched.' : '';
    return new HyperSyncError(codes.requestTimeout, `${summary} ${this.#problem}`.trimEnd(), {
      hint: `Check that node's log, disk and link, and repeat the request.${kept}`,
    });
  }
}

/** Waits for work that cannot be interrupted. Resolves to false if it is no longer needed before it ends. */
async function completes(work: Promise<unknown>, pause: Pause): Promise<boolean> {
  const done = work.then(() => 'done' as const);
  for (;;) {
    const outcome = await Promise.race([done, pause(POLL_MS)]);
    if (outcome !== true) return outcome === 'done';
  }
}

function outpacedError(lagMs: number, { isDurable }: PrefetchSource): HyperSyncError {
  const kept = isDurable ? ' The nodes keep what they have fetched.' : '';
  return new HyperSyncError(
    codes.requestTimeout,
    `No node was added, because the state changes as fast as the new ones fetch it. They stay ${Math.round(lagMs / 1000)} s behind. Nothing has changed.`,
    { hint: `Repeat the request with fewer writes or a faster link.${kept}` },
  );
}
