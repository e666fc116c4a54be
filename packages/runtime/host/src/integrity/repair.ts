import { codes, HyperSyncError } from '@hypersync/base';
import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import { Application, Store, unrepairableError, type Checkpoint, type Damage } from '@hypersync/state';
import { faultModelOf, majorityClaim } from '../epoch/fault-model.ts';
import type { Finding } from '../epoch/node-event.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import type { Checkpointed } from '../runner/node-state.ts';
import type { CheckpointRequests } from './checkpoint-requests.ts';
import { headsAt } from './comparison.ts';
import { currentCheckpoints, currentMember, isStateLoaded, pause, type IntegrityContext } from './context.ts';

/** The wait between attempts doubles from the first value to the second. */
const FIRST_RETRY_MS = 20;
const MAX_RETRY_MS = 1000;
/** How long a diverged member waits for the checkpoint that it has asked the others to take. */
const CHECKPOINT_MS = 5000;

const STATE_FOLDER = 'state/';
const ROOT_FILE = `${STATE_FOLDER}checkpoint`;
const INDEX_FILE = `${STATE_FOLDER}index.sqlite`;

/**
 * Repairs the state of a running node.
 *
 * - A blob is replaced with a peer's copy while the node goes on serving. Only the reads that need it fail meanwhile.
 * - For a bad index, or after a command has failed halfway, the mechanism restarts from the latest checkpoint.
 * - For a diverged state, it restarts without any checkpoint, and so fetches one from its peers. An
 *   application's code might repeat its mistake in a replay, so its members first take a checkpoint of their present
 *   state.
 */
export class Repair {
  readonly #onFailed = backgroundErrorHandler('Repairing the state');
  readonly #context: IntegrityContext;
  readonly #requests: CheckpointRequests;
  readonly #onDiscarded: () => void;
  #running: Promise<void> | null = null;
  #retryMs = FIRST_RETRY_MS;
  #isRootDamaged = false;
  /** Why the mechanism must stop so that the state is loaded again; null if it need not. */
  #reloadReason: HyperSyncError | null = null;
  /** The diverged member that waits for the others to take a checkpoint. */
  #asking: EpochMember | null = null;

  constructor(context: IntegrityContext, requests: CheckpointRequests, onDiscarded: () => void) {
    this.#requests = requests;
    this.#context = context;
    this.#onDiscarded = onDiscarded;
  }

  /** Resolves when the work in progress has noticed that the node is stopping. */
  async idle(): Promise<void> {
    await this.#running;
  }

