/** @file What the container handover shares with the elections, the forge and other agents. */

/** The states of a federation agent's container engine. `off` means that the agent is configured without one. */
export const ENGINE_STATES = ['available', 'unavailable', 'off'] as const;
export type EngineState = (typeof ENGINE_STATES)[number];

export const DEPLOY_OUTCOMES = ['deployed', 'failed', 'removed'] as const;

/** The state of a container that the environment should run, but that its leader cannot start. */
export const MISSING = 'missing';

/** A container of the environment on an agent's engine. */
export interface ContainerSummary {
  readonly name: string;
  readonly image: string;
  /** The state as the engine names it, such as `running` or `exited`, or else `MISSING`. */
  readonly state: string;
}

/** A deploy that has ended. It holds no value that could be a secret. */
export interface DeploySummary {
  /** Random, so that a deploy that is reported twice is listed once. */
  readonly id: string;
  /** An ISO 8601 time by the agent's clock. */
  readonly at: string;
  readonly node: string;
  readonly fencingToken: number;
  readonly name: string;
  readonly image: string;
  readonly outcome: (typeof DEPLOY_OUTCOMES)[number];
  /** The error code of a failed deploy. */
  readonly code: string | null;
}

/** The state of an agent's engine at its latest check. */
export interface Workload {
  readonly engine: EngineState;
  /** In alphabetical order, at most `LIMITS.federationContainers`. A witness lists those on its engine too. */
  readonly containers: readonly ContainerSummary[];
  /** The deploys of this process, newest first, at most `LIMITS.federationDeploys`. */
  readonly deploys: readonly DeploySummary[];
}

/**
 * What an environment should run, kept outside the engines so that a leader on another host can start it. There are at
 * most `LIMITS.federationContainers` records, each a text of at most `LIMITS.deploymentRecordBytes` that the store does
 * not interpret. A write throws HS-2544 unless its fencing token is that of the environment's leader.
 */
export interface DeploymentStore {
  /** Returns the records by the names of their containers. */
  list(): Promise<ReadonlyMap<string, string>>;
  put(name: string, record: string, fencingToken: number): Promise<void>;
  delete(name: string, fencingToken: number): Promise<void>;
}
