import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { Checkpoint } from '@hypersync/state';
import type { Finding } from '../epoch/node-event.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import type { NodeDeps, StateObserver } from '../runner/deps.ts';
import { CheckpointRequests } from './checkpoint-requests.ts';
import { ClusterChecker, type ClusterCheck } from './cluster-check.ts';
import { Comparison } from './comparison.ts';
import { currentCheckpoints, currentMember, isStateLoaded, pause, type IntegrityContext } from './context.ts';
import { Findings, type FindingCounts } from './findings.ts';
import { Repair } from './repair.ts';
import { Safeguard } from './safeguard.ts';
import { Scrubber } from './scrubber.ts';
import { StateDigests } from './state-digests.ts';

const CHECK_TIMEOUT_MS = 300_000;
/**
 * The files of earlier checkpoints are deleted once no new checkpoint has been taken for this long. The check runs at
 * the same interval.
 */
const RELEASE_MS = 5000;

/** What a node has found and repaired since it started. Times are in ms since the Unix epoch. */
export interface IntegrityReport {
  /** The findings that it has not repaired yet. */
  readonly damage: readonly Finding[];
  readonly found: FindingCounts;
  readonly repaired: FindingCounts;
  /** When a majority last had the same state; null if none has yet. */
  readonly agreedAt: number | null;
  /** When the node last finished verifying all its files; null if it has not yet. */
  readonly scrubbedAt: number | null;
  readonly scrubbedBytes: number;
}

export interface IntegrityDeps extends Pick<IntegrityContext, 'epochs' | 'calls'> {
  readonly node: Pick<NodeDeps, 'self' | 'plan' | 'storage' | 'reporting'>;
  readonly emit: (event: NodeEvent) => void;
}

/** Finds and repairs damage to a node's data. Nodes that share a process do no background work for it. */
export class Integrity {
  readonly #onReleaseFailed = backgroundErrorHandler('Deleting earlier checkpoints');
  readonly #node: IntegrityDeps['node'];
  readonly #stopping = new AbortController();
  readonly #context: IntegrityContext;
  readonly #repair: Repair;
  readonly #scrubber: Scrubber;
  readonly #comparison: Comparison;
  readonly #checker: ClusterChecker;
  #isStarted = false;
  /** @internal */
  readonly checkpointRequests: CheckpointRequests;
  readonly safeguard: Safeguard;
  readonly observer: StateObserver;

  constructor({ node, epochs, calls, emit }: IntegrityDeps) {
    const { self, plan } = node;
    const context = { self, plan, epochs, calls, findings: new Findings(self, emit), signal: this.#stopping.signal };
    const digests = new StateDigests(context);
    const onDiverged = (problem: string): void => {
      this.safeguard.startProbation();
      this.#repair.onDiverged(problem);
    };
    this.#node = node;
    this.#context = context;
    this.checkpointRequests = new CheckpointRequests(context, () => this.observer.isInDoubt());
    this.#repair = new Repair(context, this.checkpointRequests, () => this.#comparison.onDiscarded());
    this.#scrubber = new Scrubber(context, node.storage);
    this.#comparison = new Comparison(context, digests, onDiverged);
    this.safeguard = new Safeguard(context, this.#comparison);
    this.#checker = new ClusterChecker(context, this.#scrubber, this.#comparison);
    this.observer = {
      onDamage: (damage) => this.#repair.onDamage(damage),
      onGenesisDiffers: () => {
        const problem = `Node "${self}" has started the epoch from another state than a majority.`;
        this.#comparison.onGenesisDiffers(problem);
        this.safeguard.startProbation();
        this.#repair.discard(problem, null);
      },
      compareHandover: (member, next) => (this.#isStarted ? this.#comparison.compareHandover(member, next) : null),
      isInDoubt: () => this.#comparison.doubt.kind !== null,
      doubtsGenesis: () => {
        const member = currentMember(context);
        return this.observer.isInDoubt() && (member === null || !this.#comparison.isConfirmed(member, 0));
      },
      absence: () => (this.#comparison.doubt.isSevere ? 'its state differs from that of the other members' : null),
      dispute: () => (currentMember(context)?.state.results == null ? null : this.#comparison.doubt.problem),
      onEntryApplied: () => digests.onEntryApplied(),
      onCheckpoint: async (checkpoint) => (this.#isStarted ? this.#comparison.onCheckpoint(checkpoint) : undefined),
      mayServe: (hash) => this.#comparison.mayServe(hash),
      onCheckpointsListed: () => this.#comparison.compareCheckpoints(),
    };
  }

  get report(): IntegrityReport {
    const { open, found, repaired } = this.#context.findings;
    const { finishedAt: scrubbedAt, bytes: scrubbedBytes } = this.#scrubber;
    const { agreedAt } = this.#comparison;
    return { damage: open, found: { ...found }, repaired: { ...repaired }, agreedAt, scrubbedAt, scrubbedBytes };
  }

  /**
   * Has every member verify its files, and then compares their states. A member repairs what it finds.
   *
   * @param options.timeoutMs How long the members may take to verify their files. The default is five minutes.
   * @throws HS-2020 if this node is not a member.
   */
  async check(options: { readonly timeoutMs?: number } = {}): Promise<ClusterCheck> {
    checkOptions('node.integrity.check', options, { timeoutMs: 'number?' } satisfies OptionRules<typeof options>);
    const { timeoutMs = CHECK_TIMEOUT_MS } = options;
    const { ended } = this.#context.epochs();
    return ended === null ? this.#checker.check(timeoutMs) : Promise.reject(ended);
  }

  /** Returns the size of the files that hold the state, including history, garbage and the index. */
  diskBytes(): Promise<number> {
    return this.#node.storage.blobs.diskBytes();
  }

  start(): void {
    if (this.#isStarted || this.#node.reporting === undefined) return;
    this.#isStarted = true;
    this.#scrubber.start();
    void this.#comparison.run(() => this.checkpointRequests.askIfDue());
    void this.#releaseWhenIdle();
  }

  /** Resolves when nothing here uses the data directory any more. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#context.findings.changes.notify();
    await Promise.all([this.#repair.idle(), this.#scrubber.idle()]);
  }

  /**
   * Deletes the files of earlier checkpoints on an idle node. Normally each new checkpoint does that, so an idle node
   * would keep its last few checkpoints.
   */
  async #releaseWhenIdle(): Promise<void> {
    const { signal } = this.#context;
    let previous: Checkpoint | null = null;
    while (await pause(RELEASE_MS, signal)) {
      const log = isStateLoaded(this.#context) ? currentCheckpoints(this.#context)?.log : undefined;
      if (log !== undefined && log.latest === previous) await log.releaseEarlier().catch(this.#onReleaseFailed);
      previous = log?.latest ?? null;
    }
  }
}
