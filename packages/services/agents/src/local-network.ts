import { pageOf, type AgentHost } from './core/agent-host.ts';
import type { CheckedQuery, Envelope, Profile } from './core/checks.ts';
import type { Caller } from './core/delivery.ts';
import { mailboxFull, unknownAgent } from './core/errors.ts';
import type { Network } from './core/network.ts';
import type { AgentHandler, AgentPage, GroupReceipt } from './core/types.ts';

/** The network of a gateway whose messaging agents all run in this process. */
export class LocalNetwork implements Network {
  readonly isServing = true;
  readonly isIdle = true;
  readonly #host: AgentHost;

  constructor(host: AgentHost) {
    this.#host = host;
  }

  async register(id: string, profile: Profile, handler: AgentHandler): Promise<void> {
    this.#host.add(id, profile, handler);
  }

  unregister(id: string): Promise<boolean> {
    return this.#host.remove(id);
  }

  async lookup(): Promise<null> {
    return null;
  }

  async find(query: CheckedQuery): Promise<AgentPage> {
    return pageOf(this.#host.candidates(query), query.limit, []);
  }

  follow(onChange: () => void): Disposable {
    return this.#host.follow(onChange);
  }

  async send(envelope: Envelope, caller?: Caller): Promise<void> {
    const status = this.#host.deliver(envelope, this.#host.id, caller);
    if (status === 'absent') throw unknownAgent(envelope.to);
    if (status === 'full') throw mailboxFull(envelope.to);
  }

  request(envelope: Envelope, requestId: number, deadline: number): Promise<void> {
    return this.send(envelope, { deadline, respond: (outcome) => this.#host.requests.settle(requestId, outcome) });
  }

  async publish(envelope: Envelope): Promise<GroupReceipt> {
    const [delivered, dropped] = this.#host.deliverToGroup(envelope, this.#host.id);
    return { delivered, dropped, unreachable: [] };
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}
