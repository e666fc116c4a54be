/** @file Simulated hosts on a virtual clock and a lossy network, and the invariants of an upgrade. */
import { setImmediate as drainPromises } from 'node:timers/promises';
import { Prng } from '@hypersync/consensus-kit';
import type { UpgradeOutcome } from '../../../packages/runtime/host/src/upgrade/api.ts';
import { stopped, stoppedInPlace, type Report, type Upgrade } from '../../../packages/runtime/host/src/upgrade/part.ts';
import type { ClusterView } from '../../../packages/runtime/host/src/upgrade/turn.ts';
import { ignoreFullDisk, NEW, OLD, SimulatedHost, TICK_MS, type World } from './simulated-host.ts';

/** For this long, the others take a member that has died for up. */
const DETECTION_MS = 300;
/** A decision to restart can rest on a view that is this old. */
const STALE_VIEW_MS = DETECTION_MS + 5 * TICK_MS;
const DEADLINE_MS = 120_000;

export interface ClusterOptions {
  readonly seed?: number;
  /** One weight for each member. A quorum has more than half of their sum. */
  readonly weights?: readonly number[];
  readonly lossPercent?: number;
  /** Whether it takes more than a third of the members to start or stop an upgrade. */
  readonly isByzantine?: boolean;
}

export class SimulatedCluster implements World {
  readonly hosts: readonly SimulatedHost[];
  readonly random: Prng;
  now = 0;
  readonly #options: Required<ClusterOptions>;
  readonly #members: readonly string[];
  readonly #timers = new Map<number, (() => void)[]>();
  readonly #trace: string[] = [];
  #violation: string | null = null;
  #leader: SimulatedHost | undefined;
  #allowsDowntime = false;

  private constructor({ seed = 1, weights = [1, 1, 1], lossPercent = 10, isByzantine = false }: ClusterOptions) {
    this.#options = { seed, weights, lossPercent, isByzantine };
    this.random = new Prng(seed);
    this.#members = weights.map((_, index) => `n${index + 1}`);
    this.hosts = this.#members.map((id) => new SimulatedHost(id, this));
  }

  /** Returns a cluster whose members are all up with the old release. */
  static async boot(options: ClusterOptions = {}): Promise<SimulatedCluster> {
    const cluster = new SimulatedCluster(options);
    for (const host of cluster.hosts) host.powerOn();
    await cluster.runUntil(() => cluster.hosts.every(({ isUp }) => isUp));
    return cluster;
  }

  get restarts(): readonly number[] {
    return this.hosts.map(({ restarts }) => restarts);
  }

  get releases(): readonly (number | null)[] {
    return this.hosts.map(({ release }) => release);
  }

  host(position: number): SimulatedHost {
    const host = this.hosts[position];
    if (host === undefined) throw new Error(`There is no host at position ${position}.`);
    return host;
  }

  /** Starts an upgrade in the order of the hosts. */
  start(settings: Partial<Upgrade> = {}, through = this.host(0)): void {
    const upgrade: Upgrade = {
      id: `started by ${through.id}`,
      number: 1,
      release: NEW,
      name: null,
      selector: { release: null, channel: null, isAsked: false },
      by: 'admin',
      startedAt: this.now,
      notAfter: null,
      order: this.#members,
      outdated: this.hosts.filter(({ release }) => release !== NEW).map(({ id }) => id),
      cluster: 'cluster',
      allowDowntime: false,
      soakSeconds: 1,
      timeoutSeconds: 12,
      ...settings,
    };
    this.#allowsDowntime = upgrade.allowDowntime;
    void through.member?.update(() => ({ upgrade, step: 'preparing', stop: null, end: null }));
  }

  abort(through: SimulatedHost, { keep = false } = {}): void {
    this.log(through, keep ? 'abort with keep' : 'abort');
    const reason = 'The upgrade was aborted by admin.';
    void through.member?.update((part) => {
      if (part?.end !== null) return part;
      return keep ? stoppedInPlace(part, reason, this.now) : stopped(part, reason);
    });
  }

