import { Prng } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import type { Epoch } from '../../src/epoch/epoch.ts';
import type { MigrationTarget } from '../../src/migration/coordinator.ts';
import { requiredAuthorizers, assessMigration } from '../../src/migration/compatibility.ts';
import { Load } from '../../../../../test/world/load.ts';
import { assertOnlyCurrentEpoch, assertOneHistory, assertSameGenesis, IN_TIME_MS } from './guarantees.ts';
import { ORDERED } from '../../../../../test/world/mechanisms.ts';
import type { Simulated } from '../../../../../test/world/simulation.ts';
import { featuresFor, stateOptions, type StateConditions } from '../../../../../test/world/states.ts';
import { inWorld, type World } from '../../../../../test/world/world.ts';

/** The mechanisms without total order that store values by key. */
const KEYED = ['quorum', 'crdt', 'merkle-tree', 'vector-clock'];
const FAULTS = 8;
/**
 * Time allowed after the last fault. Mechanisms have backed off by then, and a member may wait 10 s for a lost answer.
 */
const CALM_MS = 30_000;

export interface Storm {
  /** The mechanism of each epoch. */
  readonly epochs: readonly string[];
  /** Simulated ms from the end of the last fault until all members were in one more epoch. */
  readonly calmMs: number;
}

/**
 * Runs migrations, sometimes by two operators at once, while any number of members crash, are partitioned or run out of
 * disk space, and recover at random times. In a cluster of five, one member is also removed and added again. The seed
 * chooses everything, except the mechanisms if `between` is given; one of those must provide total order. Throws if a
 * guarantee is violated.
 */
export function storm(conditions: StateConditions, between?: readonly string[]): Promise<Simulated<Storm>> {
  const random = new Prng(conditions.seed, 2);
  const nodes = ['a', 'b', 'c', 'd', 'e'].slice(0, random.between(4, 5));
  const mechanisms = random.shuffle(
    between ?? [...random.sample(ORDERED, 2), ...random.sample(KEYED, random.pick([0, 2]))],
  );
  const isOrdered = mechanisms.every((id) => ORDERED.includes(id));
  const weather = random.chance(1, 2) ? { stalls: random.pick([50, 500]) } : {};
  const cluster = { mechanisms, nodes, ...stateOptions(conditions), member: (id: NodeId) => ({ publicKey: id }) };
  return inWorld({ ...conditions, ...weather, ...cluster }, async (world) => {
    const load = new Load(world, nodes, { pauseMs: 100, reads: isOrdered });
    const operator = new Operator(world, nodes, mechanisms, isOrdered && nodes.length > 4, conditions);
    const asking = operator.work();
    for (let i = 0; i < FAULTS; i += 2) await Promise.all([strike(world, nodes), strike(world, nodes)]);
    const calm = world.simulation.ms;
    operator.finish();
    const isThere = (id: NodeId): boolean => operator.isDone && world.node(id).epoch.number === operator.latest.number;
    await world.waitFor(() => nodes.every(isThere), CALM_MS, 'not everybody comes to a last epoch');
    const calmMs = world.simulation.ms - calm;
    await Promise.all([asking, load.end()]);
    const last = nodes.map((id) => world.node(id).propose({ key: id, value: 'v' }, { timeoutMs: CALM_MS }));
    await Promise.all(last);
    assertSameGenesis(world, nodes);
    await assertOneHistory(world, nodes, [...load.acknowledged, ...nodes]);
    await assertOnlyCurrentEpoch(world, nodes);
    const epochs = Array.from({ length: operator.latest.number }, (_, i) => world.oracle.mechanismOf(i + 1)!);
    return { epochs, calmMs };
  });
}

/** Injects one fault at a random step of a migration, and returns when it has been repaired. */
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

/**
 * Acts at a random step. Mechanism messages and flushes do not count, because they would be nearly all steps. If the
 * step never comes, it acts after a timeout.
 */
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
  readonly #conditions: StateConditions;
  readonly #everybody: Epoch['members'];
  /** Members are removed only under total order. Otherwise writes known only to them would be lost. */
  readonly #removes: boolean;
  /** The migration target that follows each epoch. */
  readonly #wanted = new Map<number, MigrationTarget>();
  #leastEpoch = Number.POSITIVE_INFINITY;

  constructor(
    world: World,
    nodes: readonly NodeId[],
    mechanisms: readonly string[],
    removes: boolean,
    conditions: StateConditions,
  ) {
    this.#conditions = conditions;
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

  /** Requests a final migration to total order, under which all members' states can be compared. */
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
    return { mechanism: random.pick(this.#mechanisms.filter(suits)), members, ...featuresFor(this.#conditions) };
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
      world.oracle.mechanismOf(number + 1 + i),
    );
    if (plans.some((plan) => plan !== null) && since.length > 0 && !since.includes(target.mechanism))
      world.simulation.fail(new Error(`done, and no epoch after ${number} is of ${target.mechanism}`));
  }
}
