import type { NodeId } from '@hypersync/interface';
import { expect } from 'vitest';
import { Store } from '@hypersync/state';
import { FEATURE_VERSION } from '../../src/epoch/epoch.ts';
import type { NodeEvent } from '../../src/epoch/node-event.ts';
import { PATIENCE_MS, storeCluster } from '../../../../../test/world/store-cluster.ts';
import type { World, WorldOptions } from '../../../../../test/world/world.ts';

/** Four simulated members that compare their states and scrub their files, as networked nodes do. */
export function checkedCluster(...mechanisms: readonly string[]): WorldOptions {
  return { ...storeCluster(...mechanisms), featureVersion: FEATURE_VERSION, reporting: true };
}

export const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

export function storeOf(world: World, id: NodeId): Store {
  const { machine } = world.node(id).member.state;
  if (!(machine instanceof Store)) throw new TypeError('the node has no store');
  return machine;
}

/** Collects the findings and repairs of all nodes, as in `d found index`. */
export function recordFindings(world: World, onEvent: (event: NodeEvent) => void = () => {}): string[] {
  const lines: string[] = [];
  world.onEvent = (event) => {
    if (event.type === 'state-damaged') lines.push(`${event.node} found ${event.finding.kind}`);
    if (event.type === 'state-repaired') lines.push(`${event.node} repaired ${event.finding.kind}`);
    onEvent(event);
  };
  return lines;
}

/** Waits for a condition that no step of a node may announce. */
export async function eventually(condition: () => boolean, withinMs = PATIENCE_MS): Promise<void> {
  for (let waited = 0; waited < withinMs && !condition(); waited += 100) await sleep(100);
  expect(condition(), `${String(condition)} within ${withinMs} ms`).toBe(true);
}

export async function valueAt(world: World, id: NodeId, key: string): Promise<string | undefined> {
  const { values } = await world.node(id).read(key, { timeoutMs: PATIENCE_MS });
  return values.map((value) => Buffer.from(value).toString())[0];
}

export async function statesOf(world: World, asked: NodeId): Promise<Record<NodeId, string>> {
  const { members } = await world.node(asked).integrity.check();
  return Object.fromEntries(members.map(({ id, state }) => [id, state]));
}
