import { sha512Hex } from '@hypersync/base';
import { Prng } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { encodeBeginning } from '../../src/node/epoch.ts';
import { Ledger } from './command-ledger.ts';
import { Judge } from './judge.ts';
import { mechanismsAt, World } from './world.ts';

const NODES: readonly NodeId[] = ['a', 'b', 'c', 'd'];
const PATIENCE_MS = 60_000;

export interface Rounds {
  readonly migrations: number;
  /** Members that died meanwhile and came back. */
  readonly deaths: number;
  /** Commands that were acknowledged, reads that were answered, messages of earlier epochs that were said again. */
  readonly acknowledged: number;
  readonly reads: number;
  readonly outdated: number;
  /** The longest time without an acknowledged command in each migration, milliseconds, ascending. */
  readonly gaps: readonly number[];
}

/**
 * A cluster that goes from one mechanism to another and back, under load, while members die and messages of earlier epochs come again.
 * Throws when a promise of a migration is broken (M1 to M7, M12 and M14 of README.md).
 */
export async function goRounds(between: readonly [string, string], migrations: number, seed: number): Promise<Rounds> {
  const random = new Prng(seed);
  const made = await mechanismsAt(between);
  const world = new World({ ...made, mechanism: between[0], nodes: NODES, machine: () => new Ledger() });
  const judge = new Judge();
  world.onEvent = (event) => judge.saw(event);
  await world.start();
  const load = new Load(world);
  await world.news.until(() => load.acknowledged.length > 0, PATIENCE_MS);
  const gaps: number[] = [];
  let [deaths, outdated] = [0, 0];
  for (let i = 1; i <= migrations; i++) {
    const victim = random.chance(1, 2) ? random.pick(NODES) : null;
    if (victim !== null) killAtSomeBoundary(world, victim, random.nextInt(40));
    const start = performance.now();
    await moved(world, i + 1, between[i % 2]!, victim);
    const there = load.acknowledged.length;
    await demand(world, () => load.acknowledged.length > there + 2, `nothing is acknowledged in epoch ${i + 1}`);
    gaps.push(load.gapSince(start));
    world.onBoundary = () => {};
    if (victim !== null) {
      deaths++;
      judge.startsAgain(victim);
      await world.restart(victim);
    }
    await demand(world, () => NODES.every((id) => epochOf(world, id) === i + 1), `not everybody is in epoch ${i + 1}`);
    for (const letter of world.letters.splice(0)) {
      if (letter.channel > i) continue;
      world.sayAgain(letter, i + 1);
      outdated++;
    }
    judge.sameBeginnings(NODES.map((id) => sha512Hex(encodeBeginning(world.nodes.get(id)!.member.beginning))));
  }
  await load.end();
  const ledgers = (): string[] => NODES.map((id) => (world.machines.get(id) as Ledger).commands.join());
  await demand(world, () => new Set(ledgers()).size === 1, 'members hold different commands');
  judge.history((world.machines.get('a') as Ledger).commands, load.acknowledged);
  await world.stop();
  const { acknowledged, reads } = load;
  const sorted = gaps.sort((a, b) => a - b);
  return { migrations, deaths, acknowledged: acknowledged.length, reads, outdated, gaps: sorted };
}

const epochOf = (world: World, id: NodeId): number => world.nodes.get(id)!.epoch.number;

async function demand(world: World, condition: () => boolean, broken: string): Promise<void> {
  if (!(await world.news.until(condition, PATIENCE_MS))) throw new Error(broken);
}

function killAtSomeBoundary(world: World, victim: NodeId, boundaries: number): void {
  let left = boundaries;
  world.onBoundary = (node) => {
    if (node === victim && left-- === 0) world.kill(victim);
  };
}

/** An operator who asks until it is done: whoever was asked may have died. */
async function moved(world: World, epoch: number, mechanism: string, victim: NodeId | null): Promise<void> {
  const others = NODES.filter((id) => id !== victim);
  const arrived = (): boolean => others.every((id) => epochOf(world, id) >= epoch);
  for (const end = performance.now() + PATIENCE_MS; !arrived() && performance.now() < end;) {
    const asked = others.filter((id) => epochOf(world, id) < epoch).slice(0, 2);
    // Who died before it answered is waited for, for five seconds of these.
    const options = { allowWeaker: true, timeoutMs: 15_000 };
    const start = (id: NodeId) => world.nodes.get(id)!.migration.start({ mechanism }, options);
    await Promise.allSettled(asked.map(start));
    await world.news.until(arrived, 500);
  }
  if (!arrived()) throw new Error(`epoch ${epoch} of ${mechanism} did not begin`);
}

/** A client at every node, and one that reads: what it is shown may never go back (M4, M14). */
class Load {
  readonly acknowledged: string[] = [];
  reads = 0;
  readonly #world: World;
  readonly #times: number[] = [];
  readonly #work: Promise<void>;
  #over = false;

  constructor(world: World) {
    this.#world = world;
    this.#work = Promise.all([...NODES.map((id) => this.#write(id)), this.#read()]).then(() => undefined);
  }

  async end(): Promise<void> {
    this.#over = true;
    await this.#work;
  }

  gapSince(start: number): number {
    const times = [start, ...this.#times.filter((time) => time > start)];
    return Math.max(...times.slice(1).map((time, i) => time - times[i]!));
  }

  async #write(id: NodeId): Promise<void> {
    for (let n = 0; !this.#over; n++) {
      const command = `${id}${n}`;
      const done = this.#world.nodes.get(id)!.propose(command, { timeoutMs: 2_000 });
      if (
        await done.then(
          () => true,
          () => false,
        )
      ) {
        this.acknowledged.push(command);
        this.#times.push(performance.now());
      }
      await this.#world.news.next(2);
    }
  }

  async #read(): Promise<void> {
    for (let seen = 0, turn = 0; !this.#over; turn++) {
      const before = Math.max(seen, this.acknowledged.length);
      const answer = this.#world.nodes.get(NODES[turn % 4]!)!.read('', { level: 'linearizable', timeoutMs: 2_000 });
      const found = await answer.then(
        ({ values }) => Number(new TextDecoder().decode(values[0])),
        () => null,
      );
      if (found !== null && found < before)
        throw new Error(`a read shows ${found} commands after ${before} were there`);
      if (found !== null) [seen, this.reads] = [found, this.reads + 1];
      await this.#world.news.next(5);
    }
  }
}
