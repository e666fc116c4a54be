import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { abortable } from '@hypersync/client/abort';
import { addDeployRoute } from '../containers/deploy-route.ts';
import { openAgentHandover } from '../containers/handover.ts';
import { checkEncrypted } from '../containers/records/record-cache.ts';
import { clusterDeploymentStore } from '../election/cluster/deployment-store.ts';
import { peerOf } from '../election/election.ts';
import { ForgeClient } from '../protocol/forge-client.ts';
import { forgeDeploymentStore } from '../protocol/forge-deployment-store.ts';
import { noLog } from '../protocol/log.ts';
import type { DeploymentStore, Workload } from '../protocol/workload.ts';
import { Role } from '../role/role.ts';
import { agentMetrics } from './metrics.ts';
import type { AgentOptions } from './options.ts';
import { createElection, participationOf, type Participation } from './participation.ts';
import { createServer, listen } from './server.ts';
import type { AgentStatus } from './status.ts';

/** A running federation agent: a process that takes part in one environment's election and manages its containers. */
export interface Agent {
  readonly role: Role;
  /** The URL of its HTTP server, with the port that was bound. */
  readonly url: string;
  status(): AgentStatus;
  /** Finishes its deploys, steps down, waits for hooks and a drain, and closes the server. It is idempotent. */
  stop(): Promise<void>;
}

const AGENT_OPTIONS: OptionRules<AgentOptions> = {
  nodeId: 'string',
  method: ['consensus-lease', 'highest-epoch', undefined],
  client: 'object?',
  forge: { ca: 'any', env: 'object?', timeoutMs: 'positive?', address: 'string', clock: 'object?' },
  seals: 'object?',
  consensusEnabled: 'boolean?',
  heartbeatEnabled: 'boolean?',
  listen: { host: 'string', port: 'number' },
  advertise: 'string?',
  tls: { cert: 'any', key: 'any' },
  deployTokens: 'function?',
  handover: {
    engine: 'any',
    onDemotion: ['drain', 'release', undefined],
    drainMs: 'nonnegative?',
    stopSeconds: 'nonnegative?',
    network: 'string?',
    startupMs: 'nonnegative?',
    checkMs: 'nonnegative?',
    timeoutMs: 'positive?',
    bounds: {
      hostPaths: 'array?',
      volumes: 'array?',
      labels: 'array?',
      maxMemoryBytes: 'number?',
      maxCpus: 'number?',
      maxPids: 'number?',
    },
    deployments: 'object?',
    seals: 'object?',
  },
  prepare: 'function?',
  signal: 'signal?',
  environment: 'string',
  priority: 'number?',
  preferredLeader: 'string?',
  epoch: 'number?',
  heartbeatIntervalMs: 'positive?',
  staleAfterMs: 'positive?',
  electionIntervalMs: 'positive?',
  log: 'function?',
  leaderPollIntervalMs: 'positive?',
  selfElection: 'boolean?',
  leaseTtlSeconds: 'nonnegative?',
  takeoverDelayMs: 'nonnegative?',
};

/**
 * Starts an agent: its role, its election, the container handover and its HTTP server. It resolves after the first
 * attempt to join the election, even if the forge, the cluster or the container engine is unreachable.
 * @throws HS-1007 or HS-2500 for invalid options, HS-2560 if it cannot listen, and the error with which the forge or
 * the cluster refuses it. Nothing is left running.
 */
export async function startAgent(options: AgentOptions): Promise<Agent> {
  checkOptions('startAgent', options, AGENT_OPTIONS);
  const { nodeId, environment, seals, log = noLog, deployTokens = () => [] } = options;
  const participation = participationOf(options);
  const { method, mode, usesForge } = participation;
  await using opened = new AsyncDisposableStack();
  const forge = usesForge ? new ForgeClient({ ...options.forge!, seals }) : undefined;
  opened.defer(() => forge?.close());
  const role = new Role({ nodeId, log });
  let isJoined = false;
  const app = createServer(options, () => (isJoined ? status() : null), agentMetrics(role, environment));
  opened.defer(() => app.close());
  const defaults = { engine: null, deployments: deploymentStoreOf(participation, options, forge), seals };
  // An agent that runs alone has no successor, so its containers keep running while it restarts.
  const onDemotion = options.handover?.onDemotion ?? (mode === 'alone' ? 'release' : 'drain');
  const handoverOptions = { ...defaults, ...options.handover, onDemotion, environment, nodeId, role, log };
  const handover = await openAgentHandover(handoverOptions);
  opened.defer(() => handover.close());
  if (handover.status().enabled) checkEncrypted(handoverOptions);
  addDeployRoute(app, { role, handover, environment, nodeId, log, deployTokens, seals: seals ?? null });
  const { url, address } = await listen(app, options);
  await Promise.resolve(options.prepare?.(role));
  const workload = (): Workload => handover.workload();
  const election = createElection(participation, options, { role, address, forge, workload });
  opened.defer(() => election.stop());
  opened.defer(() => handover.finishDeploys());
  await abortable(election.start(), options.signal).catch((thrown: unknown) => {
    // Closing the client fails its pending request. The election would otherwise stop only after that request timed
    // out.
    forge?.close();
    throw thrown;
  });

  const status = (): AgentStatus => ({
    schemaVersion: 1,
    kind: 'federation-agent',
    nodeId,
    environment,
    method,
    mode,
    url,
    address,
    ...roleStatus(role),
    peers: election.peers().map(peerOf),
    forge: forge === undefined ? null : { url: forge.url, reachable: election.forgeReachable() === true },
    handover: handover.status(),
  });
  isJoined = true;
  log('info', 'The agent has started.', { environment, method, mode, url });
  const running = opened.move();
  let stopped: Promise<void> | undefined;
  return { role, url, status, stop: () => (stopped ??= running.disposeAsync()) };
}

/**
 * Returns where deployment records are kept: in the service that elects the leader, because it can fence the writes.
 */
function deploymentStoreOf(
  { method }: Participation,
  { client, environment, nodeId }: AgentOptions,
  forge: ForgeClient | undefined,
): DeploymentStore | undefined {
  if (method === 'consensus-lease') return client && clusterDeploymentStore(client, environment);
  return forge && forgeDeploymentStore(forge, { environment, nodeId });
}

function roleStatus(role: Role): Pick<AgentStatus, 'role' | 'leader' | 'leaderAddress' | 'fencingToken'> {
  const fencingToken = role.fencingToken();
  const leader = { leader: role.leaderId(), leaderAddress: role.leaderAddress() };
  return { role: fencingToken === null ? 'witness' : 'leader', ...leader, fencingToken };
}
