import { codes, errorFrom, formatSize, HyperSyncError } from '@hypersync/base';
import { decode } from '@hypersync/base/shape';
import type { NodeId } from '@hypersync/interface';
import { isSameCheckpoint, type Checkpoint } from '@hypersync/state';
import type { Epoch } from '../epoch/epoch.ts';
import {
  encodePrefetchRequest,
  isPrefetchStatus,
  PREFETCH_TOPIC,
  type PrefetchStatus,
} from '../epoch/messages/prefetch.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';

const POLL_MS = 100;
/** What was written during a round this short is fetched about as quickly once the epoch has ended. */
const SHORT_ROUND_MS = 500;
/** After this many rounds that gain nothing on the writes, the last one must be within `MAX_PAUSE_MS`. */
const MAX_FUTILE_ROUNDS = 3;
const MAX_PAUSE_MS = 10_000;
/** Long enough for a restart. */
const SILENCE_MS = 15_000;
const STALL_MS = 60_000;
/** Indexing reports no progress, so it counts as stalled only below this rate. */
const MIN_INDEXED_BYTES_PER_MS = 1024;

/** How much of the state a node has fetched that is about to be added. */
export interface JoinProgress {
  readonly id: NodeId;
  readonly bytes: number;
  /** It is 0 until the node knows, and grows with further writes. */
  readonly totalBytes: number;
}

export interface JoinerDeps {
  readonly calls: Pick<PeerCalls, 'call'>;
  /** Returns the new members of an epoch that can fetch its state in advance. */
  readonly joinersOf: (next: Epoch) => readonly NodeId[];
  /** The checkpoints that this node serves, oldest first. */
  readonly checkpoints: () => readonly Checkpoint[];
  /** Has the cluster take a checkpoint if much has been written since the last one. */
  readonly refreshCheckpoint: () => Promise<void>;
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
   * Resolves to whether there was anything to fetch.
   *
   * @throws HS-2017 if a joiner fails, stalls or cannot keep up with the writes.
   */
  async catchUp(next: Epoch, pause: Pause): Promise<boolean> {
    this.#joiners = this.#deps.joinersOf(next).map((id) => new Joiner(id, this.#deps.calls));
    try {
      return this.#joiners.length > 0 && (await this.#runRounds(pause));
    } finally {
      this.#joiners = [];
    }
  }

  async #runRounds(pause: Pause): Promise<boolean> {
    let fetched: Checkpoint | null = null;
    let shortestMs = Number.POSITIVE_INFINITY;
    for (let futile = 0; ;) {
      if (!(await completes(this.#deps.refreshCheckpoint(), pause))) return true;
      const latest = this.#deps.checkpoints().at(-1);
      if (latest === undefined || isSameCheckpoint(fetched, latest)) return fetched !== null;

      const began = performance.now();
      const fetchingMs = await this.#runRound(pause);
      const roundMs = performance.now() - began;
      if (fetchingMs === null || roundMs <= SHORT_ROUND_MS) return true;
      if (roundMs > 0.9 * shortestMs) futile++;
      if (futile === MAX_FUTILE_ROUNDS) {
        if (fetchingMs > MAX_PAUSE_MS) throw outpacedError(fetchingMs);
        return true;
      }
      fetched = latest;
      shortestMs = Math.min(shortestMs, roundMs);
    }
  }

  /** Returns how long the round took without its indexing, or null if it was abandoned. */
  async #runRound(pause: Pause): Promise<number | null> {
    const joiners = this.#joiners;
    const began = performance.now();
    let fetchingMs = 0;
    let listed = this.#deps.checkpoints();
    for (const joiner of joiners) joiner.beginRound();
    do {
      const request = encodePrefetchRequest(listed);
      if (!(await completes(Promise.all(joiners.map((joiner) => joiner.poll(request))), pause))) break;
      if (joiners.every(({ phase }) => phase === 'done')) return fetchingMs;
      if (joiners.some(({ phase }) => phase === 'fetching')) fetchingMs = performance.now() - began;
      if (joiners.some(({ phase }) => phase === 'unavailable')) listed = this.#deps.checkpoints();
    } while (await pause(POLL_MS));
    return null;
  }
}

/** Follows the progress of one prospective member. */
class Joiner {
  readonly #calls: JoinerDeps['calls'];
  progress: JoinProgress;
  /** Null if the last call has failed. */
  phase: PrefetchStatus['phase'] | null = null;
  #answeredAt = 0;
  #advancedAt = 0;
  #mostBytes = 0;
  /** The last failure since it has advanced, as a sentence. */
  #problem = '';

  constructor(id: NodeId, calls: JoinerDeps['calls']) {
    this.#calls = calls;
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
      const reply = await this.#calls.call(this.progress.id, PREFETCH_TOPIC, request, 'control');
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
    return new HyperSyncError(codes.requestTimeout, `${summary} ${this.#problem}`.trimEnd(), {
      hint: "Check that node's log, disk and link, and repeat the request. It keeps what it has fetched.",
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

function outpacedError(lagMs: number): HyperSyncError {
  return new HyperSyncError(
    codes.requestTimeout,
    `No node was added, because the state changes as fast as the new ones fetch it. They stay ${Math.round(lagMs / 1000)} s behind. Nothing has changed.`,
    { hint: 'Repeat the request with fewer writes or a faster link. The nodes keep what they have fetched.' },
  );
}
