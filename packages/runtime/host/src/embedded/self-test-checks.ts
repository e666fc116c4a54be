/**
 * @file The checks of the self-test: a cluster must agree on a few values with the guarantee that its descriptor
 * states.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import { endOfTurn } from '@hypersync/base/event-loop';
import type { Decision, NodeId } from '@hypersync/interface';
import { DEFAULT_KEY, readCoordinates } from '@hypersync/state';
import type { Cluster } from './cluster.ts';

const VALUES = 3;

/** Proposes values suited to the mechanism's guarantee and waits until every node has them. Returns their number. */
export async function agree(
  cluster: Cluster,
  deadline: number,
  config: Readonly<Record<string, unknown>>,
): Promise<number> {
  switch (cluster.descriptor.guarantee) {
    case 'total-order':
      return agreeInOrder(cluster, deadline);
    case 'register':
    case 'causal':
    case 'convergent':
      return agreeOnValues(cluster, deadline);
    case 'approximate':
      return agreeNearby(cluster, deadline, Number(config['dimension'] ?? 1));
  }
}

/** Checks that every node delivers every value exactly once, in the same order. */
async function agreeInOrder(cluster: Cluster, deadline: number): Promise<number> {
  const values = valuesOf(cluster);
  const committed = await Promise.all(
    values.map(async (value, i) => {
      // Values of one turn would share a log entry, and leave the mechanism nothing to order.
      for (let turn = 0; turn < i; turn++) await endOfTurn();
      return cluster.propose(value, { timeoutMs: remainingMs(deadline), ...targetFor(cluster, i) });
    }),
  );
  const last = Math.max(...committed.map(({ position }) => (position.class === 'total-order' ? position.index : 0)));
  // A node that received a packed entry damaged has too few decisions, so the wait is for the entries.
  const entries = Math.max(...cluster.nodes.map((node) => cluster.logIndexOf(node)));
  const complete = (): boolean => cluster.nodes.every((node) => cluster.logIndexOf(node) >= entries);
  if (!(await cluster.until(complete, remainingMs(deadline))))
    throw disagreement(cluster, 'a node did not deliver all values');
  const sequences = cluster.nodes.map((node) => {
    const delivered = cluster.state(node).recent.slice(0, last);
    return delivered.map((value) => Buffer.from(value).toString());
  });
  for (const sequence of sequences) {
    const once = values.every((value) => sequence.filter((other) => other === value).length === 1);
    if (!once) throw disagreement(cluster, 'a node did not deliver every value exactly once');
    if (sequence.join('\n') !== sequences[0]?.join('\n'))
      throw disagreement(cluster, 'nodes delivered the values in different orders');
  }
  return values.length;
}

/** Checks that every node delivers each value or can read it. */
async function agreeOnValues(cluster: Cluster, deadline: number): Promise<number> {
  const seen = new Map<NodeId, string[]>(cluster.nodes.map((node) => [node, []]));
  const events = cluster.events();
  const collecting = (async () => {
    for await (const event of events) {
      if (event.type === 'decision') seen.get(event.node)?.push(textOf(event.decision));
    }
  })();
  try {
    const values = valuesOf(cluster);
    for (const [i, value] of values.entries()) {
      await cluster.propose(value, { timeoutMs: remainingMs(deadline), ...targetFor(cluster, i) });
      const hasDelivered = (node: NodeId): boolean => seen.get(node)?.some((text) => text.endsWith(value)) === true;
      while (!(await everyNodeShows(cluster, value, hasDelivered, deadline))) {
        if (remainingMs(deadline) <= 1) throw disagreement(cluster, `a node did not learn the value "${value}"`);
        await cluster.until(() => cluster.nodes.every(hasDelivered), 20);
      }
    }
    return values.length;
  } finally {
    await events.return?.();
    await collecting;
  }
}

async function everyNodeShows(
  cluster: Cluster,
  value: string,
  hasDelivered: (node: NodeId) => boolean,
  deadline: number,
): Promise<boolean> {
  for (const node of cluster.nodes) {
    if (hasDelivered(node)) continue;
    if (cluster.descriptor.reads.length === 0) return false;
    const answer = await cluster.read(DEFAULT_KEY, { node, timeoutMs: remainingMs(deadline) });
    if (!answer.values.some((bytes) => Buffer.from(bytes).toString().endsWith(value))) return false;
  }
  return true;
}

/**
 * Gives each node a different input, and checks that the outputs are close together and, in a flat space, within the
 * range of the inputs.
 */
async function agreeNearby(cluster: Cluster, deadline: number, dimension: number): Promise<number> {
  const events = cluster.events();
  const inputs = cluster.nodes.map((_, i) => pointNearOrigin(dimension, i / cluster.nodes.length));
  await Promise.all(
    cluster.nodes.map((node, i) => cluster.propose(inputs[i]!, { node, timeoutMs: remainingMs(deadline) })),
  );
  const decided = new Map<NodeId, readonly number[]>();
  for await (const event of events) {
    if (event.type === 'decision') decided.set(event.node, readCoordinates(event.decision.value) ?? []);
    if (decided.size === cluster.nodes.length) break;
  }
  const outputs = [...decided.values()];
  const axes = outputs[0]?.length ?? 0;
  if (axes === 0) throw disagreement(cluster, 'an output is not a point');
  for (let axis = 0; axis < axes; axis++) {
    const [least, most] = range(outputs.map((output) => output[axis] ?? Number.NaN));
    if (!(most - least <= TOLERANCE)) throw disagreement(cluster, 'the outputs are too far apart');
    if (axes !== dimension) continue;
    const [low, high] = range(inputs.map((input) => input[axis]!));
    if (!(least >= low - TOLERANCE && most <= high + TOLERANCE))
      throw disagreement(cluster, 'an output is outside the range of the inputs');
  }
  return decided.size;
}

/** Tolerance for outputs: larger than any default epsilon, and smaller than the distance between the inputs. */
const TOLERANCE = 0.05;

/**
 * Returns a point near the origin. Curved spaces read it as a direction from their base point, so they accept it too.
 */
function pointNearOrigin(dimension: number, offset: number): readonly number[] {
  return Array.from({ length: dimension }, (_, axis) => (axis === 0 ? 0.4 * offset : 0));
}

function range(values: readonly number[]): readonly [number, number] {
  return [Math.min(...values), Math.max(...values)];
}

function valuesOf(cluster: Cluster): string[] {
  return Array.from({ length: VALUES }, (_, i) => `self-test ${cluster.descriptor.id} ${i + 1}`);
}

/** Spreads proposals over the nodes of a leaderless mechanism. */
function targetFor(cluster: Cluster, i: number): { node?: NodeId } {
  const node = cluster.nodes[i % cluster.nodes.length];
  return cluster.descriptor.capabilities.leader || node === undefined ? {} : { node };
}

function textOf(decision: Decision): string {
  return Buffer.from(decision.value).toString();
}

function disagreement(cluster: Cluster, what: string): HyperSyncError {
  return new HyperSyncError(
    codes.selfTestFailed,
    `Mechanism "${cluster.descriptor.id}" failed the self-test: ${what}.`,
  );
}

function remainingMs(deadline: number): number {
  return Math.max(1, deadline - performance.now());
}
