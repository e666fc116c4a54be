import { codes, HyperSyncError } from '@hypersync/base';
import type { Position } from '@hypersync/interface';
import { proposed, startCluster, type Cluster, type Host } from '@hypersync/host';
import { quotedList } from '../report.ts';

export interface RunRequest {
  readonly host: Host;
  readonly mechanism: string;
  readonly nodes: number;
  readonly config: Readonly<Record<string, unknown>>;
  readonly values: readonly string[];
  /** Key to write the values to; null for none. */
  readonly key: string | null;
  /** Timeout for each proposal, in ms. */
  readonly timeoutMs: number;
  readonly interrupted: AbortSignal;
  readonly onProgress: (line: string) => void;
}

/** A decision on one node. */
export interface DecisionReport {
  readonly node: string;
  readonly position: Position;
  /** Empty for a value without a key. */
  readonly key: string;
  /** Decoded as UTF-8, with U+FFFD for invalid bytes. */
  readonly value: string;
}

export interface RunResult {
  readonly schemaVersion: 1;
  readonly kind: 'run';
  readonly mechanism: string;
  readonly nodes: number;
  readonly decisions: readonly DecisionReport[];
}

/** How long to wait for the other nodes to deliver the committed values. */
const FOLLOW_MS = 2000;

/**
 * Starts a cluster, proposes the values in order, and stops the cluster.
 * @throws The errors of `startCluster` and `propose`, or HS-1006 if interrupted.
 */
export async function runOnce(request: RunRequest): Promise<RunResult> {
  const { host, mechanism, nodes, config, interrupted, onProgress } = request;
  const cluster = await startCluster({ host, mechanism, nodes, config });
  const stop = (): void => void cluster.stop({ drainMs: 0 });
  interrupted.addEventListener('abort', stop, { once: true });
  try {
    interrupted.throwIfAborted();
    onProgress(`${mechanism} is running on nodes ${quotedList(cluster.nodes)}.`);
    const decisions = await proposeAll(cluster, request);
    return { schemaVersion: 1, kind: 'run', mechanism, nodes, decisions };
  } catch (error) {
    throw interrupted.aborted ? new HyperSyncError(codes.interrupted, 'The cluster was stopped.') : error;
  } finally {
    interrupted.removeEventListener('abort', stop);
    await cluster.stop();
  }
}

async function proposeAll(cluster: Cluster, request: RunRequest): Promise<readonly DecisionReport[]> {
  const { values, key, timeoutMs, onProgress } = request;
  const decisions: DecisionReport[] = [];
  const events = cluster.events();
  const collecting = (async () => {
    for await (const event of events) {
      if (event.type !== 'decision') continue;
      const write = proposed(cluster.descriptor, event.decision);
      const { position } = event.decision;
      decisions.push({ node: event.node, position, key: write.key, value: Buffer.from(write.value ?? []).toString() });
    }
  })();
  const one = async (value: string, at: { readonly node?: string }): Promise<void> => {
    const { node, position } = await cluster.propose(key === null ? value : { key, value }, { timeoutMs, ...at });
    onProgress(`Node "${node}" committed ${JSON.stringify(value)} at ${formatPosition(position)}`);
  };
  if (cluster.descriptor.guarantee === 'approximate') await everyNode(cluster, values, one);
  else for (const value of values) await one(value, {});
  const expected = decisionsOf(cluster, values.length);
  await cluster.until(() => decisions.length >= expected, Math.min(timeoutMs, FOLLOW_MS));
  await events.return?.();
  await collecting;
  return decisions;
}

/** Approximate agreement needs an input from every node, so the values are assigned round-robin. */
async function everyNode(
  cluster: Cluster,
  values: readonly string[],
  one: (value: string, at: { readonly node: string }) => Promise<void>,
): Promise<void> {
  if (values.length === 0) return;
  await Promise.all(cluster.nodes.map(async (node, i) => one(values[i % values.length]!, { node })));
}

/**
 * Number of decision events to expect. A register decides only at the writing node; in the other classes every node
 * delivers.
 */
function decisionsOf({ descriptor, nodes }: Cluster, values: number): number {
  if (descriptor.guarantee === 'register') return values;
  return descriptor.guarantee === 'approximate' ? nodes.length : values * nodes.length;
}

/** Formats a decision as one line: node, position and value. */
export function decisionLine({ node, position, key, value }: DecisionReport): string {
  return `${node}\t${formatPosition(position)}\t${key === '' ? '' : `${key} = `}${value}\n`;
}

/** Formats a position compactly. */
function formatPosition(position: Position): string {
  switch (position.class) {
    case 'total-order':
      return `#${position.index}`;
    case 'register':
      return `ts ${position.ts} by ${position.writer}`;
    case 'causal':
      return `${position.dot.node}:${position.dot.counter}`;
    case 'convergent': {
      const seen = Object.entries(position.frontier).map(([node, counter]) => `${node}:${counter}`);
      return position.root === '' ? seen.join(' ') : `${seen.join(' ')} ${position.root.slice(0, 8)}`;
    }
    case 'approximate':
      return `round ${position.round}`;
  }
}
