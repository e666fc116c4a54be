import { randomUUID } from 'node:crypto';
import { codes, HyperSyncError, isHyperSyncError, LIMITS } from '@hypersync/base';
import {
  JetStreamApiCodes,
  jetstreamManager,
  type JetStreamClient,
  type JetStreamManager,
  type StoredMsg,
} from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import { checkSpec, type Profile } from '../core/checks.ts';
import { idTaken } from '../core/errors.ts';
import type { AgentInfo } from '../core/types.ts';
import { unavailable } from './connection.ts';
import { livenessAt } from './liveness.ts';
import { hasCode, Streams, type StreamOptions } from './streams.ts';
import { isGatewayId, type Subjects } from './subjects.ts';

type Registration = Profile & { readonly gateway: string; readonly sequence: number };

export interface DirectoryOptions extends StreamOptions {
  readonly timeoutMs: number;
}

/** What a gateway learns from a heartbeat. If either value is new, it may have lost IDs. */
export interface Renewal {
  /** A changed ID means that the registrations were lost. */
  readonly registryId: string;
  /** Identifies the last time that another gateway took this one for dead, if that was within the TTL. */
  readonly revocation: number | null;
}

/** The content of a heartbeat. That of 0.5.0 is empty: it would not notice a revocation, so it keeps its full TTL. */
const REVOCABLE = 'revocable';

/**
 * The error codes of a lost compare-and-swap. From NATS 2.11 on, a replicated stream gives the second code while a
 * competing write is in flight.
 */
const LOST_COMPARE_AND_SWAP = [
  JetStreamApiCodes.StreamWrongLastSequence,
  JetStreamApiCodes.StreamWrongLastSequenceUnknown,
];

/**
 * The registry of messaging agents in JetStream. One stream holds the last registration of each agent, which changes by
 * compare-and-swap. A second stream holds the last heartbeat of each gateway until it expires. Reads go to the stream's
 * leader. A call that finds a stream missing creates it again.
 */
export class Directory {
  readonly #connection: NatsConnection;
  readonly #manager: JetStreamManager;
  readonly #client: JetStreamClient;
  readonly #subjects: Subjects;
  readonly #streams: Streams;
  /** The checks of other gateways that are in progress. The claims of all IDs of one gateway share a check. */
  readonly #checks = new Map<string, Promise<boolean>>();
  #registryId: string | null = null;
  #openCalls = 0;

  private constructor(connection: NatsConnection, manager: JetStreamManager, subjects: Subjects, streams: Streams) {
    this.#connection = connection;
    this.#manager = manager;
    this.#client = manager.jetstream();
    this.#subjects = subjects;
    this.#streams = streams;
  }

  /** Opens a namespace, and creates its streams if they do not exist. */
  static async open(connection: NatsConnection, subjects: Subjects, options: DirectoryOptions): Promise<Directory> {
    try {
      const manager = await jetstreamManager(connection, { timeout: options.timeoutMs });
      const streams = new Streams(manager, subjects, options);
      await streams.ensure();
      return new Directory(connection, manager, subjects, streams);
    } catch (cause) {
      throw unavailable('Cannot open the agent registry in JetStream', cause);
    }
  }

  /** The namespace's presence TTL, as chosen by the gateway that created the namespace. */
  get presenceTtlMs(): number {
    return this.#streams.presenceTtlMs;
  }

