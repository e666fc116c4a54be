import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { AgentTable, inPageOrder, type HostedAgent } from './agent-table.ts';
import type { CheckedQuery, Envelope, Profile } from './checks.ts';
import { Delivery, type Caller } from './delivery.ts';
import { gatewayClosed } from './errors.ts';
import { isDrained, Mailboxes } from './mailboxes.ts';
import { OpenRequests } from './open-requests.ts';
import type { AgentHandler, AgentInfo, AgentPage } from './types.ts';

const DRAIN_POLL_MS = 10;

/** The options of a gateway, with their defaults applied. */
export interface HostSettings {
  readonly timeoutMs: number;
  readonly drainTimeoutMs: number;
  readonly onError: (error: HyperSyncError) => void;
}

/**
 * What became of a message: a mailbox accepted it, the agent is not on this gateway, or a mailbox limit was reached.
 */
export type DeliveryStatus = 'accepted' | 'absent' | 'full';
export type GroupCounts = readonly [delivered: number, dropped: number];

/** A gateway's own state: the messaging agents in this process, their mailboxes and the open requests. */
export class AgentHost {
  readonly id = randomBytes(12).toString('hex');
  readonly settings: HostSettings;
  readonly agents = new AgentTable();
  readonly requests = new OpenRequests();
  readonly mailboxes: Mailboxes;
  readonly #closing = new AbortController();
  readonly #followers = new Set<() => void>();
  #state: 'open' | 'draining' | 'closed' = 'open';

  constructor(settings: HostSettings) {
    this.settings = settings;
    this.mailboxes = new Mailboxes(settings.onError);
  }

  /** Aborted when the gateway starts to drain. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  assertOpen(): void {
    if (this.#state !== 'open') throw gatewayClosed();
  }

  /** Throws unless the gateway is open, or one of the handlers that it is draining needs it to finish. */
  assertUsable(): void {
    if (this.#state !== 'open' && this.mailboxes.callingAgent === undefined) throw gatewayClosed();
  }

  /** Calls `onChange` whenever the result of `candidates` changes. */
  follow(onChange: () => void): Disposable {
    this.#followers.add(onChange);
    return { [Symbol.dispose]: () => void this.#followers.delete(onChange) };
  }

  add(id: string, profile: Profile, handler: AgentHandler): void {
    this.agents.add(id, profile, handler);
    this.#announce();
  }

  /** Removes an agent at once, drains its mailbox, and resolves to whether it existed. */
  async remove(id: string): Promise<boolean> {
    const agent = this.agents.remove(id);
    if (agent === undefined) return false;
    this.#announce();
    if (agent.mailbox === null) return true;
    if (this.mailboxes.callingAgent === agent) this.releaseCallingHandler();
    await this.#drain(() => isDrained(agent.mailbox));
    this.#abandon([agent]);
    return true;
  }

  /** Stops a drain from waiting for the handler that waits for the drain. One that returns at once keeps its turn. */
  releaseCallingHandler(): void {
    if (this.mailboxes.callingAgent !== undefined) setImmediate(() => this.mailboxes.passCallingHandler());
  }

  describe({ id, profile }: HostedAgent): AgentInfo {
    return { id, capabilities: profile.capabilities, groups: profile.groups, gateway: this.id, presence: 'online' };
  }

  /** Returns this host's candidates for a page. See {@link pageOf}. */
  candidates(query: CheckedQuery): AgentInfo[] {
    return this.#state === 'open' ? this.agents.page(query).map((agent) => this.describe(agent)) : [];
  }

  /** Offers an agent a message from the gateway `origin`. With `caller`, it is a request. */
  deliver(envelope: Envelope, origin: string, caller?: Caller): DeliveryStatus {
    const agent = this.agents.get(envelope.to);
    if (agent === undefined || !this.#admits(origin)) return 'absent';
    return this.mailboxes.offer(agent, new Delivery(envelope, null, caller)) ? 'accepted' : 'full';
  }

  deliverToGroup({ to: group, from, payload }: Envelope, origin: string): GroupCounts {
    const isAdmitted = this.#admits(origin);
    let [delivered, dropped] = [0, 0];
    for (const agent of this.agents.members(group)) {
      if (isAdmitted && this.mailboxes.offer(agent, new Delivery({ to: agent.id, from, payload }, group))) delivered++;
      else dropped++;
    }
    return [delivered, dropped];
  }

  /** Drains every mailbox, waits until the replies have left, and resolves to the number of abandoned messages. */
  async close(isNetworkIdle: () => boolean): Promise<number> {
    this.#state = 'draining';
    this.#closing.abort();
    this.#announce();
    await this.#drain(() => this.mailboxes.areDrained && isNetworkIdle());
    this.#state = 'closed';
    this.requests.close();
    this.agents.clear();
    return this.#abandon(this.mailboxes.busyAgents());
  }

  /** A draining gateway still takes its own messages, because one of its handlers may pass work on to another. */
  #admits(origin: string): boolean {
    return this.#state === 'open' || (this.#state === 'draining' && origin === this.id);
  }

  #announce(): void {
    for (const onChange of this.#followers) onChange();
  }

  async #drain(isDone: () => boolean): Promise<void> {
    const deadline = performance.now() + this.settings.drainTimeoutMs;
    while (!isDone() && performance.now() < deadline) await sleep(DRAIN_POLL_MS);
  }

  /** Discards and reports what these agents have not handled, and returns the number of those messages. */
  #abandon(agents: readonly HostedAgent[]): number {
    const { drainTimeoutMs, onError } = this.settings;
    let total = 0;
    for (const agent of agents) {
      const { id } = agent;
      const stopped = `Agent "${id}" was stopped before it had finished.`;
      const abandoned = this.mailboxes.abandon(agent, new HyperSyncError(codes.agentMessagesAbandoned, stopped));
      if (abandoned === 0) continue;
      total += abandoned;
      const message = `${stopped} After ${drainTimeoutMs} ms, it left ${abandoned} of its messages unhandled.`;
      // If `onError` throws, the gateway must still close.
      queueMicrotask(() =>
        onError(new HyperSyncError(codes.agentMessagesAbandoned, message, { details: { id, abandoned } })),
      );
    }
    return total;
  }
}

/**
 * Builds a page from the candidates of one or more hosts. Each host offers up to `limit` + 1 agents, which shows
 * whether a next page exists.
 */
export function pageOf(candidates: readonly AgentInfo[], limit: number, unreachable: readonly string[]): AgentPage {
  const agents = candidates.toSorted(inPageOrder).slice(0, limit);
  return { agents, next: candidates.length > limit ? agents.at(-1)!.id : null, unreachable };
}
