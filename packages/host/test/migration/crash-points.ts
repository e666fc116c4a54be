import { needsAllToSeal } from '../../src/epoch/fault-model.ts';
import type { NodeId } from '@hypersync/interface';
import { Ledger } from './command-ledger.ts';
import { demandLastEpochOnly, demandOneHistory, demandSameBeginnings, IN_TIME_MS } from './guarantees.ts';
import type { Conditions } from './simulation.ts';
import { inWorld, type World } from './world.ts';

const NODES: readonly NodeId[] = ['a', 'b', 'c', 'd'];
const LAST_STEP = 'after it dropped the last epoch #1';

/** A migration, and who dies in it. `asked`: the follower whom the operator has asked for it. */
export interface Way {
  readonly from: string;
  readonly to: string;
  readonly victim: 'leader' | 'follower' | 'asked';
}

const ways = (from: string, to: string, ...victims: Way['victim'][]): Way[] =>
  victims.map((victim) => ({ from, to, victim }));

export const WAYS: readonly Way[] = [
  ...ways('raft', 'paxos', 'leader', 'follower', 'asked'),
  ...ways('paxos', 'raft', 'leader', 'follower', 'asked'),
  ...ways('raft', 'pbft', 'leader', 'follower', 'asked'),
  // These end at a frontier and have no leader: the one with all members and one state, the other with a quorum and several.
  ...ways('crdt', 'raft', 'follower', 'asked'),
  ...ways('quorum', 'raft', 'follower', 'asked'),
];

export interface Crash {
  /** The steps of the victim until its death, such as `before a flush (epoch 2) #3`. */
  readonly points: readonly string[];
  /** From the operator's first question until all others were in the next epoch, simulated milliseconds. */
  readonly tookMs: number;
}

/**
 * One migration in which the victim dies at `point`; null: not at all. Until then all runs of a seed are the same. Throws when a promise is
 * broken, or the step does not come.
 */
export async function dieAt(way: Way, point: string | null, conditions: Conditions): Promise<Crash> {
  const cluster = { mechanisms: [way.from, way.to], nodes: NODES, member: (id: NodeId) => ({ publicKey: id }) };
  const options = { ...conditions, ...cluster, machine: () => new Ledger() };
  return (await inWorld(options, (world) => new Run(world, way, point).go())).value;
}

/** With a few writes before, during and after the migration: so few that its steps can be counted. */
class Run {
  readonly #points: string[] = [];
  readonly #world: World;
  readonly #way: Way;
  readonly #point: string | null;
  readonly #acknowledged: string[] = [];
  #dead: NodeId | null = null;

  constructor(world: World, way: Way, point: string | null) {
    this.#world = world;
    this.#way = way;
    this.#point = point;
  }

  async go(): Promise<Crash> {
    const world = this.#world;
    await Promise.all(NODES.map((id) => this.#write(id, 'before')));
    const tookMs = await this.#migrate();
    if (this.#point !== null && this.#points.at(-1) !== this.#point) throw new Error(`no step "${this.#point}"`);
    await world.demand(() => NODES.every(this.#hasArrived), IN_TIME_MS, 'not everybody is in the next epoch');
    await Promise.all(NODES.map((id) => this.#write(id, 'last')));
    demandSameBeginnings(world, NODES);
    await demandOneHistory(world, NODES, this.#acknowledged);
    await demandLastEpochOnly(world, NODES);
    return { points: this.#points, tookMs };
  }

  async #migrate(): Promise<number> {
    const world = this.#world;
    const leader = world.node('a').leader ?? 'a';
    const followers = NODES.filter((id) => id !== leader);
    const asked = followers[0]!;
    const victim = { leader, asked, follower: followers.at(-1)! }[this.#way.victim];
    const others = NODES.filter((id) => id !== victim);
    this.#watch(victim);
    // These may end either way.
    for (const id of NODES) this.#write(id, 'during').catch(() => {});
    const start = world.simulation.ms;
    const isOver = (): boolean => others.every(this.#hasArrived);
    const inTime = world.demand(isOver, IN_TIME_MS, 'the epoch does not end');
    await Promise.all([inTime, this.#askUntil(isOver, asked, leader)]);
    const tookMs = world.simulation.ms - start;
    await Promise.all(others.map((id) => this.#write(id, 'after')));
    const isThrough = (): boolean => this.#points.some((one) => one === this.#point || one === LAST_STEP);
    await world.demand(isThrough, IN_TIME_MS, 'the last epoch is not dropped');
    world.onBoundary = () => {};
    await this.#revive();
    return tookMs;
  }

  /** An operator who asks until it is done, and somebody else when the first one is dead. */
  async #askUntil(isOver: () => boolean, first: NodeId, second: NodeId): Promise<void> {
    const world = this.#world;
    const needsAll = needsAllToSeal(world.node(first).descriptor);
    const isStuck = (): boolean => needsAll && this.#dead !== null;
    for (let whom = first; !isOver();) {
      if (isStuck()) await this.#revive();
      if (whom === this.#dead) whom = second;
      let isAnswered = false;
      if (!this.#hasArrived(whom)) void this.#ask(whom).then(() => (isAnswered = true));
      await world.notifier.until(() => isOver() || isStuck() || isAnswered || whom === this.#dead, 1000);
      await world.notifier.until(isOver, 10);
    }
  }

  async #ask(id: NodeId): Promise<void> {
    await Promise.allSettled([
      this.#world.node(id).migration.start({ mechanism: this.#way.to }, { allowWeaker: true }),
    ]);
  }

  /** A step is named by its kind and how many of the kind came before. */
  #watch(victim: NodeId): void {
    const world = this.#world;
    const counts = new Map<string, number>();
    world.onBoundary = (node, what, about) => {
      if (node !== victim || this.#points.at(-1) === LAST_STEP) return;
      const [verb] = what.split(' ');
      const detail = verb === 'tells' ? `${about}, in epoch ${world.node(victim).epoch.number}` : about;
      const deed = verb === 'tells' || verb === 'sends' ? `before it ${verb}` : what;
      const kind = detail === undefined ? deed : `${deed} (${detail})`;
      counts.set(kind, (counts.get(kind) ?? 0) + 1);
      this.#points.push(`${kind} #${counts.get(kind)}`);
      if (this.#points.at(-1) !== this.#point) return;
      world.onBoundary = () => {};
      this.#dead = victim;
      world.kill(victim);
    };
  }

  async #revive(): Promise<void> {
    if (this.#dead === null) return;
    await this.#world.restart(this.#dead);
    this.#dead = null;
  }

  async #write(id: NodeId, when: string): Promise<void> {
    const key = `${id} ${when}`;
    await this.#world.node(id).propose({ key, value: 'v' }, { timeoutMs: IN_TIME_MS });
    // The dead answer nobody.
    if (id !== this.#dead) this.#acknowledged.push(key);
  }

  readonly #hasArrived = (id: NodeId): boolean => this.#world.node(id).epoch.number === 2;
}