  lookup(id: string): Promise<AgentInfo | null> {
    return this.#call(async () => {
      const found = await this.#read(id);
      if (found === null) return null;
      const { capabilities, groups, gateway } = found;
      const presence = (await this.#lastOn(this.#subjects.presence(gateway))) === null ? 'offline' : 'online';
      return { id, capabilities, groups, gateway, presence };
    });
  }

  /** Registers an agent for a gateway, unless another running gateway has it. */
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
   *
   * @param restore The profile to register again if the agent has no registration, because the registry was lost.
   */
  confirm(id: string, gateway: string, restore: Profile | null = null): Promise<boolean> {
    return this.#call(async () => {
      for (;;) {
        const found = (await this.#read(id)) ?? (restore && { ...restore, gateway, sequence: 0 });
        if (found?.gateway !== gateway) return false;
        if (await this.#write(id, found, gateway, found.sequence)) return true;
      }
    });
  }

  /** Deletes a registration, unless another running gateway has it. */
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

  /** Renews a gateway's presence. The call is exempt from the limit on open calls, so that load cannot starve it. */
  async heartbeat(gateway: string): Promise<Renewal> {
    try {
      return await this.#withStreams(async () => {
        await this.#client.publish(this.#subjects.presence(gateway), REVOCABLE);
        const revocation = await this.#lastOn(this.#subjects.revocation(gateway));
        const registryId = await this.#identifyRegistry();
        // The gateway that created the streams again may have chosen another TTL.
        if (registryId !== this.#registryId) await this.#streams.ensure();
        this.#registryId = registryId;
        return { registryId, revocation: revocation?.seq ?? null };
      });
    } catch (cause) {
      throw unavailable("Cannot renew the gateway's presence", cause);
    }
  }

  async leave(gateway: string): Promise<void> {
    await this.#manager.streams.purge(this.#subjects.presenceStream, { filter: this.#subjects.presence(gateway) });
  }

  async #call<T>(call: () => Promise<T>): Promise<T> {
    if (this.#openCalls >= LIMITS.gatewayOpenCalls)
      throw new HyperSyncError(codes.agentQueueFull, `${LIMITS.gatewayOpenCalls} registry calls are already open.`);
    this.#openCalls++;
    try {
      return await this.#withStreams(call);
    } catch (cause) {
      throw isHyperSyncError(cause) ? cause : unavailable('The agent registry is unavailable', cause);
    } finally {
      this.#openCalls--;
    }
  }

  /**
   * Runs a call. If a stream is missing, the call has stored nothing, so it is repeated after the streams have been
   * created.
   */
  async #withStreams<T>(call: () => Promise<T>): Promise<T> {
    try {
      return await call();
    } catch (thrown) {
      // The client reports a subject that no stream listens to as if JetStream were disabled.
      const isUnheard = thrown instanceof Error && thrown.name === 'JetStreamNotEnabled';
      if (!isUnheard && !hasCode(thrown, JetStreamApiCodes.StreamNotFound)) throw thrown;
      await this.#streams.ensure();
      return call();
    }
  }

  /** Returns the random ID that the registry holds beside the registrations, and creates the ID if there is none. */
  async #identifyRegistry(): Promise<string> {
    const { registryStream, registryId: subject } = this.#subjects;
    for (;;) {
      const stored = await this.#manager.streams.getMessage(registryStream, { last_by_subj: subject });
      if (stored !== null) return stored.string();
      const id = randomUUID();
      if (await this.#compareAndSwap(subject, id, 0)) return id;
    }
  }

  #lastOn(subject: string): Promise<StoredMsg | null> {
    return this.#manager.streams.getMessage(this.#subjects.presenceStream, { last_by_subj: subject });
  }

  /** Whether a gateway keeps its IDs. Waits for one that is closing, and ends the presence of one that is gone. */
  async #keepsIds(gateway: string): Promise<boolean> {
    for (;;) {
      const heartbeat = await this.#lastOn(this.#subjects.presence(gateway));
      if (heartbeat === null) return false;
      if (heartbeat.string() !== REVOCABLE) return true;
      const liveness = await livenessAt(this.#connection, this.#subjects.liveness(gateway));
      if (liveness === 'open' || liveness === 'silent') return true;
      if (liveness === 'gone' && (await this.#revoke(gateway, heartbeat.seq))) return false;
    }
  }

  /**
   * Ends a gateway's presence, unless it has sent another heartbeat. The gateway may only be disconnected. If so, it
   * sends a heartbeat and then looks for a revocation before it serves again. This method takes the opposite order, so
   * at least one of the two sees the other.
   */
  async #revoke(gateway: string, heartbeat: number): Promise<boolean> {
    await this.#client.publish(this.#subjects.revocation(gateway));
    try {
      return await this.#manager.streams.deleteMessage(this.#subjects.presenceStream, heartbeat, false);
    } catch (thrown) {
      // The servers' releases differ in the error for a message that has been replaced.
      if ((await this.#lastOn(this.#subjects.presence(gateway)))?.seq === heartbeat) throw thrown;
      return false;
    }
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
    if (found === null || found.gateway === gateway) return found;
    const check = this.#checks.getOrInsertComputed(found.gateway, (holder) =>
      this.#keepsIds(holder).finally(() => this.#checks.delete(holder)),
    );
    if (await check) throw idTaken(id);
    return found;
  }

  #write(id: string, { capabilities, groups }: Profile, gateway: string, expected: number): Promise<boolean> {
    return this.#compareAndSwap(this.#subjects.agent(id), JSON.stringify({ gateway, capabilities, groups }), expected);
  }

  /** Writes a record if the subject's last one has the expected sequence number, which is 0 for none. */
  async #compareAndSwap(subject: string, record: string, expected: number): Promise<boolean> {
    try {
      await this.#client.publish(subject, record, { expect: { lastSubjectSequence: expected } });
      return true;
    } catch (thrown) {
      if (hasCode(thrown, ...LOST_COMPARE_AND_SWAP)) return false;
      throw thrown;
    }
  }
}
