import { codes, errorFrom } from '@hypersync/base';
import { damagedBlob, Store } from '@hypersync/state';
import type { NodeStorage } from '../datadir/node-storage.ts';
import type { Checkpointed } from '../runner/node-state.ts';
import { currentCheckpoints, currentMember, isStateLoaded, pause, type IntegrityContext } from './context.ts';

const BACKGROUND_BYTES_PER_MS = (8 * 1024 * 1024) / 1000;
/** A pass on request spends this many times as long waiting as working. A peer can request one at any time. */
const REQUESTED_WAIT_FACTOR = 2;
/** Shorter waits are added up, because a timer is not that precise. */
const MIN_WAIT_MS = 5;

const FIRST_PASS_MS = 5000;
/** The wait between passes is this long, or this many times the last one took, whichever is more. */
const MIN_REST_MS = 30_000;
const REST_FACTOR = 4;

/** The file name in the finding for a pass that could not finish. */
const DATA_DIRECTORY = '.';

/** Reads every file of the node again and again, to find damage in data that no request reads. */
export class Scrubber {
  readonly #context: IntegrityContext;
  readonly #storage: NodeStorage;
  /** Settled by the next pass that starts. */
  #requested: PromiseWithResolvers<void> | null = null;
  /** Aborted to end a wait or a background pass early. */
  #interruption = new AbortController();
  #running: Promise<void> | null = null;
  /** The files outside `state/` that the last pass could not repair. */
  #unrepaired: ReadonlySet<string> = new Set();
  /** When the last complete pass ended, in ms since the Unix epoch; null before the first. */
  finishedAt: number | null = null;
  bytes = 0;

  constructor(context: IntegrityContext, storage: NodeStorage) {
    this.#context = context;
    this.#storage = storage;
    context.signal.addEventListener('abort', () => this.#interruption.abort());
  }

  start(): void {
    this.#running ??= this.#run();
  }

  async idle(): Promise<void> {
    await this.#running;
  }

  /** Resolves after a fast pass that begins after this call, or when the node stops. */
  async verify(): Promise<void> {
    if (this.#context.signal.aborted) return;
    const { promise } = (this.#requested ??= Promise.withResolvers());
    this.#interruption.abort();
    this.start();
    await promise;
  }

  async #run(): Promise<void> {
    const { signal } = this.#context;
    for (let restMs = FIRST_PASS_MS; ;) {
      await pause(restMs, this.#interruption.signal);
      if (signal.aborted) break;
      const requested = this.#requested;
      this.#requested = null;
      this.#interruption = new AbortController();
      const began = performance.now();
      await this.#pass(requested !== null);
      requested?.resolve();
      restMs = Math.max(MIN_REST_MS, REST_FACTOR * (performance.now() - began));
    }
    this.#requested?.resolve();
  }

  async #pass(isRequested: boolean): Promise<void> {
    const { findings } = this.#context;
    const signal = isRequested ? this.#context.signal : this.#interruption.signal;
    let waitMs = 0;
    let resumedAt = performance.now();
    try {
      for await (const bytes of this.#steps()) {
        this.bytes += bytes;
        waitMs += isRequested
          ? REQUESTED_WAIT_FACTOR * (performance.now() - resumedAt)
          : bytes / BACKGROUND_BYTES_PER_MS;
        if (waitMs >= MIN_WAIT_MS) {
          await pause(waitMs, signal);
          waitMs = 0;
        }
        if (signal.aborted) return;
        resumedAt = performance.now();
      }
      this.finishedAt = Date.now();
      findings.resolve(({ file }) => file === DATA_DIRECTORY);
    } catch (thrown) {
      const problem = `The data directory cannot be verified: ${errorFrom(thrown).message}`;
      if (!signal.aborted) findings.add({ kind: 'file', file: DATA_DIRECTORY, problem });
    }
  }

  /** Each step yields the number of bytes that it has read. */
  async *#steps(): AsyncGenerator<number> {
    const checkpointed = currentCheckpoints(this.#context);
    if (checkpointed !== null && isStateLoaded(this.#context)) {
      await checkpointed.log.verifyRoot();
      yield* this.#blobSteps(checkpointed);
      yield* this.#indexSteps(checkpointed);
    }
    if (currentMember(this.#context) !== null) yield* this.#fileSteps();
  }

  async *#blobSteps({ log }: Checkpointed): AsyncGenerator<number> {
    for (const ref of log.inUse.values()) {
      const isInUse = (): boolean => log.inUse.has(ref.hash) && log.has(ref);
      if (!isInUse()) continue;
      if (!(await log.isStoredIntact(ref)) && isInUse())
        damagedBlob(log.blobs, ref.hash, 0, 'it is missing or does not match its hash');
      yield ref.size;
    }
  }

  *#indexSteps({ machine }: Checkpointed): Generator<number> {
    try {
      if (machine instanceof Store && machine.isUsable) yield* machine.state.keyspace.index.scrub();
    } catch (thrown) {
      // The index has reported its damage.
      if (errorFrom(thrown).code !== codes.storageCorrupt) throw thrown;
    }
  }

  /** Scrubs the files outside `state/`. The storage repairs what it can, and reports the rest in every pass. */
  async *#fileSteps(): AsyncGenerator<number> {
    const { findings } = this.#context;
    const unrepaired = new Set<string>();
    yield* this.#storage.scrub(({ file, problem, isRepaired }) => {
      findings.add({ kind: 'file', file, problem: `The file ${file} is damaged: ${problem}.` });
      if (isRepaired) findings.resolve((finding) => finding.file === file);
      else unrepaired.add(file);
    });
    findings.resolve(({ file }) => file !== null && this.#unrepaired.has(file) && !unrepaired.has(file));
    this.#unrepaired = unrepaired;
  }
}
