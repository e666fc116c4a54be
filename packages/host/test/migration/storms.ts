import { Prng } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import type { Epoch } from '../../src/epoch/epoch.ts';
import type { MigrationTarget } from '../../src/migration/coordinator.ts';
import { requiredAuthorizers, assessMigration } from '../../src/migration/compatibility.ts';
import { Ledger } from './command-ledger.ts';
import { Load } from './load.ts';
import { demandLastEpochOnly, demandOneHistory, demandSameBeginnings, IN_TIME_MS } from './guarantees.ts';
import type { Conditions, Simulated } from './simulation.ts';
import { inWorld, type World } from './world.ts';

const ORDERED = ['raft', 'paxos', 'pbft', 'simple-bft', 'tendermint', 'hotstuff', 'proof-of-stake'];
/** The others that hold values by keys. */
const KEYED = ['quorum', 'crdt', 'merkle-tree', 'vector-clock'];
const FAULTS = 8;
/** After the last fault: mechanisms have backed off, and a member may wait ten seconds for an answer that was lost. */
const CALM_MS = 30_000;

export interface Storm {
  /** The mechanism of each epoch. */
  readonly epochs: readonly string[];
  /** From the end of the last fault until all were in one more epoch, simulated milliseconds. */
  readonly calmMs: number;
}

/**
 * Operators, at times two at once, move a cluster from mechanism to mechanism while any number of its members die, are cut off or have a full disk, and come
 * back at any time; one of five is removed and taken in again. The seed chooses all of it, unless it is to be `between` certain
 * mechanisms, one of them ordered. Throws when a promise is broken.
 */
export function storm(conditions: Conditions, between?: readonly string[]): Promise<Simulated<Storm>> {
  const random = new Prng(conditions.seed, 2);
  const nodes = ['a', 'b', 'c', 'd', 'e'].slice(0, random.between(4, 5));
  const mechanisms = random.shuffle(
    between ?? [...random.sample(ORDERED, 2), ...random.sample(KEYED, random.pick([0, 2]))],
  );
  const isOrdered = mechanisms.every((id) => ORDERED.includes(id));
  const weather = random.chance(1, 2) ? { stalls: random.pick([50, 500]) } : {};
  const cluster = { mechanisms, nodes, machine: () => new Ledger(), member: (id: NodeId) => ({ publicKey: id }) };
  return inWorld({ ...conditions, ...weather, ...cluster }, async (world) => {
    const load = new Load(world, nodes, { pauseMs: 100, reads: isOrdered });
    const operator = new Operator(world, nodes, mechanisms, isOrdered && nodes.length > 4);
    const asking = operator.work();
    for (let i = 0; i < FAULTS; i += 2) await Promise.all([strike(world, nodes), strike(world, nodes)]);
    const calm = world.simulation.ms;
    operator.finish();
    const isThere = (id: NodeId): boolean => operator.isDone && world.node(id).epoch.number === operator.latest.number;
    await world.demand(() => nodes.every(isThere), CALM_MS, 'not everybody comes to a last epoch');
    const calmMs = world.simulation.ms - calm;
    await Promise.all([asking, load.end()]);
    const last = nodes.map((id) => world.node(id).propose({ key: id, value: 'v' }, { timeoutMs: CALM_MS }));
    await Promise.all(last);
    demandSameBeginnings(world, nodes);
    await demandOneHistory(world, nodes, [...load.acknowledged, ...nodes]);
    await demandLastEpochOnly(world, nodes);
    const epochs = Array.from({ length: operator.latest.number }, (_, i) => world.judge.mechanismOf(i + 1)!);
    return { epochs, calmMs };
  });
}

/** One fault, from some step of a migration on; over when this returns. */
async function strike(world: World, nodes: readonly NodeId[]): Promise<void> {
  const { simulation } = world;
  const { random } = simulation;
  const fault = random.pick(['death', 'death', 'cut', 'full disk']);
  const mends: (() => unknown)[] = [];
  await atSomeStep(world, (first) => {
    const more = random.sample(nodes, random.pick([0, 0, 1, 2, nodes.length]));
    const hit = [...new Set([first, ...more])].filter(
      (id) => !world.isDead(id) && world.node(id).ended?.code !== 'HS-2021',
    );
    if (fault === 'cut') {
      world.separate(hit);
      mends.push(() => world.heal());
    } else if (fault === 'full disk') mends.push(...hit.map((id) => world.fillDisk(id)));
    else
      for (const id of hit) {
        world.kill(id);
        mends.push(() => world.restart(id));
      }
  });
  const away = (): Promise<void> => simulation.pass(random.nextInt(random.pick([10, 300, 3000])));
  await Promise.all(mends.map((mend) => away().then(mend)));
}

