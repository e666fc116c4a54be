/** @file Creates the two JetStream streams of a namespace, within what the server and the account allow. */
import {
  DiscardPolicy,
  JetStreamApiCodes,
  JetStreamApiError,
  StorageType,
  type JetStreamManager,
  type StreamConfig,
} from '@nats-io/jetstream';
import { millis, nanos } from '@nats-io/transport-node';
import type { Subjects } from './subjects.ts';

/** The settings with which missing streams are created. */
export interface StreamOptions {
  readonly presenceTtlMs: number;
  readonly replicas: number;
  /** Whether `replicas` is only a default, so that fewer are acceptable where there are not enough servers. */
  readonly mayUseFewerReplicas?: boolean;
  /** Returns how many servers the cluster has advertised. */
  readonly knownServers?: () => number;
}

type Wanted = Partial<StreamConfig> & { readonly name: string };

/** Error codes of the server that the client library does not name. */
const REPLICAS_NOT_SUPPORTED = 10_074;
const NO_SUITABLE_PEERS = 10_005;
const MAX_BYTES_REQUIRED = 10_113;
/** The codes for insufficient resources, insufficient storage, and more than the account allows for one stream. */
const TOO_LARGE = [10_023, 10_047, 10_122];

/** The sizes to ask for if the account requires one. The server reserves them, and a refused size is halved. */
const REGISTRY_BYTES = 64 * 1024 * 1024;
const PRESENCE_BYTES = 1024 * 1024;
const MIN_BYTES = 64 * 1024;

/** Whether JetStream has refused a call with one of these codes. */
export const hasCode = (thrown: unknown, ...codes: readonly number[]): boolean =>
  thrown instanceof JetStreamApiError && codes.includes(thrown.code);

/** The streams of a namespace. If NATS loses them, they are created again with the settings that they last had. */
export class Streams {
  readonly #manager: JetStreamManager;
  readonly #options: StreamOptions;
  #registry: Wanted;
  #presence: Wanted;
  #ensuring: Promise<void> | null = null;

  constructor(manager: JetStreamManager, subjects: Subjects, options: StreamOptions) {
    const common = { storage: StorageType.File, max_msgs_per_subject: 1, num_replicas: options.replicas };
    this.#manager = manager;
    this.#options = options;
    this.#registry = { ...common, name: subjects.registryStream, subjects: [subjects.allAgents] };
    this.#presence = {
      ...common,
      name: subjects.presenceStream,
      subjects: [subjects.presence('*')],
      max_age: nanos(options.presenceTtlMs),
    };
  }

  /** The namespace's presence TTL, as chosen by the gateway that created the namespace. */
  get presenceTtlMs(): number {
    return millis(this.#presence.max_age!);
  }

  /** Creates the missing streams, and reads the settings of the others. Concurrent calls share the work. */
  ensure(): Promise<void> {
    return (this.#ensuring ??= this.#ensureBoth().finally(() => (this.#ensuring = null)));
  }

  async #ensureBoth(): Promise<void> {
    // The small stream comes first, so that the registry cannot take the last of the account's storage.
    this.#presence = await this.#ensureOne(this.#presence, PRESENCE_BYTES);
    this.#registry = await this.#ensureOne(this.#registry, REGISTRY_BYTES);
  }

  async #ensureOne(wanted: Wanted, bytesIfRequired: number): Promise<Wanted> {
    const { streams } = this.#manager;
    const { config } = await streams.info(wanted.name).catch((thrown: unknown) => {
      if (!hasCode(thrown, JetStreamApiCodes.StreamNotFound)) throw thrown;
      // Creation fails if another gateway has just created the stream with other settings.
      return this.#create(wanted, bytesIfRequired).catch((refusal: unknown) =>
        streams.info(wanted.name).catch(() => Promise.reject(refusal)),
      );
    });
    const { max_age, max_bytes, discard, num_replicas } = config;
    return { ...wanted, max_age, max_bytes, discard, num_replicas };
  }

  async #create(wanted: Wanted, bytesIfRequired: number): Promise<{ readonly config: StreamConfig }> {
    try {
      return await this.#manager.streams.add(wanted);
    } catch (refusal) {
      const retry = (change: Partial<StreamConfig>) => this.#create({ ...wanted, ...change }, bytesIfRequired);
      const { max_bytes: bytes = -1, num_replicas: replicas = 1 } = wanted;
      const { mayUseFewerReplicas = false, knownServers = () => 0 } = this.#options;
      // A leaf node reports a cluster name even if it is a single server.
      if (hasCode(refusal, REPLICAS_NOT_SUPPORTED) && mayUseFewerReplicas && replicas !== 1)
        return retry({ num_replicas: 1 });
      // The server appends its reasons, such as ", peer offline". Without one, the cluster is simply too small.
      const unplaced = hasCode(refusal, NO_SUITABLE_PEERS) ? (refusal as Error).message : '';
      if (unplaced.endsWith('placement') && mayUseFewerReplicas && replicas > Math.max(2, knownServers()))
        return retry({ num_replicas: replicas - 1 });
      // A full stream must refuse a new record, and not drop the oldest.
      if (hasCode(refusal, MAX_BYTES_REQUIRED) && bytes <= 0)
        return retry({ max_bytes: bytesIfRequired, discard: DiscardPolicy.New });
      const isTooLarge = hasCode(refusal, ...TOO_LARGE) || unplaced.includes('insufficient storage');
      if (isTooLarge && bytes >= 2 * MIN_BYTES) return retry({ max_bytes: Math.floor(bytes / 2) });
      throw refusal;
    }
  }
}
