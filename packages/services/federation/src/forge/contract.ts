/** @file The forge's operations. Requests are validated against the same schemas that the OpenAPI document shows. */
import { LIMITS } from '@hypersync/base';
import type * as m from '../protocol/messages.ts';
import { ELECTION_METHODS, HISTORY_KINDS, HISTORY_REASONS, NAME_PATTERN, ROUTES } from '../protocol/messages.ts';
import type { Problem } from '../protocol/problem.ts';
import { DEPLOY_OUTCOMES, ENGINE_STATES, type ContainerSummary, type DeploySummary } from '../protocol/workload.ts';
import { list, nullable, object, type Schema } from './schema.ts';
import { DEFAULT_HISTORY_LIMIT } from './store.ts';

/** The largest number that a message may hold. It leaves room to count upwards without losing precision. */
const LARGEST = 2 ** 52;
const UTC_TIME = /^\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])T([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d{1,9})?Z$/;

const about = (schema: Schema, description: string): Schema => ({ ...schema, description });
const text: Schema = { type: 'string' };
const flag: Schema = { type: 'boolean' };
const count: Schema = { type: 'integer', minimum: 0, maximum: LARGEST };
const duration: Schema = { type: 'number', minimum: 0, maximum: LARGEST };
const interval: Schema = { type: 'number', minimum: 1, maximum: 2 ** 32 };
const name: Schema = { type: 'string', pattern: NAME_PATTERN.source };
const time = about(text, "An ISO 8601 time by the forge's clock.");
const method: Schema = { type: 'string', enum: ELECTION_METHODS };
const address = about(nullable({ type: 'string', pattern: '^[!-~]{1,512}$' }), "The URL of the agent's API.");
const term = about(count, 'The fencing token of the current or last leader.');

/** A text without control characters, which is safe to print on a terminal. */
const printable: Schema = { type: 'string', pattern: `^[ -~]{0,${LIMITS.forgeWorkloadText}}$` };
const containerName: Schema = { type: 'string', pattern: '^[A-Za-z0-9][A-Za-z0-9._-]{0,254}$' };
const engine: Schema = { type: 'string', enum: ENGINE_STATES };
const container = object<ContainerSummary>({ name: printable, image: printable, state: printable });
const deploy = object<DeploySummary>({
  id: printable,
  at: about({ type: 'string', pattern: UTC_TIME.source }, "An ISO 8601 time by the agent's clock."),
  node: name,
  fencingToken: count,
  name: printable,
  image: printable,
  outcome: { type: 'string', enum: DEPLOY_OUTCOMES },
  code: nullable(printable),
});

const identity = { environment: name, nodeId: name, instanceId: about(name, 'Random for each agent process.') };
const candidate = {
  nodeId: name,
  epoch: about(count, "The agent's start time in Unix seconds, unless configured."),
  priority: { type: 'number', minimum: -LARGEST, maximum: LARGEST } satisfies Schema,
  preferred: about(flag, 'Whether this node is the preferred leader.'),
};
const heartbeat = {
  ...identity,
  ...candidate,
  method,
  address,
  staleAfterMs: about(interval, 'The silence after which this node is stale.'),
  contactIntervalMs: about(interval, 'The longest time between two signed requests of this agent.'),
  leadingTerm: about(nullable(count), 'The term under which the agent leads now, or null.'),
  ledOffline: about(
    object<m.OfflineLeadership>({ startedMsAgo: duration, endedMsAgo: duration }),
    'A period during which the agent led without reaching the forge.',
  ),
  engine,
  stopping: about(flag, 'True while the hooks or commands of an ended leadership still run.'),
  resignedTerm: about(count, 'The term from which the agent resigned, until it leads again.'),
  knownTerm: about(count, 'The highest term that the agent knows of.'),
  hasDeadline: about(flag, 'True if the agent stops leading before it becomes stale, even without an answer.'),
  needsTerm: about(flag, 'Asks for a term with which the agent can elect itself when it loses the forge.'),
};
const optionalInHeartbeat = [
  'ledOffline',
  'engine',
  'stopping',
  'resignedTerm',
  'knownTerm',
  'hasDeadline',
  'needsTerm',
] as const;
const acknowledgement = object<m.Acknowledgement>({ accepted: flag });

const summary = { leader: nullable(name), address, term, since: nullable(time) };
const leaderAnswer = object<m.LeaderAnswer>(
  {
    environment: nullable(name),
    method: nullable(method),
    ...summary,
    instanceId: nullable(name),
    lease: about(nullable(object<m.Lease>({ token: text, expiresInMs: count })), 'Sent only to the leader itself.'),
    needsHeartbeat: about(flag, 'True if the forge has no current heartbeat of the agent that asks.'),
  },
  ['needsHeartbeat'],
);
const peer = { ...candidate, address, silentMs: count };
const counts = { activePeers: count, stalePeers: count };
const heartbeatAnswer = {
  peers: about(list(object<m.Peer>(peer)), 'The best-ranked active nodes, best first.'),
  ...counts,
  leader: leaderAnswer,
  needsWorkload: about(flag, "Whether the forge lacks the sender's workload."),
  reservedTerm: about(count, 'The answer to needsTerm: a term that the forge gives to no other agent.'),
};
const entries = list(
  object<m.HistoryEntry>({
    sequence: count,
    at: time,
    environment: name,
    kind: { type: 'string', enum: HISTORY_KINDS },
    reason: { type: 'string', enum: HISTORY_REASONS },
    leader: nullable(name),
    term,
    previous: nullable(name),
    nodes: list(name),
  }),
);
const nodeStatus = object<m.NodeStatus>(
  {
    ...peer,
    health: about(
      { type: 'string', enum: ['active', 'unheard', 'stale'] },
      '`unheard` means not since the forge started.',
    ),
    isResponsive: about(flag, 'False once the node has missed three contacts, which is long before it is stale.'),
    role: { type: 'string', enum: ['leader', 'witness'] },
    claimsLeadership: flag,
    lastSeen: time,
    engine,
    containers: list(container),
    omittedContainers: about(count, 'The containers that were left out to bound the size of the answer.'),
  },
  ['isResponsive', 'engine', 'containers', 'omittedContainers'],
);
const environmentStatus = object<m.EnvironmentStatus>(
  {
    environment: name,
    method,
    ...summary,
    ...counts,
    unheardPeers: about(count, 'The nodes that the forge knew before its restart, and has not heard from since.'),
    nodes: list(nodeStatus),
    splitBrain: nullable(object<m.SplitBrain>({ since: time, nodes: list(name) })),
    history: entries,
    deploys: about(list(deploy), 'The latest deploys, newest first.'),
  },
  ['unheardPeers', 'deploys'],
);

/** The schema of an error answer. */
export const PROBLEM = object<Problem>({
  type: text,
  title: text,
  status: count,
  detail: text,
  code: text,
  hint: text,
  details: { type: 'object' },
});

/** An operation with a body is a POST and must be signed. The others are GETs, which may be signed. */
export interface Operation {
  readonly path: string;
  readonly summary: string;
  readonly body?: Schema;
  /** @default LIMITS.federationMessageBytes */
  readonly maxBodyBytes?: number;
  readonly query?: Readonly<Record<string, Schema>>;
  readonly answer: Schema;
}

/** The forge's operations, by their OpenAPI operation IDs. */
export const OPERATIONS = {
  heartbeat: {
    path: ROUTES.heartbeat,
    summary: 'Announce an agent and list its best-ranked peers',
    body: object<m.Heartbeat>(heartbeat, optionalInHeartbeat),
    answer: object<m.HeartbeatAnswer>(heartbeatAnswer, ['reservedTerm']),
  },
  report: {
    path: ROUTES.consensus,
    summary: 'Report the result of an election',
    body: object<m.ConsensusReport>({ ...heartbeat, leader: nullable(name) }, optionalInHeartbeat),
    answer: object<m.ReportAnswer>({ accepted: flag, ...heartbeatAnswer }, ['reservedTerm']),
  },
  leave: {
    path: ROUTES.leave,
    summary: 'Remove an agent that is stopping',
    body: object<m.AgentIdentity>(identity),
    answer: leaderAnswer,
  },
  switchover: {
    path: ROUTES.switchover,
    summary: 'Hand the leadership of a highest-epoch environment to an agent',
    body: object<m.SwitchoverRequest>({ environment: name, nodeId: name }),
    answer: leaderAnswer,
  },
  workload: {
    path: ROUTES.workload,
    summary: "Report an agent's containers and latest deploys",
    body: object<m.WorkloadReport>({
      ...identity,
      containers: { ...list(container), maxItems: LIMITS.federationContainers },
      deploys: { ...list(deploy), maxItems: LIMITS.federationDeploys },
    }),
    maxBodyBytes: LIMITS.forgeUploadBytes,
    answer: acknowledgement,
  },
  listDeployments: {
    path: ROUTES.listDeployments,
    summary: 'List the records of what an environment should run',
    body: object<m.DeploymentQuery>({ environment: name, after: containerName }, ['after']),
    answer: object<m.DeploymentPage>({
      records: list(object({ name: containerName, record: text })),
      next: about(nullable(containerName), 'The value of "after" for the next page, or null.'),
    }),
  },
  writeDeployment: {
    path: ROUTES.writeDeployment,
    summary: "Store or delete a container's record as the leader",
    body: object<m.DeploymentWrite>({
      environment: name,
      nodeId: name,
      fencingToken: count,
      name: containerName,
      record: about(nullable(text), 'Null deletes the record.'),
    }),
    maxBodyBytes: LIMITS.forgeUploadBytes,
    answer: acknowledgement,
  },
  leader: {
    path: ROUTES.leader,
    summary: 'Get the leader of an environment',
    query: { ...identity, environment: about(name, 'Required if the forge serves several environments.') },
    answer: leaderAnswer,
  },
  status: {
    path: ROUTES.status,
    summary: 'Get the leaders, nodes and split-brain state',
    query: { environment: name },
    answer: object<m.FederationStatus>({
      now: time,
      environments: list(environmentStatus),
      ledger: nullable(object({ pending: count, lastError: nullable(text) })),
    }),
  },
  history: {
    path: ROUTES.history,
    summary: 'List leader changes and split brains, newest first',
    query: {
      environment: name,
      limit: about({ type: 'integer', minimum: 1, maximum: 10_000 }, `The default is ${DEFAULT_HISTORY_LIMIT}.`),
      before: about(count, 'Lists only entries with a lower sequence number.'),
    },
    answer: object<m.HistoryAnswer>({ entries }),
  },
  keys: {
    path: ROUTES.keys,
    summary: 'Get the public key of the lease tokens as a JSON Web Key Set',
    answer: object<m.LeaseKeys>({
      keys: list(object({ kty: text, crv: text, x: text, kid: text, alg: text, use: text })),
    }),
  },
  health: {
    path: '/healthz',
    summary: 'Check that the forge serves and that no write has failed',
    answer: object({ status: { type: 'string', enum: ['ok'] } }),
  },
} as const satisfies Record<string, Operation>;
