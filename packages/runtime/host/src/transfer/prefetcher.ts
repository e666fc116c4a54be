import { errorFrom, type HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { isSameCheckpoint, type Checkpoint } from '@hypersync/state';
import { includesHonestMember, type FaultModel } from '../epoch/fault-model.ts';
import type { PrefetchStatus } from '../epoch/messages/prefetch.ts';
import type { TransferProgress } from './progress.ts';

interface PrefetchDeps {
  /** Stores the blobs of a checkpoint, and returns their size. Returns null if no peer provides one of them. */
  readonly fetch: (checkpoint: Checkpoint, signal: AbortSignal) => Promise<number | null>;
  readonly progress: () => TransferProgress | null;
  /** Builds what the state machine needs to load a stored checkpoint, or a later one, quickly. */
  readonly index: (checkpoint: Checkpoint) => Promise<void>;
}

interface Job {
  /** The checkpoints that the coordinator vouches for. */
  readonly listed: readonly Checkpoint[];
  readonly wanted: Checkpoint;
  readonly controller: AbortController;
  status: PrefetchStatus;
  error: HyperSyncError | null;
}

/**
 * Fetches checkpoints on a node that is about to be added, one for each coordinator. It only fills a cache of blobs,
 * which are named by their hashes. The genesis alone decides from which state the node starts.
 */
export class Prefetcher {
  readonly #deps: PrefetchDeps;
  readonly #jobs = new Map<NodeId, Job>();
  readonly #running = new Set<Promise<void>>();
  #indexing = Promise.resolve();

  constructor(deps: PrefetchDeps) {
    this.#deps = deps;
  }

  /**
   * Starts to fetch the last of a coordinator's checkpoints, or returns the progress of that download. After a failure
   * has been reported, the next request starts another attempt.
   */
  request(from: NodeId, listed: readonly Checkpoint[], cluster: FaultModel): PrefetchStatus {
    const known = this.#jobs.get(from);
    const isKnown = known !== undefined && isSameCheckpoint(known.wanted, listed.at(-1)!);
    const { status, error } = isKnown ? known : this.#start(from, listed, cluster);
    if (error !== null || status.phase === 'unavailable') this.#jobs.delete(from);
    if (error !== null) throw error;
    return status.phase === 'fetching' ? { ...status, ...this.#deps.progress() } : status;
  }

  /** Abandons all requests, and resolves when nothing uses the disk any more. What has been fetched stays. */
  async stop(): Promise<void> {
    for (const { controller } of this.#jobs.values()) controller.abort();
    this.#jobs.clear();
    await Promise.all(this.#running);
  }

  #start(from: NodeId, listed: readonly Checkpoint[], cluster: FaultModel): Job {
    const status = { phase: 'fetching', bytes: 0, totalBytes: 0 } as const;
    const job: Job = { listed, wanted: listed.at(-1)!, controller: new AbortController(), status, error: null };
    this.#jobs.get(from)?.controller.abort();
    this.#jobs.set(from, job);
    const running = this.#run(job, cluster)
      .catch((thrown: unknown) => void (job.error = errorFrom(thrown)))
      .finally(() => this.#running.delete(running));
    this.#running.add(running);
    return job;
  }

  async #run(job: Job, cluster: FaultModel): Promise<void> {
    const { wanted, controller } = job;
    const bytes = await this.#deps.fetch(wanted, controller.signal);
    if (bytes === null) {
      job.status = { ...job.status, phase: 'unavailable' };
      return;
    }

    job.status = { phase: 'indexing', bytes, totalBytes: bytes };
    const indexed = this.#indexing.then(async () => {
      // Unlike a blob, an index cannot be checked against the genesis.
      if (!controller.signal.aborted && this.#isVouchedFor(wanted, cluster)) await this.#deps.index(wanted);
    });
    // The error is thrown below. The next job only needs to wait for this one.
    this.#indexing = indexed.catch(() => {});
    await indexed;
    job.status = { ...job.status, phase: 'done' };
  }

  #isVouchedFor(checkpoint: Checkpoint, cluster: FaultModel): boolean {
    return includesHonestMember(
      cluster,
      ({ id }) => this.#jobs.get(id)?.listed.some((one) => isSameCheckpoint(one, checkpoint)) === true,
    );
  }
}
