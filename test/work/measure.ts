/** @file Counts what a simulated cluster does for a write, for a read and in an idle second. */
import { FEATURE_VERSION } from '../../packages/runtime/host/src/epoch/epoch.ts';
import type { Node } from '../../packages/runtime/host/src/node/node.ts';
import type { Work } from '../world/simulation.ts';
import { inWorld, type World } from '../world/world.ts';

export const ACTIVITIES = ['write', 'read', 'idle'] as const;
export type Activity = (typeof ACTIVITIES)[number];

const VALUE = 'v'.repeat(256);
const REQUESTS = 10;
/** One approximate agreement takes up to 60,000 messages, so periodic work needs no averaging out there. */
const AGREEMENTS = 2;
/** Comparisons of the state are frequent after a start, and have their usual interval after this time. */
const SETTLE_MS = 35_000;
const IDLE_MS = 20_000;
const PATIENCE = { timeoutMs: 60_000 };

/** Returns the work of the whole cluster for each activity. The seed is fixed, so only the code decides it. */
export async function measureWork(mechanism: string, size: number): Promise<Record<Activity, Work>> {
  const nodes = Array.from({ length: size }, (_, i) => `n${String(i + 1).padStart(2, '0')}`);
  const asInstalled = { realDurations: true, featureVersion: FEATURE_VERSION, reporting: true, identity: {} } as const;
  const options = {
    ...asInstalled,
    seed: 1,
    mechanisms: [mechanism],
    nodes,
    member: (id: string) => ({ publicKey: id }),
  };
  const { value } = await inWorld(options, async (world) => {
    const all = nodes.map((id) => world.node(id));
    await world.simulation.pass(SETTLE_MS);
    const idle = await workOf(world, IDLE_MS / 1000, () => world.simulation.pass(1000));
    const follower = all.findLast(({ id, leader }) => id !== leader)!;
    await write(follower, all);
    const writes = follower.descriptor.guarantee === 'approximate' ? AGREEMENTS : REQUESTS;
    return {
      idle,
      write: await workOf(world, writes, () => write(follower, all)),
      read: await workOf(world, REQUESTS, () => follower.read('key', PATIENCE)),
    };
  });
  return value;
}

/** An approximate agreement needs a reading from every member. */
function write(node: Node, all: readonly Node[]): Promise<unknown> {
  const { guarantee, operations } = node.descriptor;
  if (guarantee === 'approximate') return Promise.all(all.map((one, i) => one.propose([0.1, i / 100], PATIENCE)));
  return node.propose(operations.includes('publish') ? VALUE : { key: 'key', value: VALUE }, PATIENCE);
}

/** Returns the average work of an action that is done several times in a row. */
async function workOf({ simulation }: World, times: number, act: () => Promise<unknown>): Promise<Work> {
  const before = { ...simulation.work };
  for (let i = 0; i < times; i++) await act();
  const average = (what: keyof Work): number => (simulation.work[what] - before[what]) / times;
  return {
    messages: average('messages'),
    bytes: average('bytes'),
    syncs: average('syncs'),
    pluginCalls: average('pluginCalls'),
    timers: average('timers'),
  };
}
