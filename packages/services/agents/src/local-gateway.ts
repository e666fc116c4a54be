import { checkOptions } from '@hypersync/base/options';
import { AgentHost, pageOf, type HostSettings } from './core/agent-host.ts';
import {
  checkHandler,
  checkName,
  checkQuery,
  checkSpec,
  envelopeOf,
  type Envelope,
  REQUEST_OPTIONS,
  SEND_OPTIONS,
} from './core/checks.ts';
import { idTaken, mailboxFull, unknownAgent } from './core/errors.ts';
import type { Respond } from './core/agent-table.ts';
import type {
  AgentGateway,
  AgentHandler,
  AgentInfo,
  AgentPage,
  AgentQuery,
  AgentSpec,
  GroupReceipt,
  Payload,
  RequestOptions,
  SendOptions,
} from './core/types.ts';

/** A gateway whose messaging agents all run in this process. */
export class LocalGateway implements AgentGateway {
  readonly id: string;
  readonly #host: AgentHost;
  readonly #timeoutMs: number;

  constructor(settings: HostSettings) {
    this.#host = new AgentHost(settings);
    this.#timeoutMs = settings.timeoutMs;
    this.id = this.#host.id;
  }

  async register(agent: AgentSpec, handler: AgentHandler): Promise<void> {
    this.#host.assertOpen();
    const profile = checkSpec(agent);
    checkHandler(handler);
    if (this.#host.agents.get(agent.id) !== undefined) throw idTaken(agent.id);
    this.#host.agents.add(agent.id, profile, handler);
  }

  async unregister(id: string): Promise<boolean> {
    this.#host.assertOpen();
    checkName(id, 'agent ID');
    return this.#host.agents.remove(id);
  }

  async lookup(id: string): Promise<AgentInfo | null> {
    this.#host.assertOpen();
    checkName(id, 'agent ID');
    const agent = this.#host.agents.get(id);
    return agent === undefined ? null : this.#host.describe(agent);
  }

  async find(query: AgentQuery = {}): Promise<AgentPage> {
    this.#host.assertOpen();
    const checked = checkQuery(query);
    return pageOf(this.#host.candidates(checked), checked.limit, []);
  }

  async send(to: string, payload: Payload, options: SendOptions = {}): Promise<void> {
    this.#host.assertOpen();
    checkOptions('gateway.send', options, SEND_OPTIONS);
    this.#deliver(envelopeOf(to, 'agent ID', payload, options));
  }

  async request(to: string, payload: Payload, options: RequestOptions = {}): Promise<Uint8Array> {
    this.#host.assertOpen();
    checkOptions('gateway.request', options, REQUEST_OPTIONS);
    const envelope = envelopeOf(to, 'agent ID', payload, options);
    const { requests } = this.#host;
    return requests.run(to, options.timeoutMs ?? this.#timeoutMs, async (id) =>
      this.#deliver(envelope, (outcome) => requests.settle(id, outcome)),
    );
  }

  async publish(group: string, payload: Payload, options: SendOptions = {}): Promise<GroupReceipt> {
    this.#host.assertOpen();
    checkOptions('gateway.publish', options, SEND_OPTIONS);
    const [delivered, dropped] = this.#host.deliverToGroup(envelopeOf(group, 'group name', payload, options));
    return { delivered, dropped, unreachable: [] };
  }

  async close(): Promise<void> {
    this.#host.close();
  }

  #deliver(envelope: Envelope, respond?: Respond): void {
    const status = this.#host.deliver(envelope, respond);
    if (status === 'absent') throw unknownAgent(envelope.to);
    if (status === 'full') throw mailboxFull(envelope.to);
  }
}
