import { FEATURE_VERSION } from '../../src/epoch/epoch.ts';
import { inWorld, type World, type WorldOptions } from '../../../../../test/world/world.ts';

/** The options of nodes that behave like networked ones. */
export const NETWORKED = {
  featureVersion: FEATURE_VERSION,
  reporting: true,
  identity: {},
  member: (id: string) => ({ publicKey: id }),
} as const;

/** Runs a scenario. Each letter of `ids` is the name of a founder. */
export async function inCluster(
  mechanism: string,
  ids: string,
  options: Partial<WorldOptions>,
  scenario: (world: World) => Promise<void>,
) {
  await inWorld({ ...NETWORKED, mechanisms: [mechanism], nodes: ids.split(''), ...options }, scenario);
}

export async function ready(world: World, ids: string, withinMs = 15_000) {
  const areReady = () => ids.split('').every((id) => !world.isDead(id) && world.node(id).isReady);
  for (let waitedMs = 0; waitedMs < withinMs && !areReady(); waitedMs += 100) await world.simulation.pass(100);
  await world.waitFor(areReady, 1, `not all of ${ids} are ready after ${withinMs} ms, or`);
}

export async function startBlank(world: World, ids: string, lost: 'disk' | 'host' = 'disk') {
  for (const id of ids) world.wipe(id, lost);
  await Promise.all(ids.split('').map((id) => world.restart(id)));
}

export const put = (world: World, id: string, value: string) =>
  world.node(id).propose(world.node(id).descriptor.id === 'gossip' ? value : { key: 'color', value });

export async function valuesAt(world: World, id: string) {
  const { entries } = await world.node(id).entries();
  return entries.flatMap(({ values }) => values.map((value) => Buffer.from(value).toString()));
}

export const clusterIds = (world: World, ids: string) => [
  ...new Set(ids.split('').map((id) => world.node(id).clusterId)),
];

export function setMembers(world: World, asked: string, ids: string) {
  const members = ids.split('').map((id) => ({ id, address: '', weight: 1, publicKey: id }));
  return world.node(asked).migration.start({ mechanism: world.node(asked).epoch.mechanism, members });
}
