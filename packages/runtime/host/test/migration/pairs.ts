import { assessMigration } from '../../src/migration/compatibility.ts';
import type { Node } from '../../src/node/node.ts';
import { MECHANISMS } from '../../../../../test/world/mechanisms.ts';
import { IN_TIME_MS } from './guarantees.ts';
import type { Conditions } from '../../../../../test/world/simulation.ts';
import { inWorld, type World } from '../../../../../test/world/world.ts';

const NODES = ['a', 'b', 'c', 'd'];
const TIMEOUT = { timeoutMs: IN_TIME_MS };
const text = (value: Uint8Array | undefined): string => new TextDecoder().decode(value);

/** A value that every mechanism accepts: approximate agreement takes only points, and gossip has no keys. */
const POINT = '[0.5,0.25]';

export interface PairResult {
  readonly from: string;
  readonly to: string;
  /**
   * `refused` if the migration was correctly refused, null if it kept the data and accepted new writes, otherwise the
   * failure.
   */
  readonly problem: string | null;
}

/** Migrates between every ordered pair of mechanisms, each in a new cluster. */
export async function* allPairs(conditions: Conditions): AsyncGenerator<PairResult> {
  for (const from of MECHANISMS)
    for (const to of MECHANISMS.filter((id) => id !== from)) yield await tryPair(from, to, conditions);
}

export async function tryPair(from: string, to: string, conditions: Conditions): Promise<PairResult> {
  const run = inWorld({ ...conditions, mechanisms: [from, to], nodes: NODES }, (world) => move(world, from, to));
  const problem = await run.then(
    ({ value }) => value,
    (thrown: Error) => thrown.message,
  );
  return { from, to, problem };
}

async function move(world: World, from: string, to: string): Promise<string | null> {
  const descriptorOf = (id: string) => world.installed.host.plugin(id).descriptor;
  const isApproximate = (id: string): boolean => descriptorOf(id).guarantee === 'approximate';
  const sample = (id: string) => (id === 'gossip' || isApproximate(id) ? POINT : { key: 'value', value: POINT });
  const everybody = NODES.map((id) => world.node(id));
  const writers = isApproximate(from) ? everybody : everybody.slice(0, 1);
  await Promise.all(writers.map((one) => one.propose(sample(from), TIMEOUT)));
  if (assessMigration(descriptorOf(from), descriptorOf(to)).kind === 'refused') return refusalOf(world, to);
  const there = (): boolean => everybody.every(({ epoch }) => epoch.number === 2);
  await Promise.all([
    world.migrate({ mechanism: to }, { allowWeaker: true, ...TIMEOUT }),
    world.waitFor(there, IN_TIME_MS, 'not everybody is in the next epoch'),
  ]);
  const exactly = ![from, to].some(isApproximate);
  const mayLackIt = isApproximate(from) && isApproximate(to);
  if (descriptorOf(to).reads.length > 0 && !mayLackIt) for (const one of everybody) await assertPoint(one, exactly);
  await Promise.all(everybody.map((one) => one.propose(sample(to), TIMEOUT)));
  return null;
}

/** Checks that the migration is refused and changes nothing. */
async function refusalOf(world: World, to: string): Promise<string> {
  const first = world.node('a');
  const start = first.migration.start({ mechanism: to }, { allowWeaker: true, ...TIMEOUT });
  const code = await start.then(
    () => 'it was done',
    (error: { readonly code?: string }) => error.code,
  );
  return code === 'HS-2053' && first.epoch.number === 1 ? 'refused' : `it must be refused: ${String(code)}`;
}

/**
 * Waits until the node reads the point. A manifold has its own coordinates, and approximate agreement has no value
 * before its first round.
 */
async function assertPoint(node: Node, exactly: boolean): Promise<void> {
  let found: readonly string[] = [];
  for (const end = performance.now() + TIMEOUT.timeoutMs; performance.now() < end;) {
    found = (await node.read('value', TIMEOUT)).values.map(text);
    if (found.some((value) => !exactly || value === POINT)) return;
    await node.until(() => false, 20);
  }
  throw new Error(`${node.id} reads ${JSON.stringify(found)}`);
}
