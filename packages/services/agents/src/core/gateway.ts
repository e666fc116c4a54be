import { checkOptions } from '@hypersync/base/options';
import type { AgentHost } from './agent-host.ts';
import {
  checkHandler,
  checkName,
  checkQuery,
  checkSpec,
  envelopeOf,
  REQUEST_OPTIONS,
  SEND_OPTIONS,
  WATCH_OPTIONS,
} from './checks.ts';
import { idTaken } from './errors.ts';
import type { Network } from './network.ts';
import type {
  AgentGateway,
  AgentHandler,
  AgentInfo,
  AgentPage,
  AgentQuery,
  AgentSpec,
  CloseReceipt,
  GroupReceipt,
  Payload,
  RequestOptions,
  SendOptions,
  AgentWatchOptions,
} from './types.ts';
import { watchPresence } from './watch.ts';

/** A gateway on either kind of network. It checks each call, and orders the steps of closing. */
export class Gateway implements AgentGateway {
  readonly id: string;
  readonly #host: AgentHost;
  readonly #network: Network;
  #closed: Promise<CloseReceipt> | null = null;

  constructor(host: AgentHost, network: Network) {
    this.id = host.id;
    this.#host = host;
    this.#network = network;
  }

  async register(agent: AgentSpec, handler: AgentHandler): Promise<void> {
    this.#host.assertOpen();
    const profile = checkSpec(agent);
    checkHandler(handler);
    if (this.#host.agents.get(agent.id) !== undefined) throw idTaken(agent.id);
    return this.#network.register(agent.id, profile, handler);
  }

  async unregister(id: string): Promise<boolean> {
    this.#host.assertUsable();
    checkName(id, 'agent ID');
    return this.#network.unregister(id);
  }

  async lookup(id: string): Promise<AgentInfo | null> {
    this.#host.assertUsable();
    checkName(id, 'agent ID');
    const agent = this.#network.isServing ? this.#host.agents.get(id) : undefined;
    return agent === undefined ? this.#network.lookup(id) : this.#host.describe(agent);
  }

  async find(query: AgentQuery = {}): Promise<AgentPage> {
    this.#host.assertUsable();
    return this.#network.find(checkQuery(query));
  }

  watch(options: AgentWatchOptions = {}): AsyncIterableIterator<AgentInfo> {
    this.#host.assertOpen();
    checkOptions('gateway.watch', options, WATCH_OPTIONS);
    if (options.capability !== undefined) checkName(options.capability, 'capability');
    return watchPresence(this.#host, this.#network, options);
  }

  // This method is not `async`, because that would double the number of promises for each message.
  send(to: string, payload: Payload, options: SendOptions = {}): Promise<void> {
    try {
      this.#host.assertUsable();
      checkOptions('gateway.send', options, SEND_OPTIONS);
      return this.#network.send(envelopeOf(to, 'agent ID', payload, options));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async request(to: string, payload: Payload, options: RequestOptions = {}): Promise<Uint8Array> {
    this.#host.assertUsable();
    checkOptions('gateway.request', options, REQUEST_OPTIONS);
    const envelope = envelopeOf(to, 'agent ID', payload, options);
    return this.#host.requests.run(to, options.timeoutMs ?? this.#host.settings.timeoutMs, (id, deadline) =>
      this.#network.request(envelope, id, deadline),
    );
  }

  async publish(group: string, payload: Payload, options: SendOptions = {}): Promise<GroupReceipt> {
    this.#host.assertUsable();
    checkOptions('gateway.publish', options, SEND_OPTIONS);
    return this.#network.publish(envelopeOf(group, 'group name', payload, options));
  }

  async metrics(): Promise<string> {
    const { renderMetrics } = await import('./metrics.ts');
    return renderMetrics(this.#host, this.#network);
  }

  close(): Promise<CloseReceipt> {
    this.#host.releaseCallingHandler();
    return (this.#closed ??= this.#close());
  }

  /** The gateway keeps its IDs while it drains, so that a successor cannot overtake the messages that it holds. */
  async #close(): Promise<CloseReceipt> {
    const abandoned = await this.#host.close(() => this.#network.isIdle);
    await this.#network.close();
    return { abandoned };
  }
}
