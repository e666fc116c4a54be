import type { HyperSyncError } from '@hypersync/base';

/** The content of a message. Text is sent as UTF-8. */
export type Payload = Uint8Array | string;

/** What a messaging agent registers with. */
export interface AgentSpec {
  readonly id: string;
  /** What the agent can do. `find` selects agents by these names. */
  readonly capabilities?: readonly string[] | undefined;
  /** The groups whose messages the agent receives. */
  readonly groups?: readonly string[] | undefined;
}

/** A registered agent, as `lookup` and `find` report it. */
export interface AgentInfo {
  readonly id: string;
  readonly capabilities: readonly string[];
  readonly groups: readonly string[];
  /** The ID of the gateway that registered the agent. */
  readonly gateway: string;
  readonly presence: 'online' | 'offline';
}

/** A message as a handler receives it. */
export interface AgentMessage {
  readonly kind: 'direct' | 'group' | 'request';
  /** The receiving agent, so that many agents can share one handler. */
  readonly to: string;
  /** The name that the sender gave. It is not authenticated. */
  readonly from: string | null;
  readonly group: string | null;
  /** The members of a group share these bytes, so a handler must not change them. */
  readonly payload: Uint8Array;
  /**
   * Aborts when the caller of a request stops waiting, or when a drain runs out of time. It is a getter, so a copy of
   * the message does not have it.
   */
  readonly signal: AbortSignal;
}

/**
 * Handles an agent's messages, one at a time. For a request, a returned string or byte array is the reply, and null or
 * undefined is an empty reply. Any other result fails the request.
 */
export type AgentHandler = (message: AgentMessage) => unknown;

/** The filter and the paging of `find`. */
export interface AgentQuery {
  readonly capability?: string | undefined;
  /** The page size. @default 100 */
  readonly limit?: number | undefined;
  /** The `next` of the previous page. */
  readonly after?: string | undefined;
}

/** One page of the result of `find`. */
export interface AgentPage {
  readonly agents: readonly AgentInfo[];
  /** The value of `after` for the next page, or null on the last page. */
  readonly next: string | null;
  /** Online gateways that did not answer. Their agents are missing from the page. */
  readonly unreachable: readonly string[];
}

/** The result of `publish`. */
export interface GroupReceipt {
  /** Members whose mailbox accepted the message. */
  readonly delivered: number;
  /** Members whose mailbox was full, or whose gateway was closing. */
  readonly dropped: number;
  /** Online gateways that did not acknowledge the message. Their members may or may not receive it. */
  readonly unreachable: readonly string[];
}

/** The filter and the end of `watch`. */
export interface AgentWatchOptions {
  readonly capability?: string | undefined;
  /** Ends the iteration. */
  readonly signal?: AbortSignal | undefined;
}

/** The result of `close`. */
export interface CloseReceipt {
  /** Accepted messages that were not handled within `drainTimeoutMs`. */
  readonly abandoned: number;
}

export interface SendOptions {
  readonly from?: string | undefined;
}

export interface RequestOptions extends SendOptions {
  /** How long to wait for the reply, in ms. The default is the gateway's `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
}

/** Hosts agents and routes their messages. Every message is delivered at most once. */
export interface AgentGateway {
  readonly id: string;
  /**
   * Registers an agent on this gateway. Takes the ID from a gateway that has crashed, and waits for one that is
   * closing. Rejects with HS-2701 if a running agent has the ID.
   */
  register(agent: AgentSpec, handler: AgentHandler): Promise<void>;
  /**
   * Removes an agent of this gateway or an offline agent, and resolves to whether it existed. It first drains the
   * agent's mailbox, as `close` does. Rejects with HS-2701 if the agent is online on another gateway.
   */
  unregister(id: string): Promise<boolean>;
  lookup(id: string): Promise<AgentInfo | null>;
  /** Lists online agents in a stable order that is not alphabetical. */
  find(query?: AgentQuery): Promise<AgentPage>;
  /**
   * Yields the online agents, and then each agent that arrives or leaves, with its new `presence`. Changes that cancel
   * each other within moments may be skipped. It ends when the gateway closes.
   */
  watch(options?: AgentWatchOptions): AsyncIterableIterator<AgentInfo>;
  /**
   * Resolves when the agent's mailbox has accepted the message. Accepted messages from one gateway to one agent are
   * handled in the order of the calls. HS-2702, HS-2703 and HS-2704 mean that nothing was delivered; after HS-2705 the
   * outcome is unknown.
   */
  send(to: string, payload: Payload, options?: SendOptions): Promise<void>;
  /** Sends a message like `send`, and resolves to the handler's reply. A request that has timed out is not started. */
  request(to: string, payload: Payload, options?: RequestOptions): Promise<Uint8Array>;
  /** Offers a message to each online member of a group. Group messages from one gateway keep their order. */
  publish(group: string, payload: Payload, options?: SendOptions): Promise<GroupReceipt>;
  /** Resolves to this gateway's metrics in the Prometheus text format. */
  metrics(): Promise<string>;
  /**
   * Refuses new messages, handles the accepted ones, takes the agents offline and fails the requests that are still
   * open. Messages that are left after `drainTimeoutMs` are discarded, and reported to `onError` as HS-2711.
   */
  close(): Promise<CloseReceipt>;
}

/** How to reach NATS. Credentials and certificates are given as content, not as paths. */
export interface NatsOptions {
  /** `nats://HOST:PORT` or `tls://HOST:PORT`, in order of preference. The gateway connects to no other server. */
  readonly servers: readonly string[];
  /** Separates independent registries in one NATS account. @default 'default' */
  readonly namespace?: string | undefined;
  readonly token?: string | undefined;
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  /** A user's JWT and NKey seed, in the format of a `.creds` file. */
  readonly creds?: string | undefined;
  /** PEM certificates to trust instead of the system's. Setting `ca` or `cert` requires TLS. */
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** How long a silent gateway stays online, in ms. It applies when the namespace is created. @default 30000 */
  readonly presenceTtlMs?: number | undefined;
  /** Copies of the registry. It applies when the namespace is created. The default is 3 in a cluster, otherwise 1. */
  readonly replicas?: number | undefined;
}

/** The options of `openGateway`. */
export interface GatewayOptions {
  readonly nats?: NatsOptions | undefined;
  /** Timeout for a reply and for each exchange with NATS, in ms. @default 5000 */
  readonly timeoutMs?: number | undefined;
  /** How long `close` and `unregister` wait for accepted messages to be handled, in ms. @default 20000 */
  readonly drainTimeoutMs?: number | undefined;
  /** Receives errors that no call can report, such as a failed handler. The default emits a process warning. */
  readonly onError?: ((error: HyperSyncError) => void) | undefined;
}
