import type { Client } from '@hypersync/client';
import { Prng } from '@hypersync/consensus-kit';
import type { Vendor } from '../e2e/harness/vendor.ts';
import { HostCluster } from './cluster.ts';
import type { Fault } from './fault.ts';
import { checkHistory, assertStoreHistory } from './check-history.ts';
import type { Lan } from './network/lan.ts';
import { Load, type Pace } from './load.ts';
import { checkPause, untilAllReady } from './progress.ts';
import { StoreLoad } from './store-load.ts';

/** Number of writes before a fault, and the minimum number during it. */
const FEW = 20;
/** Timeout for those writes, long enough for every client to fail over. */
const PATIENCE_MS = 60_000;
/** How much of the target's log a failure message includes. */
const LOG_CHARACTERS = 4000;

/** The measured effect of one fault. */
export interface Round {
  readonly fault: string;
  readonly host: string;
  /** What exactly the fault did, in parentheses; empty if its name says it all. */
  readonly detail: string;
  /** The longest time without an acknowledged write, milliseconds. */
  readonly gap: number;
  /** From the end of the fault until the host itself answered again, milliseconds. */
  readonly back: number;
  readonly operations: number;
  readonly unknown: number;
  /** The numbers of checked transactions, watched changes, leases and lock acquisitions. */
  readonly store: Readonly<Record<'transactions' | 'changes' | 'leases' | 'locks', number>>;
}

interface Plan {
  /** A migration to PBFT needs four. */
  readonly hosts: readonly string[];
  readonly faults: readonly Fault[];
  readonly seed: number;
  readonly pace: Pace;
  /** The maximum duration of a fault, in writes. */
  readonly mostWrites: number;
}

/** A cluster under load that is subjected to one fault after another. */
export class Trial {
  readonly #vendor: Vendor;
  readonly #plan: Plan;
  readonly #random: Prng;
  readonly #cluster: HostCluster;
  readonly #loads: Load[] = [];
  #storeLoad: StoreLoad | null = null;
  #clients: readonly Client[] = [];

  constructor(vendor: Vendor, lan: Lan, plan: Plan) {
    this.#vendor = vendor;
    this.#plan = plan;
    this.#random = new Prng(plan.seed);
    this.#cluster = new HostCluster(vendor, lan);
  }

  /** Installs all hosts and starts raft on them. */
  async begin(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.add(...this.#plan.hosts);
    for (const host of cluster.hosts) await cluster.installImage(host);
    for (const { prepare } of this.#plan.faults) await prepare?.(cluster, this.#vendor);
    await cluster.configure('raft');
    await Promise.all(cluster.hosts.map((host) => cluster.serve(host)));
  }

  /**
   * Injects the faults in shuffled order until the time is up and each has run once. Throws if a guarantee is violated.
   */
  async run(ms: number, tell: (line: string) => void): Promise<readonly Round[]> {
    const { faults } = this.#plan;
    const rounds: Round[] = [];
    for (const until = performance.now() + ms; rounds.length < faults.length || performance.now() < until;) {
      for (const fault of this.#random.shuffle(faults)) {
        if (rounds.length >= faults.length && performance.now() >= until) break;
        const round = await this.#round(fault, rounds.length + 1);
        tell(
          `${rounds.length + 1}. ${round.host} ${fault.name}${round.detail}: ${Math.round(round.gap)} ms, ${Math.round(round.back)} ms`,
        );
        rounds.push(round);
      }
    }
    await this.#checkHistoryAgain();
    return rounds;
  }

  async end(): Promise<void> {
    const stopped = this.#loads.map((load) => load.stop());
    // Closing the clients makes its watches fail.
    if (this.#storeLoad !== null) stopped.push(this.#storeLoad.stop().catch(() => {}));
    for (const client of this.#clients) client.close();
    await Promise.all(stopped);
    await this.#cluster.remove();
  }

  async #round(fault: Fault, number: number): Promise<Round> {
    const [cluster, random] = [this.#cluster, this.#random];
    for (const client of this.#clients) client.close();
    this.#clients = cluster.hosts.map((host) => cluster.client(host));
    const load = new Load(this.#clients, this.#plan.pace, `${number}`);
    this.#loads.push(load);
    await load.progress(FEW, PATIENCE_MS);
    const storeLoad = await this.#startStoreLoad(`${number}`);
    const host = await this.#victim(fault, number <= this.#plan.faults.length);
    let detail = '';
    const note = (text: string): void => void (detail = ` (${text})`);
    try {
      const start = performance.now();
      const heal = await fault.strike({ cluster, host, random, note });
      const writes = random.between(FEW, this.#plan.mostWrites);
      await Promise.all([load.progress(writes, PATIENCE_MS), load.progressOfEach(PATIENCE_MS)]);
      const healed = performance.now();
      await heal();
      await cluster.back(host);
      const back = performance.now() - healed;
      await untilAllReady(cluster);
      await load.progress(FEW, PATIENCE_MS);
      const gap = checkPause(load, start);
      await load.stop();
      await storeLoad.settle();
      await this.#checkHistory(load);
      assertStoreHistory(storeLoad.history);
      const { transactions, watches, leases, holds } = storeLoad.history;
      const changes = watches.reduce((sum, watch) => sum + watch.changes.length, 0);
      const store = { transactions: transactions.length, changes, leases: leases.length, locks: holds.length };
      const unknown = load.lines.filter(({ info }) => info === true).length;
      return { fault: fault.name, host, detail, gap, back, operations: load.lines.length, unknown, store };
    } catch (cause) {
      const log = cluster.outputOf(host).slice(-LOG_CHARACTERS);
      const round = `round ${number} of seed ${this.#plan.seed}, ${host} ${fault.name}${detail}`;
      throw new Error(`${round}: ${(cause as Error).message}\nThe log of ${host} ends with:\n${log}`, { cause });
    }
  }

  /** Compacts the history of the earlier rounds first, so that the members also reclaim space during the faults. */
  async #startStoreLoad(name: string): Promise<StoreLoad> {
    const client = this.#clients[0]!;
    const { revision } = await client.execute({ type: 'leases' });
    await client.execute({ type: 'compact', revision });
    return (this.#storeLoad = new StoreLoad(this.#clients, 3 * this.#plan.pace.beatMs, name, revision));
  }

  /**
   * Picks the target host. Targets the leader the first time, so that a short run covers the hard case, and half of the
   * time after that.
   */
  async #victim({ hosts = (all) => all }: Fault, isFirstTime: boolean): Promise<string> {
    const possible = hosts(this.#plan.hosts);
    const leader = await this.#cluster.leading(this.#plan.hosts[0]!);
    const hitsLeader = possible.includes(leader) && (isFirstTime || this.#random.chance(1, 2));
    return hitsLeader ? leader : this.#random.pick(possible);
  }

  /** Checks that the acknowledged writes of all earlier rounds are still present. */
  async #checkHistoryAgain(): Promise<void> {
    for (const load of this.#loads) await this.#checkHistory(load);
  }

  async #checkHistory(load: Load): Promise<void> {
    await load.readAll(this.#random.pick(this.#clients));
    checkHistory(load);
  }
}
