import { setTimeout as sleep } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { headers, type Msg, type NatsConnection } from '@nats-io/transport-node';
import { pageOf, type AgentHost } from '../core/agent-host.ts';
import {
  checkInteger,
  checkQuery,
  checkSpec,
  MAX_TIMEOUT_MS,
  type CheckedQuery,
  type Envelope,
  type Profile,
} from '../core/checks.ts';
import { idTaken } from '../core/errors.ts';
import type { Network } from '../core/network.ts';
import type { AgentHandler, AgentInfo, AgentPage, AgentSpec, GroupReceipt, NatsOptions } from '../core/types.ts';
import { CLOCK_HEADER } from './batch.ts';
import { connectTo, unavailable } from './connection.ts';
import { Directory } from './directory.ts';
import { Inbox } from './inbox.ts';
import { Links } from './links.ts';
import { Presence } from './presence.ts';
import { Router } from './router.ts';
import { Subjects } from './subjects.ts';

/** How often a watch lists the agents without a notice. A gateway that has crashed, or is of 0.5.0, sends none. */
const LISTINGS_PER_TTL = 6;

/** A gateway's network on NATS. It uses one connection and one heartbeat for any number of messaging agents. */
export class NatsNetwork implements Network {
  readonly #connection: NatsConnection;
  readonly #subjects: Subjects;
  readonly #directory: Directory;
  readonly #host: AgentHost;
  readonly #presence: Presence;
  readonly #router: Router;
  /** IDs whose registration or removal is in progress. */
  readonly #changing = new Set<string>();
  #isNoticeDue = false;
  #isConnected = true;

  private constructor(connection: NatsConnection, subjects: Subjects, directory: Directory, host: AgentHost) {
    this.#connection = connection;
    this.#subjects = subjects;
    this.#directory = directory;
    this.#host = host;
    this.#presence = new Presence(host, directory);
    this.#router = new Router(directory, new Links(connection, subjects, host.id, host.settings.timeoutMs));
    const inbox = new Inbox(host, this.#presence, this.#router);
    this.#serve(subjects.inbox(host.id), ({ data }) => inbox.receive(data));
    this.#serve(subjects.query(host.id), (message) =>
      this.#presence.term === null ? null : host.candidates(checkQuery(message.json())),
    );
    this.#serve(subjects.liveness(host.id), () => (host.closing.aborted ? 'closing' : 'open'));
    host.follow(() => this.#announceSoon());
    void this.#followConnection();
  }

  static async open(options: NatsOptions, host: AgentHost): Promise<NatsNetwork> {
    const { presenceTtlMs = 30_000 } = options;
    const { timeoutMs } = host.settings;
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
      return new NatsNetwork(connection, subjects, directory, host);
    } catch (error) {
      await connection.close();
      throw error;
    }
  }

  get isServing(): boolean {
    return this.#presence.isInForce;
  }

  get isIdle(): boolean {
    return this.#router.isIdle && this.#changing.size === 0;
  }

  register(id: string, profile: Profile, handler: AgentHandler): Promise<void> {
    return this.#change(id, async () => {
      await this.#presence.start();
      const { term } = this.#presence;
      if (term !== null) await this.#directory.claim(id, profile, this.#host.id);
      this.#host.assertOpen();
      if (term === null || term !== this.#presence.term)
        throw new HyperSyncError(codes.natsUnavailable, `Cannot register "${id}": the gateway's presence has lapsed.`);
      this.#host.add(id, profile, handler);
    });
  }

  unregister(id: string): Promise<boolean> {
    return this.#change(id, async () => {
      await this.#host.remove(id);
      return this.#directory.release(id, this.#host.id);
    });
  }

  lookup(id: string): Promise<AgentInfo | null> {
    return this.#directory.lookup(id);
  }

  async find(query: CheckedQuery): Promise<AgentPage> {
    const gateways = await this.#directory.onlineGateways();
    // However a gateway fails to answer, the page reports it as unreachable.
    const answers = await Promise.all(gateways.map((gateway) => this.#ask(gateway, query).catch(() => null)));
    const unreachable = gateways.filter((_, i) => answers[i] === null);
    return pageOf(
      answers.flatMap((answer) => answer ?? []),
      query.limit,
      unreachable,
    );
  }

  follow(onChange: () => void): Disposable {
    const following = new DisposableStack();
    const notices = this.#connection.subscribe(this.#subjects.changes, { callback: onChange });
    following.defer(() => notices.unsubscribe());
    following.use(setInterval(onChange, this.#directory.presenceTtlMs / LISTINGS_PER_TTL).unref());
    return following;
  }

  send({ to, from, payload }: Envelope): Promise<void> {
    return this.#router.toAgent({ kind: 'direct', to, from, requestId: 0, payload });
  }

  request(envelope: Envelope, requestId: number, deadline: number): Promise<void> {
    return this.#router.toAgent({ kind: 'request', requestId, deadline, ...envelope });
  }

  publish(envelope: Envelope): Promise<GroupReceipt> {
    return this.#router.toGroup({ kind: 'group', requestId: 0, ...envelope });
  }

  /** Gives up the presence, and answers the batches that are on their way, so that no sender is left in doubt. */
  async close(): Promise<void> {
    // Whatever keeps the connection from draining, it is closed below.
    const left = this.#presence.stop().then(() => this.#connection.drain().catch(() => undefined));
    if (this.#isConnected) await Promise.race([left, sleep(this.#host.settings.timeoutMs, undefined, { ref: false })]);
    await this.#connection.close();
  }

  async #followConnection(): Promise<void> {
    for await (const { type } of this.#connection.status()) {
      if (type !== 'disconnect' && type !== 'reconnect') continue;
      this.#isConnected = type === 'reconnect';
      if (this.#isConnected) this.#presence.renewSoon();
      else this.#presence.suspend();
    }
  }

  /** Tells the watchers that this gateway's agents have changed, once for all changes in a turn of the event loop. */
  #announceSoon(): void {
    if (this.#isNoticeDue) return;
    this.#isNoticeDue = true;
    setImmediate(() => {
      this.#isNoticeDue = false;
      if (!this.#connection.isClosed() && !this.#connection.isDraining())
        this.#connection.publish(this.#subjects.changes);
    });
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
    const options = { timeout: this.#host.settings.timeoutMs };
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
        if (error !== null) return this.#host.settings.onError(unavailable(`Cannot subscribe to ${subject}`, error));
        try {
          const [body, clock] = [JSON.stringify(answer(message)), headers()];
          clock.set(CLOCK_HEADER, String(performance.now()));
          message.respond(body, { headers: clock });
        } catch {
          // Malformed and overtaken messages are dropped. Their sender gets no acknowledgment.
        }
      },
    });
  }
}
