import { needsAllToSeal } from '../../src/epoch/fault-model.ts';
import type { NodeId } from '@hypersync/interface';
import { requiredAuthorizers } from '../../src/migration/compatibility.ts';
import type { MigrationTarget } from '../../src/migration/coordinator.ts';
import { assertOnlyCurrentEpoch, assertOneHistory, assertSameGenesis, IN_TIME_MS } from './guarantees.ts';
import { featuresFor, isRaise, stateOptions, type StateConditions } from '../../../../../test/world/states.ts';
import { inWorld, type World } from '../../../../../test/world/world.ts';

const NODES: readonly NodeId[] = ['a', 'b', 'c', 'd'];
const LAST_STEP = 'after it dropped the last epoch #1';

/** A migration and the member that crashes in it. `asked` is the follower that received the operator's request. */
export interface CrashScenario {
  readonly from: string;
  readonly to: string;
  readonly victim: 'leader' | 'follower' | 'asked';
}

export const scenarios = (from: string, to: string, ...victims: CrashScenario['victim'][]): CrashScenario[] =>
  victims.map((victim) => ({ from, to, victim }));

export const SCENARIOS: readonly CrashScenario[] = [
  ...scenarios('raft', 'paxos', 'leader', 'follower', 'asked'),
  ...scenarios('paxos', 'raft', 'leader', 'follower', 'asked'),
  ...scenarios('raft', 'pbft', 'leader', 'follower', 'asked'),
  // These are leaderless. An epoch of crdt ends with all members and one state; one of quorum ends with a quorum and
  // differing states.
  ...scenarios('crdt', 'raft', 'follower', 'asked'),
  ...scenarios('quorum', 'raft', 'follower', 'asked'),
];

export interface Crash {
  /** The victim's steps until it crashed, such as `before a flush (epoch 2) #3`. */
  readonly points: readonly string[];
  /** Simulated ms from the operator's first request until all other members were in the next epoch. */
  readonly tookMs: number;
}

/**
 * Runs one migration in which the victim crashes at `point`, or not at all if that is null. Runs with the same seed are
 * identical until then. Throws if a guarantee is violated or the step is never reached.
 */
export async function crashAt(
  scenario: CrashScenario,
  point: string | null,
  conditions: StateConditions,
): Promise<Crash> {
  const cluster = {
    mechanisms: [scenario.from, scenario.to],
    nodes: NODES,
    member: (id: NodeId) => ({ publicKey: id }),
  };
  const options = { ...conditions, ...cluster, ...stateOptions(conditions) };
  return (await inWorld(options, (world) => new Run(world, scenario, point, conditions).go())).value;
}

/** One migration with writes before, during and after it. There are few, so that its steps can be enumerated. */
class Run {
  readonly #points: string[] = [];
  readonly #world: World;
  readonly #way: CrashScenario;
  readonly #target: MigrationTarget;
  readonly #point: string | null;
  readonly #acknowledged: string[] = [];
  #dead: NodeId | null = null;

  constructor(world: World, scenario: CrashScenario, point: string | null, conditions: StateConditions) {
    this.#world = world;
    this.#target = { mechanism: scenario.to, ...featuresFor(conditions) };
    this.#way = scenario;
    this.#point = point;
  }

  async go(): Promise<Crash> {
    const world = this.#world;
    await Promise.all(NODES.map((id) => this.#write(id, 'before')));
    const tookMs = await this.#migrate();
    if (this.#point !== null && this.#points.at(-1) !== this.#point) throw new Error(`no step "${this.#point}"`);
    await world.waitFor(() => NODES.every(this.#hasArrived), IN_TIME_MS, 'not everybody is in the next epoch');
    await Promise.all(NODES.map((id) => this.#write(id, 'last')));
    assertSameGenesis(world, NODES);
    await assertOneHistory(world, NODES, this.#acknowledged);
    await assertOnlyCurrentEpoch(world, NODES);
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
    // These writes may succeed or fail.
    for (const id of NODES) this.#write(id, 'during').catch(() => {});
    const start = world.simulation.ms;
    const isOver = (): boolean => others.every(this.#hasArrived);
    const inTime = world.waitFor(isOver, IN_TIME_MS, 'the epoch does not end');
    await Promise.all([inTime, this.#askUntil(isOver, asked, leader)]);
    const tookMs = world.simulation.ms - start;
    await Promise.all(others.map((id) => this.#write(id, 'after')));
    const isThrough = (): boolean => this.#points.some((one) => one === this.#point || one === LAST_STEP);
    await world.waitFor(isThrough, IN_TIME_MS, 'the last epoch is not dropped');
    world.onBoundary = () => {};
    await this.#revive();
    return tookMs;
  }

  /** Repeats the request until the migration is done, through another member if the first has crashed. */
  async #askUntil(isOver: () => boolean, first: NodeId, second: NodeId): Promise<void> {
    const world = this.#world;
    const needsAll = needsAllToSeal(world.node(first).descriptor) || isRaise(world.node(first), this.#target);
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

  /** Under the Byzantine fault model, further members must be asked as well. */
  async #ask(id: NodeId): Promise<void> {
    const world = this.#world;
    const { descriptor, epoch } = world.node(id);
    const others = NODES.filter((one) => one !== id && one !== this.#dead && !this.#hasArrived(one));
    const asked = [id, ...(requiredAuthorizers(descriptor, epoch.members, epoch.config) > 1 ? others : [])];
    await Promise.allSettled(asked.map((one) => world.node(one).migration.start(this.#target, { allowWeaker: true })));
  }

  /** Names each step by its kind and its ordinal among the steps of that kind. */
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
    // A crashed node acknowledges nothing.
    if (id !== this.#dead) this.#acknowledged.push(key);
  }

  readonly #hasArrived = (id: NodeId): boolean => this.#world.node(id).epoch.number === 2;
}
