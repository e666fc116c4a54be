/**
 * @file The messages between federation agents and the forge. Points in time are ISO 8601 strings by the forge's clock.
 */
import type { OptionRules } from '@hypersync/base/options';
import type { ContainerSummary, DeploySummary, EngineState } from './workload.ts';

export const ELECTION_METHODS = ['highest-epoch', 'consensus-lease'] as const;
export type ElectionMethod = (typeof ELECTION_METHODS)[number];

/** The form of node IDs, instance IDs and environment names. */
export const NAME_PATTERN = /^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/;

/** The routes of the forge. */
export const ROUTES = {
  heartbeat: '/federation/heartbeat',
  consensus: '/federation/consensus',
  leave: '/federation/leave',
  leader: '/federation/leader',
  status: '/federation/status',
  history: '/federation/history',
  keys: '/federation/keys',
  switchover: '/federation/switchover',
  workload: '/federation/workload',
  listDeployments: '/federation/deployments/list',
  writeDeployment: '/federation/deployments/write',
} as const;

/** Identifies one agent process. */
export interface AgentIdentity {
  readonly environment: string;
  readonly nodeId: string;
  /** Random for each process, so that two processes with the same node ID can be told apart. */
  readonly instanceId: string;
}

/** What an election ranks a node by. */
export interface Candidate {
  readonly nodeId: string;
  /** The agent's start time in Unix seconds, unless a value is configured. It is unrelated to a cluster's epochs. */
  readonly epoch: number;
  readonly priority: number;
  /** Whether this node is configured as the preferred leader. */
  readonly preferred: boolean;
}

/** A period during which an agent led without reaching the forge. It is relative, so clock skew does not matter. */
export interface OfflineLeadership {
  readonly startedMsAgo: number;
  /** Zero if the agent still leads. */
  readonly endedMsAgo: number;
}

/** The body of `POST /federation/heartbeat`. */
export interface Heartbeat extends AgentIdentity, Candidate {
  readonly method: ElectionMethod;
  /** The URL of the agent's API, to which witnesses refer deploys. */
  readonly address: string | null;
  /** The silence after which the forge considers this agent stale. */
  readonly staleAfterMs: number;
  /** The longest time between two signed requests of this agent: its poll interval, or else its heartbeat interval. */
  readonly contactIntervalMs: number;
  /** The term (fencing token) under which the agent acts as the leader now, or null if it is a witness. */
  readonly leadingTerm: number | null;
  /** Sent until one heartbeat or report has been answered. */
  readonly ledOffline?: OfflineLeadership | undefined;
  /** The highest term that the agent knows of. A forge that has lost its data continues above it. */
  readonly knownTerm?: number | undefined;
  /** True if the agent stops leading before it becomes stale, even without an answer from the forge. */
  readonly hasDeadline?: boolean | undefined;
  /** Asks for a term with which the agent can elect itself when it loses the forge. */
  readonly needsTerm?: boolean | undefined;
  readonly engine?: EngineState | undefined;
  /** True while the hooks or commands of an ended leadership still run. A planned change of leader waits for them. */
  readonly stopping?: boolean | undefined;
  /** The term from which the agent resigned, until it leads again. The latest to resign ranks last. */
  readonly resignedTerm?: number | undefined;
}

/** The body of `POST /federation/consensus`: the result of an agent's election. It also counts as a heartbeat. */
export interface ConsensusReport extends Heartbeat {
  /** The winner's node ID, or null if the agent knows of none. With `consensus-lease`, only `leadingTerm` counts. */
  readonly leader: string | null;
}

/** The answer of `GET /federation/leader`. */
export interface LeaderAnswer {
  /** Null if the request named no environment and the forge knows none yet. */
  readonly environment: string | null;
  /** Null until an agent of this environment has been heard. */
  readonly method: ElectionMethod | null;
  /** The leader's node ID. */
  readonly leader: string | null;
  readonly instanceId: string | null;
  readonly address: string | null;
  /** The fencing token of the current or last leader. It is 0 before the first. */
  readonly term: number;
  readonly since: string | null;
  /** Only in the answer to a signed request of the leader itself. */
  readonly lease: Lease | null;
  /** True in the answer to a signed poll if the forge has no current heartbeat of that agent, as after its restart. */
  readonly needsHeartbeat?: boolean;
}

/** A signed lease token. Each heartbeat of the leader renews it. */
export interface Lease {
  readonly token: string;
  readonly expiresInMs: number;
}

/** An active node, as the forge describes it to agents. */
export interface Peer extends Candidate {
  readonly address: string | null;
  /** The time since the node's last heartbeat. */
  readonly silentMs: number;
}

/** The answer to a heartbeat. Its size does not depend on the number of agents. */
export interface HeartbeatAnswer {
  /** The best-ranked active nodes, best first, at most `LIMITS.federationPeers`. The sender may be among them. */
  readonly peers: readonly Peer[];
  readonly activePeers: number;
  readonly stalePeers: number;
  readonly leader: LeaderAnswer;
  /** Whether the forge lacks the sender's workload. It is absent if the forge takes no workloads. */
  readonly needsWorkload?: boolean;
  /** The answer to `needsTerm`: a term that the forge gives to no other agent. */
  readonly reservedTerm?: number;
}

/** The answer to a report. The agent follows `leader`, whatever it reported. */
export interface ReportAnswer extends HeartbeatAnswer {
  /** Whether the reported winner is the forge's leader. */
  readonly accepted: boolean;
}