  onDamage(damage: Damage): void {
    this.#context.findings.add(findingFor(damage));
    if (damage.kind === 'root') this.#isRootDamaged = true;
    const machine = currentCheckpoints(this.#context)?.machine;
    // An index that is being opened rebuilds itself.
    if (damage.kind === 'index' && machine instanceof Store && !machine.isLoading) this.#requestReload(damage.error);
    this.#wake();
  }

  /** Replaces a state that differs from that of a majority. */
  onDiverged(problem: string): void {
    const member = currentMember(this.#context);
    const machine = member?.state.machine;
    if (member === null || !(machine instanceof Application) || !machine.rules.hasKeys)
      return this.discard(problem, null);
    if (this.#asking === member) return;
    this.#asking = member;
    void this.#requestCheckpoint(member).then((replacement) => {
      // In a later epoch, the next comparison decides anew.
      if (member === currentMember(this.#context) && isStateLoaded(this.#context)) this.discard(problem, replacement);
      if (this.#asking === member) this.#asking = null;
    });
  }

  /** Discards the state, and restarts the mechanism from a checkpoint of the others or from its own log. */
  discard(problem: string, replacement: Checkpoint | null): void {
    const isApplication = currentMember(this.#context)?.state.machine instanceof Application;
    const hint = `The node takes the state of the majority by itself. If this happens again, check ${isApplication ? "the application's code" : 'its memory and its disk'}.`;
    this.#reloadReason = new HyperSyncError(codes.storageCorrupt, problem, { hint });
    this.#context.epochs().state.discard(this.#reloadReason, replacement).catch(this.#onFailed);
    this.#onDiscarded();
    this.#advanceReload();
    this.#wake();
  }

  /** Has the members take a checkpoint. Resolves to the newest on which a majority agrees, or to null. */
  async #requestCheckpoint(member: EpochMember): Promise<Checkpoint | null> {
    const { state, descriptor, genesis } = member;
    const { epochs, signal } = this.#context;
    const { logIndex } = state;
    const model = faultModelOf(descriptor, genesis.epoch);
    const newest = (): Checkpoint | undefined => {
      const listed = epochs().state.checkpointed?.transfer.listed ?? new Map<string, readonly Checkpoint[]>();
      return [...listed.values()]
        .flat()
        .filter(({ epoch }) => epoch === model.number)
        .sort((a, b) => b.index - a.index)
        .find((one) => majorityClaim(model, headsAt(one, listed)) === one.head.hash);
    };
    // The lists show the outcome.
    this.#requests.ask(member);
    for (let waitedMs = 0; waitedMs < CHECKPOINT_MS && (newest()?.index ?? 0) <= logIndex; waitedMs += FIRST_RETRY_MS)
      if (!(await pause(FIRST_RETRY_MS, signal))) break;
    return newest() ?? null;
  }

  #requestReload(reason: HyperSyncError): void {
    this.#context.epochs().state.invalidate();
    this.#reloadReason = reason;
  }

  /** Stops the mechanism if a requested reload is outstanding, and drops the request once the state is loaded again. */
  #advanceReload(): void {
    if (!this.#context.epochs().state.needsReload) this.#reloadReason = null;
    if (this.#reloadReason !== null) currentMember(this.#context)?.driver.fail(this.#reloadReason);
  }

  #wake(): void {
    if (this.#running !== null) return;
    this.#retryMs = FIRST_RETRY_MS;
    this.#running = this.#run();
  }

  get #hasWork(): boolean {
    const { findings } = this.#context;
    return this.#reloadReason !== null || this.#isRootDamaged || findings.has('segment') || findings.has('index');
  }

  async #run(): Promise<void> {
    const { signal } = this.#context;
    // The read that found the damage is still on the stack.
    await Promise.resolve();
    while (this.#hasWork && !signal.aborted) {
      await this.#attempt().catch((thrown: unknown) => (signal.aborted ? undefined : this.#onFailed(thrown)));
      if (this.#hasWork) await pause(this.#retryMs, signal);
      this.#retryMs = Math.min(2 * this.#retryMs, MAX_RETRY_MS);
    }
    this.#running = null;
  }

  async #attempt(): Promise<void> {
    const { findings, epochs } = this.#context;
    this.#advanceReload();
    const { checkpointed } = epochs().state;
    if (checkpointed === null || currentMember(this.#context) === null) return;
    const { log } = checkpointed;
    if (this.#isRootDamaged) await this.#repairRoot(checkpointed);
    // A member that waits for a checkpoint fetches the damaged blobs with it.
    if (!this.#isFetching) await this.#repairBlobs(checkpointed);
    const isLoaded = isStateLoaded(this.#context);
    const isRepaired = ({ kind, file }: Finding): boolean =>
      kind === 'index' ? isLoaded : kind === 'segment' && !log.damaged.has(file?.slice(STATE_FOLDER.length) ?? '');
    if (findings.resolve(isRepaired)) epochs().resetRestarts();
  }

  get #isFetching(): boolean {
    return currentMember(this.#context)?.state.isLoading === true;
  }

  async #repairRoot({ log }: Checkpointed): Promise<void> {
    await log.rewriteRoot();
    this.#isRootDamaged = false;
    this.#context.findings.resolve(({ file }) => file === ROOT_FILE);
  }

  async #repairBlobs({ log, transfer, machine }: Checkpointed): Promise<void> {
    if (log.damaged.size === 0) return;
    await log.idle();
    for (const hash of log.damaged) {
      const ref = log.inUse.get(hash);
      if (ref !== undefined && !this.#isFetching) await transfer.repair(ref, this.#context.signal);
    }
    if (!isStateLoaded(this.#context)) return;
    await log.removeUnusedDamage();
    // An application's own state machine is in memory, and its next checkpoint writes the blob again.
    const isAlone = currentMember(this.#context)?.genesis.epoch.members.length === 1;
    const isStoreInUse = machine instanceof Store && currentCheckpoints(this.#context) !== null;
    if (!isAlone || !isStoreInUse || log.damaged.size === 0) return;
    this.#requestReload(unrepairableError([...log.damaged]));
    this.#advanceReload();
  }
}

function findingFor(damage: Damage): Finding {
  const problem = damage.error.message;
  if (damage.kind === 'blob') return { kind: 'segment', file: STATE_FOLDER + damage.hash, problem };
  return damage.kind === 'index'
    ? { kind: 'index', file: INDEX_FILE, problem }
    : { kind: 'file', file: ROOT_FILE, problem };
}
