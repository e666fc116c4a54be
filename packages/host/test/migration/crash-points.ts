import { sha512Hex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { encodeBeginning } from '../../src/node/epoch.ts';
import { endsWithAll } from '../../src/node/moves.ts';
import type { Node } from '../../src/node/node.ts';
import { Ledger } from './command-ledger.ts';
import { Judge } from './judge.ts';
import { World, type WorldOptions } from './world.ts';

const NODES: readonly NodeId[] = ['a', 'b', 'c', 'd'];
const PATIENCE_MS = 60_000;
const LAST_STEP = 'after it dropped the last epoch #1';

type Made = Pick<WorldOptions, 'host' | 'plugins'>;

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

/** Every step of the victim in a run in which it does not die, such as `before a flush (epoch 2) #3`. */
export async function countPoints(made: Made, way: Way): Promise<readonly string[]> {
  const run = new Run(made, way, null);
  await run.go();
  return run.points;
}

/** Throws when a promise is broken. False: this run had no such step. */
export async function dieAt(made: Made, way: Way, point: string): Promise<boolean> {
  const run = new Run(made, way, point);
  await run.go();
  return run.points.includes(point);
}

/** One migration with a few writes before, during and after it: so few that its steps can be counted. */
class Run {
  readonly points: string[] = [];
  readonly #world: World;
  readonly #way: Way;
  readonly #point: string | null;
  readonly #judge = new Judge();
  readonly #acknowledged: string[] = [];
  #dead: NodeId | null = null;

  constructor(made: Made, way: Way, point: string | null) {
    const member = (id: NodeId) => ({ publicKey: id });
    this.#world = new World({ ...made, mechanism: way.from, nodes: NODES, machine: () => new Ledger(), member });
    this.#world.onEvent = (event) => this.#judge.saw(event);
    this.#way = way;
    this.#point = point;
  }

  async go(): Promise<void> {
    await this.#world.start();
    try {
      await Promise.all(NODES.map((id) => this.#write(id, 'before')));
      await this.#migrate();
      await this.#demand(() => NODES.every((id) => this.#hasArrived(id)), 'not everybody is in the next epoch');
      await Promise.all(NODES.map((id) => this.#write(id, 'last')));
      const commands = (id: NodeId): string[] => (this.#world.machines.get(id) as Ledger).commands;
      await this.#demand(() => new Set(NODES.map((id) => commands(id).join())).size === 1, 'they do not agree');
      this.#judge.sameBeginnings(NODES.map((id) => sha512Hex(encodeBeginning(this.#node(id).member.beginning))));
      this.#judge.history(commands('a'), this.#acknowledged);
    } finally {
      await this.#world.stop();
    }
  }

  async #migrate(): Promise<void> {
    const leader = this.#node('a').leader ?? 'a';
    const followers = NODES.filter((id) => id !== leader);
    const asked = followers[0]!;
    const victim = { leader, asked, follower: followers.at(-1)! }[this.#way.victim];
    const others = NODES.filter((id) => id !== victim);
    const { member: last } = this.#node(victim);
    this.#watch(victim);
    // These may end either way.
    for (const id of NODES) this.#write(id, 'during').catch(() => {});
    const isOver = (): boolean => others.every((id) => this.#hasArrived(id));
    const isStuck = (): boolean => endsWithAll(last.descriptor) && this.#dead !== null;
    // An operator who asks until it is done, and somebody else when there is no answer.
    for (let whom = asked, end = performance.now() + PATIENCE_MS; !isOver();) {
      if (performance.now() > end) throw new Error(`the epoch does not end: ${await this.#story()}`);
      if (isStuck()) await this.#revive();
      if (whom === this.#dead) whom = leader;
      let isAnswered = false;
      if (!this.#hasArrived(whom)) void this.#ask(whom).then(() => (isAnswered = true));
      await this.#world.news.until(() => isOver() || isStuck() || isAnswered || whom === this.#dead, 1000);
      await this.#world.news.next(10);
    }
    await Promise.all(others.map((id) => this.#write(id, 'after')));
    // Who missed the end of its epoch, and was given the next, has nothing to drop.
    const isThrough = (): boolean =>
      last.isRetired || this.points.some((one) => one === this.#point || one === LAST_STEP);
    await this.#demand(isThrough, 'the last epoch is never dropped');
    this.#world.onBoundary = () => {};
    await this.#revive();
  }

  async #ask(id: NodeId): Promise<void> {
    await Promise.allSettled([this.#node(id).migration.start({ mechanism: this.#way.to }, { allowWeaker: true })]);
  }

  /** A step is named by its kind and how many of the kind came before: their order differs from run to run. */
  #watch(victim: NodeId): void {
    const counts = new Map<string, number>();
    this.#world.onBoundary = (node, what, about) => {
      // Signatures of the founding may still be on their way.
      if (node !== victim || (about === 'vouch' && !this.#hasArrived(victim))) return;
      const tells = what.startsWith('tells');
      const detail = tells ? `${about}, in epoch ${this.#node(victim).epoch.number}` : about;
      const kind = `${tells ? 'before it tells' : what}${detail === undefined ? '' : ` (${detail})`}`;
      counts.set(kind, (counts.get(kind) ?? 0) + 1);
      this.points.push(`${kind} #${counts.get(kind)}`);
      queueMicrotask(() => this.#world.news.tell());
      if (this.points.at(-1) !== this.#point) return;
      this.#world.onBoundary = () => {};
      this.#dead = victim;
      this.#world.kill(victim);
    };
  }

  async #revive(): Promise<void> {
    if (this.#dead === null) return;
    await this.#node(this.#dead).stop({ drainMs: 0 });
    this.#judge.startsAgain(this.#dead);
    await this.#world.restart(this.#dead);
    this.#dead = null;
  }

  async #write(id: NodeId, when: string): Promise<void> {
    const key = `${id} ${when}`;
    await this.#node(id).propose({ key, value: 'v' }, { timeoutMs: PATIENCE_MS });
    // The dead answer nobody.
    if (id !== this.#dead) this.#acknowledged.push(key);
  }

  #node(id: NodeId): Node {
    return this.#world.nodes.get(id)!;
  }

  #hasArrived(id: NodeId): boolean {
    return this.#node(id).epoch.number === 2;
  }

  async #demand(condition: () => boolean, broken: string): Promise<void> {
    if (!(await this.#world.news.until(condition, PATIENCE_MS))) throw new Error(`${broken}: ${await this.#story()}`);
  }

  async #story(): Promise<string> {
    const lines = NODES.map(async (id) => {
      const node = this.#node(id);
      const status = await node.status().catch((error: Error) => error.message);
      return `\n${id}: epoch ${node.epoch.number}, ${node.migration.phase}, ${JSON.stringify(status)}`;
    });
    return (await Promise.all(lines)).join('');
  }
}