/** The body of `POST /federation/workload`. */
export interface WorkloadReport extends AgentIdentity {
  readonly containers: readonly ContainerSummary[];
  readonly deploys: readonly DeploySummary[];
}

/** The body of `POST /federation/switchover`. */
export interface SwitchoverRequest {
  readonly environment: string;
  /** The agent that should lead. */
  readonly nodeId: string;
}

/** The body of `POST /federation/deployments/list`. */
export interface DeploymentQuery {
  readonly environment: string;
  /** Returns only the records with a later name, for paging. */
  readonly after?: string | undefined;
}

/** The answer of `POST /federation/deployments/list`. */
export interface DeploymentPage {
  /** In the order of their names. */
  readonly records: readonly { readonly name: string; readonly record: string }[];
  /** The value of `after` for the next page, or null if this is the last. */
  readonly next: string | null;
}

/** The body of `POST /federation/deployments/write`. */
export interface DeploymentWrite {
  readonly environment: string;
  readonly nodeId: string;
  readonly fencingToken: number;
  /** The name of the container. */
  readonly name: string;
  /** Null deletes the record. */
  readonly record: string | null;
}

/** The answer to a request that only stores something. */
export interface Acknowledgement {
  readonly accepted: boolean;
}

/** A node is `unheard` from a restart of the forge until its next heartbeat, or until it is stale. */
export type NodeHealth = 'active' | 'unheard' | 'stale';

/** A node in the forge's status. */
export interface NodeStatus extends Peer {
  readonly health: NodeHealth;
  /** False once the node has missed three contacts, which is long before it is stale. */
  readonly isResponsive?: boolean;
  readonly role: 'leader' | 'witness';
  /** Whether the node's last heartbeat said that it leads, if the node is active and may still hold the lease. */
  readonly claimsLeadership: boolean;
  readonly lastSeen: string;
  /** Absent if the agent does not report it. */
  readonly engine?: EngineState;
  /** The environment's containers on the agent's engine. */
  readonly containers?: readonly ContainerSummary[];
  /** The number of containers that were left out to bound the size of the answer, if any were. */
  readonly omittedContainers?: number;
}

/** A period in which several nodes have acted as the leader. */
export interface SplitBrain {
  readonly since: string;
  /** The nodes that led at the same time, in alphabetical order. */
  readonly nodes: readonly string[];
}

export const HISTORY_KINDS = ['leader-elected', 'leader-lost', 'split-brain-detected', 'split-brain-healed'] as const;
export const HISTORY_REASONS = [
  'election',
  'lease',
  'leader-stale',
  'leader-left',
  'leader-restarted',
  'leader-resigned',
  'concurrent-claims',
  'led-during-partition',
  'reconciled',
  'switchover',
  'engine-unavailable',
] as const;

/** One event in the history of leaders. */
export interface HistoryEntry {
  /** Rises by one with each entry of the forge, across all environments. */
  readonly sequence: number;
  readonly at: string;
  readonly environment: string;
  readonly kind: (typeof HISTORY_KINDS)[number];
  readonly reason: (typeof HISTORY_REASONS)[number];
  /** The leader and the term after this event. */
  readonly leader: string | null;
  readonly term: number;
  /** The leader that this event replaced, if any. */
  readonly previous: string | null;
  /** The nodes involved in a split brain. Empty for other events. */
  readonly nodes: readonly string[];
}

/** One environment in the forge's status. */
export interface EnvironmentStatus {
  readonly environment: string;
  readonly method: ElectionMethod;
  readonly leader: string | null;
  readonly address: string | null;
  readonly term: number;
  readonly since: string | null;
  readonly activePeers: number;
  readonly stalePeers: number;
  /** The nodes that the forge knew before its restart, and has not heard from since. */
  readonly unheardPeers?: number;
  /** Best-ranked first. */
  readonly nodes: readonly NodeStatus[];
  readonly splitBrain: SplitBrain | null;
  /** The latest 20 entries, newest first. */
  readonly history: readonly HistoryEntry[];
  /** The latest deploys, newest first. */
  readonly deploys?: readonly DeploySummary[];
}

/** The answer of `GET /federation/status`. */
export interface FederationStatus {
  readonly now: string;
  /** In alphabetical order. */
  readonly environments: readonly EnvironmentStatus[];
  /** The state of forwarding to the external ledger, or null if none is configured. */
  readonly ledger: { readonly pending: number; readonly lastError: string | null } | null;
}

/** The query of `GET /federation/history`. */
export interface HistoryQuery {
  readonly environment?: string | undefined;
  /** @default 100 */
  readonly limit?: number | undefined;
  /** Returns only entries with a lower sequence number, for paging. */
  readonly before?: number | undefined;
}

export const HISTORY_QUERY: OptionRules<HistoryQuery> = { environment: 'string?', limit: 'number?', before: 'number?' };

/** The answer of `GET /federation/history`. */
export interface HistoryAnswer {
  /** Newest first. */
  readonly entries: readonly HistoryEntry[];
}

/** The answer of `GET /federation/keys`: a JSON Web Key Set with the public key of the lease tokens. */
export interface LeaseKeys {
  readonly keys: readonly Readonly<Record<'kty' | 'crv' | 'x' | 'kid' | 'alg' | 'use', string>>[];
}
