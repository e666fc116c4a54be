import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { GroupCounts } from '../core/agent-host.ts';
import { mailboxFull, unknownAgent } from '../core/errors.ts';
import { sizeOf } from '../core/mailboxes.ts';
import type { GroupReceipt } from '../core/types.ts';
import type { Result, WireMessage } from './batch.ts';
import type { Directory } from './directory.ts';
import type { Links } from './links.ts';

interface Pending {
  readonly message: WireMessage;
  /** Ends the call, with an error or with success. */
  readonly finish: (error?: unknown) => void;
}

/**
 * Routes outgoing messages to the gateways of their messaging agents. It keeps the messages in order during lookups,
 * and bounds their total size.
 */
export class Router {
  readonly #directory: Directory;
  readonly #links: Links;
  /** The gateway of each agent that was addressed before. */
  readonly #routes = new Map<string, string>();
  /** Messages that wait for the lookup of their agent. */
  readonly #unrouted = new Map<string, Pending[]>();
  #lastListing: Promise<unknown> = Promise.resolve();
  #nextListing: Promise<string[]> | null = null;
  #bytes = 0;

  constructor(directory: Directory, links: Links) {
    this.#directory = directory;
    this.#links = links;
  }

  get isIdle(): boolean {
    return this.#bytes === 0;
  }

  /** Resolves when the agent's mailbox has accepted the message. */
  toAgent(message: WireMessage): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#reserve(message);
      const finish = (error?: unknown): void => {
        this.#bytes -= sizeOf(message);
        if (error === undefined) resolve();
        else reject(error);
      };
      const gateway = this.#routes.get(message.to);
      if (gateway === undefined) this.#lookUp({ message, finish });
      else this.#forward(gateway, { message, finish }, 'cached');
    });
  }

  async toGroup(message: WireMessage): Promise<GroupReceipt> {
    this.#reserve(message);
    try {
      const gateways = await this.#listGateways();
      const results = await Promise.all(gateways.map((gateway) => this.#push(gateway, message)));
      const counts = results.filter((result): result is GroupCounts => typeof result !== 'string');
      return {
        delivered: counts.reduce((sum, [delivered]) => sum + delivered, 0),
        dropped: counts.reduce((sum, [, dropped]) => sum + dropped, 0),
        unreachable: gateways.filter((_, i) => typeof results[i] === 'string'),
      };
    } finally {
      this.#bytes -= sizeOf(message);
    }
  }

  /** Sends a reply to the gateway that asked. If it is lost, the request times out. */
  async toGateway(gateway: string, message: WireMessage): Promise<void> {
    this.#reserve(message);
    await this.#push(gateway, message);
    this.#bytes -= sizeOf(message);
  }

  #push(gateway: string, message: WireMessage): Promise<Result | 'unknown'> {
    return new Promise((settle) => this.#links.push(gateway, { message, settle }));
  }

  #reserve(message: WireMessage): void {
    if (this.#bytes + sizeOf(message) > LIMITS.gatewayOutboundBytes)
      throw new HyperSyncError(codes.agentQueueFull, "The gateway's queue of outgoing messages is full.");
    this.#bytes += sizeOf(message);
  }

  /** Lists the gateways as of a time after this call. Concurrent callers share a listing and resume in order. */
  #listGateways(): Promise<string[]> {
    if (this.#nextListing !== null) return this.#nextListing;
    const listing = this.#lastListing.then(() => {
      this.#nextListing = null;
      return this.#directory.onlineGateways();
    });
    // The callers get the error through `listing`. The next listing only needs to know that this one has ended.
    this.#lastListing = listing.catch(() => undefined);
    return (this.#nextListing = listing);
  }

  #lookUp(pending: Pending): void {
    const { to } = pending.message;
    if (this.#unrouted.get(to)?.push(pending) === undefined) void this.#resolve(to, [pending]);
  }

  async #resolve(to: string, waiting: Pending[]): Promise<void> {
    this.#unrouted.set(to, waiting);
    try {
      const agent = await this.#directory.lookup(to);
      if (agent === null) throw unknownAgent(to);
      if (agent.presence === 'offline') throw offline(to);
      if (this.#routes.size >= LIMITS.gatewayRoutes) this.#routes.clear();
      this.#routes.set(to, agent.gateway);
      for (const pending of waiting) this.#forward(agent.gateway, pending, 'fresh');
    } catch (error) {
      for (const { finish } of waiting) finish(error);
    }
    this.#unrouted.delete(to);
  }

  /** Sends a message to a gateway. If a cached route is out of date, the agent is looked up once more. */
  #forward(gateway: string, pending: Pending, route: 'cached' | 'fresh'): void {
    const { message, finish } = pending;
    const settle = (result: Result | 'unknown'): void => {
      if (result === 'accepted') return finish();
      if (result === 'full') return finish(mailboxFull(message.to));
      this.#routes.delete(message.to);
      if (result !== 'absent') finish(unacknowledged(message.to));
      else if (route === 'cached') this.#lookUp(pending);
      else finish(offline(message.to));
    };
    this.#links.push(gateway, { message, settle });
  }
}

const offline = (id: string): HyperSyncError =>
  new HyperSyncError(codes.agentOffline, `The gateway of agent "${id}" is offline or unreachable.`);

const unacknowledged = (id: string): HyperSyncError =>
  new HyperSyncError(codes.agentOutcomeUnknown, `The gateway of agent "${id}" did not acknowledge the message.`);
