/** @file The interface that both election methods implement, and their options. */
import type { Client } from '@hypersync/client';
import type { ForgeClient } from '../protocol/forge-client.ts';
import type { Log } from '../protocol/log.ts';
import type { Candidate, ElectionMethod } from '../protocol/messages.ts';
import type { Workload } from '../protocol/workload.ts';
import type { Role } from '../role/role.ts';

/** A candidate of the same environment. */
export interface Peer extends Candidate {
  readonly address: string | null;
}

/** Returns only the fields of a peer that both election methods know. */
export function peerOf({ nodeId, address, priority, epoch, preferred }: Peer): Peer {
  return { nodeId, address, priority, epoch, preferred };
}

/** Decides who leads an environment, and keeps a `Role` up to date. */
export interface Election {
  readonly method: ElectionMethod;
  /**
   * Joins the election. It resolves after the first attempt, and keeps trying if the forge or cluster is unreachable.
   * @throws If the node ID is in use, or the forge or cluster refuses this agent.
   */
  start(): Promise<void>;
  /** Leaves the election. A leader is demoted and runs its hooks before another agent may take over. */
  stop(): Promise<void>;
  /** Returns the active candidates as last seen, including this agent, with the best first. */
  peers(): readonly Peer[];
  /** Whether the last request reached the forge, or null if there is no forge. */
  forgeReachable(): boolean | null;
}

/** The options that both election methods take. */
export interface ElectionOptions {
  /** Supplies the node ID, and receives the results. */
  readonly role: Role;
  readonly environment: string;
  /** Where this agent accepts requests. Witnesses refer callers to the leader's address. */
  readonly address?: string | null | undefined;
  /** A higher priority wins. @default 0 */
  readonly priority?: number | undefined;
  /** The node ID that wins whenever it is active. The option has an effect only on the agent with that node ID. */
  readonly preferredLeader?: string | undefined;
  /**
   * The agent's start time, by which `highest-epoch` ranks it. The latest start wins. It is unrelated to a cluster's
   * epochs.
   * @default The current time in Unix seconds.
   */
  readonly epoch?: number | undefined;
  /**
   * The client of the forge, which the caller closes. Without a forge, a `highest-epoch` agent runs alone and leads.
   */
  readonly forge?: ForgeClient | undefined;
  /** @default 60000 */
  readonly heartbeatIntervalMs?: number | undefined;
  /** How long a peer stays active without a heartbeat. @default 300000 */
  readonly staleAfterMs?: number | undefined;
  /** The time between elections, each of which is reported to the forge. @default 180000 */
  readonly electionIntervalMs?: number | undefined;
  /** Returns the state of this agent's engine, which affects its rank and is reported. It is called often. */
  readonly workload?: (() => Workload) | undefined;
  readonly log?: Log | undefined;
}

export interface HighestEpochOptions extends ElectionOptions {
  /** How often the forge is asked who leads. @default 10000 */
  readonly leaderPollIntervalMs?: number | undefined;
  /**
   * Whether this agent leads while it cannot reach the forge. Several agents can then lead at once, each with a fencing
   * token of its own.
   * @default false
   */
  readonly selfElection?: boolean | undefined;
}

export interface ConsensusLeaseOptions extends ElectionOptions {
  /** A client of a cluster with total order. The caller closes it after `stop`. */
  readonly client: Client;
  /** How long leadership outlives an agent that has died. @default 10 */
  readonly leaseTtlSeconds?: number | undefined;
  /** How long a better candidate must have been waiting before the leader resigns. @default Twice its lease TTL. */
  readonly takeoverDelayMs?: number | undefined;
}
