import type { Client } from '@hypersync/client';
import type { HandoverOptions } from '../containers/handover.ts';
import type { ConsensusLeaseOptions, HighestEpochOptions } from '../election/election.ts';
import type { ForgeClientOptions } from '../protocol/forge-client.ts';
import type { ElectionMethod } from '../protocol/messages.ts';
import type { Seals } from '../protocol/signing.ts';
import type { Role } from '../role/role.ts';

/** Where a federation agent listens unless it is configured otherwise. */
export const DEFAULT_AGENT_LISTEN = { host: '127.0.0.1', port: 7878 } as const;

type ElectionSettings = Omit<
  HighestEpochOptions & ConsensusLeaseOptions,
  'role' | 'address' | 'forge' | 'client' | 'workload'
>;

/** The options of `startAgent`. */
export interface AgentOptions extends ElectionSettings {
  /** The agent's name, which must be unique in the environment. */
  readonly nodeId: string;
  /** @default 'consensus-lease' if there is a `client`, and otherwise 'highest-epoch' */
  readonly method?: ElectionMethod | undefined;
  /** The cluster that grants the lease. The caller closes it after the agent has stopped. */
  readonly client?: Client | undefined;
  /**
   * The forge to report to, which requires `seals`. With neither a forge nor a cluster, the agent runs alone and leads.
   */
  readonly forge?: Omit<ForgeClientOptions, 'seals'> | undefined;
  /**
   * The federation secrets, which sign messages to the forge and verify signed deploys. Call `seals.replace()` to
   * rotate them.
   */
  readonly seals?: Seals | undefined;
  /** If false, the agent stands for no election and stays a witness. @default true */
  readonly consensusEnabled?: boolean | undefined;
  /**
   * If false, the forge is told nothing. With `highest-epoch`, the agent then stays a witness, because the forge elects
   * only agents that it hears.
   * @default true
   */
  readonly heartbeatEnabled?: boolean | undefined;
  /** Port 0 picks a free port. @default Port 7878 of 127.0.0.1, or a free port if that is taken. */
  readonly listen?: { readonly host: string; readonly port: number } | undefined;
  /** The URL at which other hosts reach this agent. @default The URL that it listens at. */
  readonly advertise?: string | undefined;
  /** The PEM certificate chain and key with which to serve HTTPS. */
  readonly tls?: { readonly cert: string; readonly key: string } | undefined;
  /** Returns the bearer tokens that `POST /deploy` accepts. It is called for each request. */
  readonly deployTokens?: (() => readonly string[]) | undefined;
  /** The settings of container handover. Without them, the agent uses no container engine. */
  readonly handover?: Omit<HandoverOptions, 'environment' | 'nodeId' | 'role' | 'log'> | undefined;
  /** Called and awaited before the agent joins the election, so that hooks added here see the first promotion. */
  readonly prepare?: ((role: Role) => void) | undefined;
  /** Cancels the start. It has no effect once the agent has started. */
  readonly signal?: AbortSignal | undefined;
}
