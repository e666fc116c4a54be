/** @file Reads from a cluster what a forge would report about a federation. */
import { codes, HyperSyncError } from '@hypersync/base';
import { checkOptions } from '@hypersync/base/options';
import type { Client } from '@hypersync/client';
import { refuseEmptyNames } from '../../protocol/empty-names.ts';
import {
  HISTORY_QUERY,
  NAME_PATTERN,
  type EnvironmentStatus,
  type HistoryEntry,
  type HistoryQuery,
  type NodeStatus,
} from '../../protocol/messages.ts';
import { leaderIn, readElection, type Registration } from './election-view.ts';
import { keysOf, ROOT } from './keys.ts';
import { LeaderHistory } from './leader-history.ts';
import { rankCandidates } from './succession.ts';
import { WorkloadRecords } from './workload-records.ts';

/** An agent whose lease has not expired. The cluster gets no heartbeats, so their times are null. */
export interface ClusterNodeStatus extends Omit<NodeStatus, 'silentMs' | 'lastSeen'> {
  readonly silentMs: null;
  readonly lastSeen: null;
}

/** The status of an environment as a cluster knows it. */
export interface ClusterEnvironmentStatus extends Omit<EnvironmentStatus, 'nodes'> {
  readonly nodes: readonly ClusterNodeStatus[];
}

const RECENT_HISTORY = 20;
/** The character after the slash. A name followed by it sorts after all keys of that environment. */
const AFTER_SLASH = '0';

/** Returns the status of one environment or of all, in alphabetical order, except those that no agent has joined. */
export async function readClusterStatus(client: Client, environment?: string): Promise<ClusterEnvironmentStatus[]> {
  const names = environment === undefined ? await listEnvironments(client) : [environment];
  const all = await mapInOrder(names, (name) => readEnvironment(client, name));
  return all.filter(({ nodes, history }) => nodes.length > 0 || history.length > 0);
}

/**
 * Returns leader changes, newest first. Each environment has its own sequence numbers.
 * @throws HS-1002 for `before` without an environment, if there are several.
 */
export async function readClusterHistory(client: Client, query: HistoryQuery = {}): Promise<HistoryEntry[]> {
  checkOptions('readClusterHistory', query, HISTORY_QUERY);
  refuseEmptyNames('readClusterHistory', query);
  const { environment, limit = 100, before } = query;
  const names = environment === undefined ? await listEnvironments(client) : [environment];
  if (before !== undefined && names.length > 1)
    throw new HyperSyncError(codes.invalidUsage, 'In a cluster, each environment has its own sequence numbers.', {
      hint: 'Pass --env together with --before.',
    });
  const histories = await mapInOrder(names, (name) => new LeaderHistory(client, name).read(limit, before));
  const entries = histories.flat();
  if (names.length > 1) entries.sort((a, b) => b.at.localeCompare(a.at));
  return entries.slice(0, limit);
}

/** Lists the environments by reading one key of each and skipping the rest. */
async function listEnvironments(client: Client): Promise<string[]> {
  const names: string[] = [];
  const to = ROOT.slice(0, -1) + AFTER_SLASH;
  for (let from = ROOT; ;) {
    const [entry] = (await client.kv.list({ from, to }, { keysOnly: true, limit: 1 })).entries;
    if (entry === undefined) return names.sort();
    const [, name = '', rest] = entry.key.text().split('/');
    if (rest !== undefined && NAME_PATTERN.test(name)) names.push(name);
    from = ROOT + name + (rest === undefined ? '\0' : AFTER_SLASH);
  }
}

async function readEnvironment(client: Client, environment: string): Promise<ClusterEnvironmentStatus> {
  const workload = new WorkloadRecords(client, environment);
  const view = await readElection(client, keysOf(environment));
  const history = await new LeaderHistory(client, environment).read(RECENT_HISTORY);
  const leader = leaderIn(view);
  const elected = history.find(({ kind, term }) => kind === 'leader-elected' && term === leader?.fencingToken);
  const nodes = await mapInOrder(rankCandidates(view), async (agent) => ({
    ...nodeStatus(agent, agent.instanceId === leader?.agent?.instanceId),
    ...(agent.engine && { engine: agent.engine, containers: await workload.containersOf(agent.nodeId) }),
  }));
  return {
    environment,
    method: 'consensus-lease',
    leader: leader?.agent?.nodeId ?? null,
    address: leader?.agent?.address ?? null,
    term: leader?.fencingToken ?? history[0]?.term ?? 0,
    since: elected?.at ?? null,
    activePeers: nodes.length,
    stalePeers: 0,
    nodes,
    splitBrain: null,
    history,
    deploys: await workload.deploys(),
  };
}

function nodeStatus({ nodeId, address, priority, epoch, preferred }: Registration, leads: boolean): ClusterNodeStatus {
  const peer = { nodeId, address, priority, epoch, preferred, silentMs: null, lastSeen: null };
  return { ...peer, health: 'active', role: leads ? 'leader' : 'witness', claimsLeadership: leads };
}

/** Makes one request at a time, so that a large federation stays within the limits of a client. */
async function mapInOrder<T, R>(items: readonly T[], read: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (const item of items) results.push(await read(item));
  return results;
}
