import { codes, HyperSyncError } from '@hypersync/base';
import { checkOptions } from '@hypersync/base/options';
import type { Msg, NatsConnection } from '@nats-io/transport-node';
import { AgentHost, pageOf, type HostSettings } from '../core/agent-host.ts';
import {
  checkHandler,
  checkInteger,
  checkName,
  checkQuery,
  checkSpec,
  envelopeOf,
  MAX_TIMEOUT_MS,
  type CheckedQuery,
  REQUEST_OPTIONS,
  SEND_OPTIONS,
} from '../core/checks.ts';
import { idTaken } from '../core/errors.ts';
import type {
  AgentGateway,
  AgentHandler,
  AgentInfo,
  AgentPage,
  AgentQuery,
  AgentSpec,
  GroupReceipt,
  NatsOptions,
  Payload,
  RequestOptions,
  SendOptions,
} from '../core/types.ts';
import { connectTo, unavailable } from './connection.ts';
import { Directory } from './directory.ts';
import { Inbox } from './inbox.ts';
import { Links } from './links.ts';
import { Presence } from './presence.ts';
import { Router } from './router.ts';
import { Subjects } from './subjects.ts';

/**
 * A gateway on NATS. It uses one connection, three subscriptions and one heartbeat for any number of messaging agents.
 */
export class NatsGateway implements AgentGateway {
  readonly id: string;
  readonly #connection: NatsConnection;
  readonly #subjects: Subjects;
  readonly #directory: Directory;
  readonly #settings: HostSettings;
  readonly #host: AgentHost;
  readonly #presence: Presence;
  readonly #router: Router;
  /** IDs whose registration or removal is in progress. */
  readonly #changing = new Set<string>();
  #closed: Promise<void> | null = null;

  private constructor(connection: NatsConnection, subjects: Subjects, directory: Directory, settings: HostSettings) {
    this.#connection = connection;
    this.#subjects = subjects;
    this.#directory = directory;
    this.#settings = settings;
    this.#host = new AgentHost(settings);
    this.id = this.#host.id;
    this.#presence = new Presence(this.#host, directory, settings.onError);
    this.#router = new Router(directory, new Links(connection, subjects, this.id, settings.timeoutMs));
    const inbox = new Inbox(this.#host, this.#presence, this.#router, settings.onError);
    this.#serve(subjects.inbox(this.id), ({ data }) => inbox.receive(data));
    this.#serve(subjects.query(this.id), (message) =>
      this.#presence.term === null ? null : this.#host.candidates(checkQuery(message.json())),
    );
    void this.#followReconnects();
  }

  static async open(options: NatsOptions, settings: HostSettings): Promise<AgentGateway> {
    const { presenceTtlMs = 30_000 } = options;
    const { timeoutMs } = settings;
    const subjects = new Subjects(options.namespace);
    checkInteger(presenceTtlMs, 'The presence TTL in ms', 1000, MAX_TIMEOUT_MS);
    checkInteger(options.replicas ?? 1, 'The number of replicas', 1, 5);
    const connection = await connectTo(options, timeoutMs);
    try {
      const replicas = options.replicas ?? (connection.info?.cluster === undefined ? 1 : 3);
      const directory = await Directory.open(connection, subjects, {
        timeoutMs,
        presenceTtlMs,
        replicas,
        mayUseFewerReplicas: options.replicas === undefined,
        knownServers: () => connection.info?.connect_urls?.length ?? 0,
      });
      return new NatsGateway(connection, subjects, directory, settings);
    } catch (error) {
      await connection.close();
      throw error;
    }
  }

  async register(agent: AgentSpec, handler: AgentHandler): Promise<void> {
    this.#host.assertOpen();
    const { id } = agent;
    const profile = checkSpec(agent);
    checkHandler(handler);
    if (this.#host.agents.get(id) !== undefined) throw idTaken(id);
    await this.#change(id, async () => {
      await this.#presence.start();
      const { term } = this.#presence;
      if (term !== null) await this.#directory.claim(id, profile, this.id);
      this.#host.assertOpen();
      if (term === null || term !== this.#presence.term)
        throw new HyperSyncError(codes.natsUnavailable, `Cannot register "${id}": the gateway's presence has lapsed.`);
      this.#host.agents.add(id, profile, handler);
    });
  }

