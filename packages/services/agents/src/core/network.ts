import type { CheckedQuery, Envelope, Profile } from './checks.ts';
import type { AgentHandler, AgentInfo, AgentPage, GroupReceipt } from './types.ts';

/** How a gateway reaches the registry and the agents in it. Every argument has been checked. */
export interface Network {
  /** Whether the gateway is known to hold the IDs of its agents. */
  readonly isServing: boolean;
  /** Whether every outgoing message and every change of the registry has had its answer. */
  readonly isIdle: boolean;
  /** Takes an ID, and adds the agent to the host. */
  register(id: string, profile: Profile, handler: AgentHandler): Promise<void>;
  /** Removes an agent from the host, and gives up its ID. */
  unregister(id: string): Promise<boolean>;
  /** Looks up an agent that this gateway does not serve. */
  lookup(id: string): Promise<AgentInfo | null>;
  find(query: CheckedQuery): Promise<AgentPage>;
  /** Calls `onChange` whenever agents may have arrived or left, until the result is disposed of. */
  follow(onChange: () => void): Disposable;
  send(envelope: Envelope): Promise<void>;
  /** Sends one of the host's open requests. `deadline` is a value of `performance.now()`. */
  request(envelope: Envelope, requestId: number, deadline: number): Promise<void>;
  publish(envelope: Envelope): Promise<GroupReceipt>;
  close(): Promise<void>;
}
