import { codes, HyperSyncError, isHyperSyncError, LIMITS } from '@hypersync/base';
import {
  JetStreamApiCodes,
  JetStreamApiError,
  jetstreamManager,
  StorageType,
  type JetStreamClient,
  type JetStreamManager,
  type StreamConfig,
} from '@nats-io/jetstream';
import { nanos, millis, type NatsConnection } from '@nats-io/transport-node';
import { checkSpec, type Profile } from '../core/checks.ts';
import { idTaken } from '../core/errors.ts';
import type { AgentInfo } from '../core/types.ts';
import { unavailable } from './connection.ts';
import { isGatewayId, type Subjects } from './subjects.ts';

type Registration = Profile & { readonly gateway: string; readonly sequence: number };

export interface DirectoryOptions {
  readonly timeoutMs: number;
  readonly presenceTtlMs: number;
  readonly replicas: number;
}

/**
 * The registry in JetStream. One stream holds the last registration of each agent, and changes by compare-and-swap.
 * Another holds the last heartbeat of each gateway until it expires. Reads go to the stream's leader.
 */
export class Directory {
  /** The namespace's presence TTL, which the first gateway chose. */
  readonly presenceTtlMs: number;
  readonly #manager: JetStreamManager;
  readonly #client: JetStreamClient;
  readonly #subjects: Subjects;
  #openCalls = 0;

  private constructor(manager: JetStreamManager, subjects: Subjects, presenceTtlMs: number) {
    this.#manager = manager;
    this.#client = manager.jetstream();
    this.#subjects = subjects;
    this.presenceTtlMs = presenceTtlMs;
  }

  /** Opens a namespace, and creates its streams if they do not exist. */
  static async open(connection: NatsConnection, subjects: Subjects, options: DirectoryOptions): Promise<Directory> {
    try {
      const manager = await jetstreamManager(connection, { timeout: options.timeoutMs });
      const common = { storage: StorageType.File, max_msgs_per_subject: 1, num_replicas: options.replicas };
      await ensureStream(manager, { ...common, name: subjects.registryStream, subjects: [subjects.allAgents] });
      const { max_age: ttl } = await ensureStream(manager, {
        ...common,
        name: subjects.presenceStream,
        subjects: [subjects.presence('*')],
        max_age: nanos(options.presenceTtlMs),
      });
      return new Directory(manager, subjects, millis(ttl));
    } catch (cause) {
      throw unavailable('Cannot open the agent registry in JetStream', cause);
    }
  }

  lookup(id: string): Promise<AgentInfo | null> {
    return this.#call(async () => {
      const found = await this.#read(id);
      if (found === null) return null;
      const { capabilities, groups, gateway } = found;
      return { id, capabilities, groups, gateway, presence: (await this.#isOnline(gateway)) ? 'online' : 'offline' };
    });
  }

  /** Registers an agent for a gateway, unless another online gateway has it. */
  claim(id: string, profile: Profile, gateway: string): Promise<void> {
    return this.#call(async () => {
      if (await this.#write(id, profile, gateway, 0)) return;
      const found = await this.#readUnlessTaken(id, gateway);
      if (!(await this.#write(id, profile, gateway, found?.sequence ?? 0))) throw idTaken(id);
    });
  }

  /**
   * Returns whether a gateway still has an agent after its presence lapsed. The registration is rewritten, so that a
   * takeover that began during the lapse fails its compare-and-swap.
   */
  confirm(id: string, gateway: string): Promise<boolean> {
    return this.#call(async () => {
      for (;;) {
        const found = await this.#read(id);
        if (found?.gateway !== gateway) return false;
        if (await this.#write(id, found, gateway, found.sequence)) return true;
      }
    });
  }

  /** Deletes a registration, unless another online gateway has it. */
  release(id: string, gateway: string): Promise<boolean> {
    return this.#call(async () => {
      const found = await this.#readUnlessTaken(id, gateway);
      return (
        found !== null && this.#manager.streams.deleteMessage(this.#subjects.registryStream, found.sequence, false)
      );
    });
  }

  onlineGateways(): Promise<string[]> {
    return this.#call(async () => {
      const filter = { subjects_filter: this.#subjects.presence('*') };
      const { state } = await this.#manager.streams.info(this.#subjects.presenceStream, filter);
      return Object.keys(state.subjects ?? {})
        .map((subject) => subject.split('.').at(-1))
        .filter(isGatewayId);
    });
  }

  /** Renews a gateway's presence. It is exempt from the limit on open calls, so that load cannot starve it. */
  async heartbeat(gateway: string): Promise<void> {
    await this.#client.publish(this.#subjects.presence(gateway)).catch((cause: unknown) => {
      throw unavailable("Cannot renew the gateway's presence", cause);
    });
  }

  async leave(gateway: string): Promise<void> {
    await this.#manager.streams.purge(this.#subjects.presenceStream, { filter: this.#subjects.presence(gateway) });
  }

  async #call<T>(call: () => Promise<T>): Promise<T> {
    if (this.#openCalls >= LIMITS.gatewayOpenCalls)
      throw new HyperSyncError(codes.agentQueueFull, `${LIMITS.gatewayOpenCalls} registry calls are already open.`);
    this.#openCalls++;
    try {
      return await call();
    } catch (cause) {
      throw isHyperSyncError(cause) ? cause : unavailable('The agent registry is unavailable', cause);
    } finally {
      this.#openCalls--;
    }
  }

  async #isOnline(gateway: string): Promise<boolean> {
    const query = { last_by_subj: this.#subjects.presence(gateway) };
    return (await this.#manager.streams.getMessage(this.#subjects.presenceStream, query)) !== null;
  }

  async #read(id: string): Promise<Registration | null> {
    const query = { last_by_subj: this.#subjects.agent(id) };
    const stored = await this.#manager.streams.getMessage(this.#subjects.registryStream, query);
    if (stored === null) return null;
    const { gateway, capabilities, groups } = stored.json<Registration>();
    if (!isGatewayId(gateway)) throw new TypeError(`the registration of "${id}" names no valid gateway`);
    return { ...checkSpec({ id, capabilities, groups }), gateway, sequence: stored.seq };
  }

  async #readUnlessTaken(id: string, gateway: string): Promise<Registration | null> {
    const found = await this.#read(id);
    if (found !== null && found.gateway !== gateway && (await this.#isOnline(found.gateway))) throw idTaken(id);
    return found;
  }

  /** Writes a registration if the last one has the expected sequence number, which is 0 for none. */
  async #write(id: string, { capabilities, groups }: Profile, gateway: string, expected: number): Promise<boolean> {
    try {
      const record = JSON.stringify({ gateway, capabilities, groups });
      await this.#client.publish(this.#subjects.agent(id), record, { expect: { lastSubjectSequence: expected } });
      return true;
    } catch (thrown) {
      if (hasCode(thrown, JetStreamApiCodes.StreamWrongLastSequence)) return false;
      throw thrown;
    }
  }
}

const hasCode = (thrown: unknown, code: number): boolean => thrown instanceof JetStreamApiError && thrown.code === code;

async function ensureStream(
  { streams }: JetStreamManager,
  config: Partial<StreamConfig> & { name: string },
): Promise<StreamConfig> {
  const found = await streams.info(config.name).catch((thrown: unknown) => {
    if (!hasCode(thrown, JetStreamApiCodes.StreamNotFound)) throw thrown;
    // Creation fails if another gateway has just created the stream with other settings.
    return streams
      .add(config)
      .catch((refusal: unknown) => streams.info(config.name).catch(() => Promise.reject(refusal)));
  });
  return found.config;
}