  async unregister(id: string): Promise<boolean> {
    this.#host.assertOpen();
    checkName(id, 'agent ID');
    return this.#change(id, () => {
      this.#host.agents.remove(id);
      return this.#directory.release(id, this.id);
    });
  }

  async lookup(id: string): Promise<AgentInfo | null> {
    this.#host.assertOpen();
    checkName(id, 'agent ID');
    const agent = this.#presence.term === null ? undefined : this.#host.agents.get(id);
    return agent === undefined ? this.#directory.lookup(id) : this.#host.describe(agent);
  }

  async find(query: AgentQuery = {}): Promise<AgentPage> {
    this.#host.assertOpen();
    const checked = checkQuery(query);
    const gateways = await this.#directory.onlineGateways();
    // However a gateway fails to answer, the page reports it as unreachable.
    const answers = await Promise.all(gateways.map((gateway) => this.#ask(gateway, checked).catch(() => null)));
    const unreachable = gateways.filter((_, i) => answers[i] === null);
    return pageOf(
      answers.flatMap((answer) => answer ?? []),
      checked.limit,
      unreachable,
    );
  }

  // This method is not `async`, because that would double the number of promises for each message.
  send(to: string, payload: Payload, options: SendOptions = {}): Promise<void> {
    try {
      this.#host.assertOpen();
      checkOptions('gateway.send', options, SEND_OPTIONS);
      const { from, payload: copy } = envelopeOf(to, 'agent ID', payload, options);
      return this.#router.toAgent({ kind: 'direct', to, from, requestId: 0, payload: copy });
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async request(to: string, payload: Payload, options: RequestOptions = {}): Promise<Uint8Array> {
    this.#host.assertOpen();
    checkOptions('gateway.request', options, REQUEST_OPTIONS);
    const envelope = envelopeOf(to, 'agent ID', payload, options);
    return this.#host.requests.run(to, options.timeoutMs ?? this.#settings.timeoutMs, (requestId) =>
      this.#router.toAgent({ kind: 'request', requestId, ...envelope }),
    );
  }

  async publish(group: string, payload: Payload, options: SendOptions = {}): Promise<GroupReceipt> {
    this.#host.assertOpen();
    checkOptions('gateway.publish', options, SEND_OPTIONS);
    return this.#router.toGroup({ kind: 'group', requestId: 0, ...envelopeOf(group, 'group name', payload, options) });
  }

  close(): Promise<void> {
    this.#host.close();
    return (this.#closed ??= this.#presence.stop().then(() => this.#connection.close()));
  }

  /** Renews the presence after each reconnect, until the connection is closed. */
  async #followReconnects(): Promise<void> {
    for await (const { type } of this.#connection.status()) if (type === 'reconnect') this.#presence.renewSoon();
  }

  async #change<T>(id: string, change: () => Promise<T>): Promise<T> {
    if (this.#changing.has(id)) throw idTaken(id);
    this.#changing.add(id);
    try {
      return await change();
    } finally {
      this.#changing.delete(id);
    }
  }

  /**
   * Asks a gateway for its candidates for a page. Rejects if the gateway is silent or not serving, or its answer is
   * malformed.
   */
  async #ask(gateway: string, query: CheckedQuery): Promise<AgentInfo[]> {
    const options = { timeout: this.#settings.timeoutMs };
    const reply = await this.#connection.request(this.#subjects.query(gateway), JSON.stringify(query), options);
    return reply.json<AgentSpec[]>().map(({ id, capabilities, groups }) => ({
      id,
      ...checkSpec({ id, capabilities, groups }),
      gateway,
      presence: 'online',
    }));
  }

  #serve(subject: string, answer: (message: Msg) => unknown): void {
    this.#connection.subscribe(subject, {
      callback: (error, message) => {
        if (error !== null) return this.#settings.onError(unavailable(`Cannot subscribe to ${subject}`, error));
        try {
          message.respond(JSON.stringify(answer(message)));
        } catch {
          // Malformed and overtaken messages are dropped. Their sender gets no acknowledgment.
        }
      },
    });
  }
}
