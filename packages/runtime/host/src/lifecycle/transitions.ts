import type { NodeId } from '@hypersync/interface';
import type { EpochEntry, Genesis } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { validateGenesis } from './catch-up.ts';
import type { EpochManagerEvents, NodeDeps } from './deps.ts';
import type { Participation } from './participation.ts';
import type { Preloader } from './preload.ts';
import { retireUnsealed } from './previous-epoch.ts';
import type { Reloader } from './reloader.ts';
import type { Supervisor } from './supervisor.ts';

interface TransitioningNode extends Pick<EpochManagerEvents, 'emit'> {
  readonly supervisor: Supervisor;
  readonly preloader: Preloader;
  readonly reloader: Reloader;
  readonly participation: Participation;
  readonly current: () => EpochMember | null;
  /** Loads and runs an epoch that has been stored. */
  readonly begin: (entry: EpochEntry) => Promise<void>;
  readonly report: (thrown: unknown) => void;
  /** Called when a genesis was not entered and will not be retried, so that it can be fetched again. */
  readonly abandon: () => void;
}

/** Decides whether a node enters another epoch, and stores that before it acts on it. */
export class Transitions {
  readonly #deps: NodeDeps;
  readonly #node: TransitioningNode;
  /** The latest epoch that is stored as entered. The application state belongs to it even if loading it failed. */
  #storedEpoch = 0;
  #isEntering = false;

  constructor(deps: NodeDeps, node: TransitioningNode) {
    this.#deps = deps;
    this.#node = node;
  }

  /** Whether the node has stored the next epoch, and is about to run it. */
  get isEntering(): boolean {
    return this.#isEntering;
  }

  /**
   * Queues a transition to the epoch that `find` returns. It stores the genesis, loads the new mechanism and then
   * switches, so after a crash at any point the node resumes in either the old or the new epoch.
   */
  enter(find: () => Promise<EpochEntry | null>): void {
    const { supervisor, report, abandon } = this.#node;
    supervisor.enqueue(async () => {
      try {
        const entry = await find();
        if (entry !== null) await this.#change(entry);
      } catch (thrown) {
        report(thrown);
        // The previous epoch has ended, so retrying is the only way forward. A full disk, for one, may be temporary.
        if (this.#deps.autoRestart) supervisor.scheduleTransition(() => this.enter(find));
        else abandon();
      } finally {
        this.#isEntering = false;
      }
    });
  }

  /** Enters a genesis that a peer has sent, or corrects the current one with it. Resolves to false if it cannot. */
  async adopt(from: NodeId, bytes: Uint8Array): Promise<boolean> {
    const { preloader, emit, participation, supervisor } = this.#node;
    const genesis = await validateGenesis(from, bytes, this.#deps, preloader, emit);
    if (genesis === null || !participation.mayEnter(genesis.epoch)) return false;
    if (this.#memberIn(genesis) === null) this.enter(async () => ({ genesis, offer: null }));
    else supervisor.enqueue(() => this.#correct(genesis));
    return true;
  }

  async #change(entry: EpochEntry): Promise<void> {
    const { self, storage, checkPlugin } = this.#deps;
    const { supervisor, participation, current, begin, abandon } = this.#node;
    const { genesis } = entry;
    const { epoch } = genesis;
    const isOutdated = epoch.number < this.#storedEpoch || epoch.number <= (current()?.genesis.epoch.number ?? 0);
    if (isOutdated || supervisor.isStopped) return;
    if (!epoch.members.some(({ id }) => id === self)) return participation.exclusion.excludeFrom(genesis);
    if (epoch.number > this.#storedEpoch && !participation.mayEnter(epoch)) return abandon();

    checkPlugin?.(epoch);
    await storage.begin(entry);
    this.#storedEpoch = epoch.number;
    this.#isEntering = true;
    const previous = current();
    if (previous?.sealed === false) await retireUnsealed(previous, genesis);
    await begin(entry);
  }

  async #correct(genesis: Genesis): Promise<void> {
    const { reloader, abandon, report } = this.#node;
    const member = this.#memberIn(genesis);
    try {
      if (member !== null) await reloader.correctGenesis(member, genesis);
    } catch (thrown) {
      abandon();
      report(thrown);
    }
  }

  /** Returns the node's member if it is in this epoch and is not leaving it. */
  #memberIn({ epoch: { number } }: Genesis): EpochMember | null {
    const member = this.#node.current();
    return member?.genesis.epoch.number === number && number >= this.#storedEpoch ? member : null;
  }
}