/** Counts neither a mechanism's messages nor its flushes, which would be nearly all. Where no such step comes, it is at some time. */
async function atSomeStep(world: World, act: (node: NodeId) => void): Promise<void> {
  const { random } = world.simulation;
  let steps = random.nextInt(80);
  const before = world.onBoundary;
  world.onBoundary = (node, what, about) => {
    before(node, what, about);
    if (!/^sends|flush$/.test(what) && steps-- === 0) act(node);
  };
  if (await world.notifier.until(() => steps < 0, 2000)) return;
  steps = -1;
  act('a');
}

class Operator {
  readonly #world: World;
  readonly #nodes: readonly NodeId[];
  readonly #mechanisms: readonly string[];
  readonly #everybody: Epoch['members'];
  /** Only under one order: elsewhere what a member alone has heard of goes with it. */
  readonly #removes: boolean;
  /** What is to come after each epoch. */
  readonly #wanted = new Map<number, MigrationTarget>();
  #leastEpoch = Number.POSITIVE_INFINITY;

  constructor(world: World, nodes: readonly NodeId[], mechanisms: readonly string[], removes: boolean) {
    this.#everybody = world.node('a').epoch.members;
    this.#removes = removes;
    this.#world = world;
    this.#nodes = nodes;
    this.#mechanisms = mechanisms;
  }

  get latest(): Epoch {
    return this.#nodes.map((id) => this.#world.node(id).epoch).reduce((a, b) => (b.number > a.number ? b : a));
  }

  get isDone(): boolean {
    const { number, mechanism, members } = this.latest;
    return number >= this.#leastEpoch && ORDERED.includes(mechanism) && members.length === this.#nodes.length;
  }

  /** One more migration, to one order of all operations: there everything can be compared. */
  finish(): void {
    this.#leastEpoch = this.latest.number + 1;
  }

  async work(): Promise<void> {
    const { simulation } = this.#world;
    const { random } = simulation;
    while (!this.isDone) {
      const { number, mechanism } = this.latest;
      const isFirst = !this.#wanted.has(number);
      if (isFirst) this.#wanted.set(number, this.#after(mechanism));
      const hasRival = isFirst && this.#leastEpoch === Number.POSITIVE_INFINITY && random.chance(1, 4);
      await Promise.all([this.#ask(this.#wanted.get(number)!), hasRival && this.#ask(this.#after(mechanism))]);
      await simulation.pass(random.nextInt(random.pick([5, 500])));
    }
  }

  #after(mechanism: string): MigrationTarget {
    const { installed, simulation } = this.#world;
    const descriptorOf = (id: string) => installed.host.plugin(id).descriptor;
    const isLast = this.#leastEpoch < Number.POSITIVE_INFINITY;
    const suits = (id: string): boolean =>
      isLast ? ORDERED.includes(id) : assessMigration(descriptorOf(mechanism), descriptorOf(id)).kind !== 'refused';
    const { random } = simulation;
    const out = this.#removes && !isLast && random.chance(1, 2) ? random.pick(this.#nodes) : null;
    const members = this.#everybody.filter(({ id }) => id !== out);
    return { mechanism: random.pick(this.#mechanisms.filter(suits)), members };
  }

  async #ask(target: MigrationTarget): Promise<void> {
    const world = this.#world;
    const { number, members, config } = this.latest;
    const living = this.#nodes.filter((id) => !world.isDead(id)).map((id) => world.node(id));
    const there = world.simulation.random.shuffle(living.filter(({ epoch }) => epoch.number === number));
    const asked = there.slice(0, there[0] ? requiredAuthorizers(there[0].descriptor, members, config) : 0);
    const options = { allowWeaker: true, timeoutMs: IN_TIME_MS };
    const plans = await Promise.all(asked.map(({ migration }) => migration.start(target, options).catch(() => null)));
    const since = Array.from({ length: this.latest.number - number }, (_, i) =>
      world.judge.mechanismOf(number + 1 + i),
    );
    if (plans.some((plan) => plan !== null) && since.length > 0 && !since.includes(target.mechanism))
      world.simulation.fail(new Error(`done, and no epoch after ${number} is of ${target.mechanism}`));
  }
}