  async runUntil(isReached: () => boolean): Promise<void> {
    const deadline = this.now + DEADLINE_MS;
    while (!isReached()) {
      if (this.now > deadline) throw this.#failure('The cluster did not reach the expected state.');
      await this.#tick();
      if (this.#violation !== null) throw this.#failure(this.#violation);
    }
  }

  runFor(ms: number): Promise<void> {
    const end = this.now + ms;
    return this.runUntil(() => this.now >= end);
  }

  /** Runs until the hosts agree on an outcome and their jobs have ended, and checks it against what they run. */
  async settle(hosts = this.hosts): Promise<UpgradeOutcome> {
    const outcomeAt = (host: SimulatedHost | undefined): UpgradeOutcome | undefined => host?.member?.part?.end?.outcome;
    const isSettled = (host: SimulatedHost): boolean => {
      // A host that cannot leave a crashing release never stays up.
      const isStranded = host.disk.journal?.state === 'kept' && host.disk.active === NEW;
      const hasEnded = host.disk.journal?.isEnded !== false && outcomeAt(host) === outcomeAt(hosts[0]);
      return hasEnded && (host.isUp || isStranded) && !host.isInPlannedRestart;
    };
    await this.runUntil(() => outcomeAt(hosts[0]) !== undefined && hosts.every(isSettled));
    const outcome = outcomeAt(hosts[0]) ?? 'stopped';
    const expected = outcome === 'done' ? NEW : OLD;
    for (const { id, release, disk, hasSameContents } of outcome === 'stopped' ? [] : hosts) {
      if ((release === expected || hasSameContents) && disk.active === expected) continue;
      throw this.#failure(`The outcome is ${outcome}, but "${id}" runs ${release} and would start ${disk.active}.`);
    }
    return outcome;
  }

  after(minMs: number, maxMs: number, action: () => void): void {
    const at = this.now + TICK_MS * this.random.between(minMs / TICK_MS, maxMs / TICK_MS);
    const actions = this.#timers.get(at) ?? [];
    actions.push(action);
    this.#timers.set(at, actions);
  }

  view(self: SimulatedHost): ClusterView {
    const up = this.#upWithin(DETECTION_MS).filter((id) => id !== self.id || self.isUp);
    return {
      fingerprint: 'cluster',
      members: this.#members,
      up,
      connected: this.hosts.filter((host) => host !== self && host.member !== null).map(({ id }) => id),
      leader: this.#leader?.id ?? null,
      isReady: self.isUp && this.#isQuorum(up),
      fault: null,
      isMigrating: false,
      isQuorum: this.#isQuorum,
      ...(this.#options.isByzantine && {
        canAuthorize: (ids: readonly string[]) => 3 * ids.length > this.hosts.length,
      }),
    };
  }

  broadcast(from: SimulatedHost, report: Report): void {
    for (const host of this.hosts) {
      const { member } = host;
      if (host === from || member === null || this.random.chance(this.#options.lossPercent, 100)) continue;
      this.after(0, 3 * TICK_MS, () => {
        if (host.member === member) void member.receive(from.id, report).catch(ignoreFullDisk);
      });
    }
  }

  handOver(): boolean {
    const successor = this.hosts.find((host) => host !== this.#leader && host.isUp);
    if (successor !== undefined) this.after(TICK_MS, 2 * TICK_MS, () => (this.#leader = successor));
    return this.hosts.length > 1;
  }

  checkRestart(host: SimulatedHost): void {
    const unprepared = this.hosts.find(({ hasPrepared }) => !hasPrepared);
    if (unprepared !== undefined) this.#violation ??= `"${host.id}" restarts before "${unprepared.id}" has prepared.`;
    // A node that cannot commit is not healthy, and its restart costs nothing.
    if (!host.isUp || !this.#isQuorum(this.#upWithin(0))) return;
    const restarting = this.hosts.find((other) => other !== host && other.isInPlannedRestart);
    if (restarting !== undefined) this.#violation ??= `"${host.id}" restarts at the same time as "${restarting.id}".`;
    const others = this.#upWithin(STALE_VIEW_MS).filter((id) => id !== host.id);
    const isAccepted = this.#allowsDowntime && others.length === this.hosts.length - 1;
    if (!isAccepted && !this.#isQuorum(others)) this.#violation ??= `"${host.id}" restarts, and the quorum is lost.`;
  }

  log({ id }: SimulatedHost, message: string): void {
    this.#trace.push(`${this.now} ${id} ${message}`);
  }

  /** Returns the members that are up, or have died within the given time. */
  #upWithin(ms: number): readonly string[] {
    return this.hosts.filter(({ isUp, diedAt }) => isUp || this.now - diedAt < ms).map(({ id }) => id);
  }

  readonly #isQuorum = (ids: readonly string[]): boolean => {
    const margin = (sum: number, weight: number, index: number): number =>
      ids.includes(this.host(index).id) ? sum + weight : sum - weight;
    return this.#options.weights.reduce(margin, 0) > 0;
  };

  async #tick(): Promise<void> {
    if (this.#leader?.isUp !== true) this.#leader = this.hosts.findLast(({ isUp }) => isUp);
    for (const host of this.hosts) host.tick();
    do {
      const actions = this.#timers.get(this.now) ?? [];
      this.#timers.delete(this.now);
      for (const action of actions) action();
      await drainPromises();
    } while (this.#timers.has(this.now));
    this.now += TICK_MS;
  }

  #failure(message: string): Error {
    return new Error([`${message} ${JSON.stringify(this.#options)}`, ...this.#trace.slice(0, 150)].join('\n'));
  }
}
