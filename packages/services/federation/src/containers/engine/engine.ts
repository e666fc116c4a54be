import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { MAX_TIMER_MS } from '@hypersync/base/duration';
import type { EngineAddress } from './address.ts';
import type {
  Endpoint,
  EngineVersion,
  InspectedContainer,
  InspectedImage,
  InspectedVolume,
  Labels,
  ListedContainer,
  RestartPolicy,
} from './api.ts';
import { fromInspection, fromListing, type Container, type ContainerDetails } from './container.ts';
import { exchange, type EngineAnswer, type EngineRequest } from './http.ts';
import type { ImageReference } from './image-reference.ts';

export interface Volume {
  readonly name: string;
  readonly labels: Labels;
  /** The options of its driver. */
  readonly options: Labels;
}

export interface RegistryCredentials {
  readonly username: string;
  readonly password: string;
}

/** The checks that run before each call that changes the engine. A check refuses the call by throwing. */
export interface Guard {
  /** Runs first, and may query the engine. */
  readonly prepare?: () => Promise<void>;
  /** Runs last, when the connection is open and the request is about to be written. */
  readonly confirm?: () => void;
}

/** The range of API versions 1.x, by minor number, in which the calls below behave alike. */
const OLDEST_API = 40;
const NEWEST_API = 51;
/** The timeout of a call that only checks whether the engine answers. */
export const PROBE_TIMEOUT_MS = 5000;
const PULL_TIMEOUT_MS = 15 * 60_000;

type Call = Omit<EngineRequest, 'timeoutMs'> & { readonly timeoutMs?: number };

interface Connection {
  readonly address: EngineAddress;
  readonly apiVersion: string;
  readonly isPodman: boolean;
  readonly timeoutMs: number;
}

/** Where an answer or a line of a progress stream reports an error. */
interface ErrorFields {
  readonly message?: unknown;
  readonly error?: unknown;
  readonly cause?: unknown;
  readonly errorDetail?: { readonly message?: unknown };
}

/** Whether a call failed at the engine or on the way, in which case it may have taken effect. */
export function isEngineFailure(thrown: unknown): boolean {
  const { code } = errorFrom(thrown);
  return code === codes.engineUnreachable || code === codes.engineRequestFailed;
}

/**
 * A client for the part of the Docker Engine API that handover uses. Every method throws HS-2541 if the engine is
 * unreachable, and HS-2542 if it refuses the call.
 */
export class Engine {
  readonly #connection: Connection;
  readonly #guard: Guard | null;

  private constructor(connection: Connection, guard: Guard | null) {
    this.#connection = connection;
    this.#guard = guard;
  }

  /** Asks the engine for its API versions, and chooses the newest that both sides support. */
  static async connect(address: EngineAddress, timeoutMs: number): Promise<Engine> {
    const call = { method: 'GET', path: '/version', timeoutMs: Math.min(timeoutMs, PROBE_TIMEOUT_MS) } as const;
    const answer = accept(call, await exchange(address, call));
    const { ApiVersion, MinAPIVersion = '1.0', Components } = parse(answer) as EngineVersion;
    const isPodman = (Components ?? []).some(({ Name }) => Name === 'Podman Engine');
    const minor = Math.min(minorOf(ApiVersion), NEWEST_API);
    if (minor >= Math.max(minorOf(MinAPIVersion), OLDEST_API))
      return new Engine({ address, apiVersion: `1.${minor}`, isPodman, timeoutMs }, null);
    throw new HyperSyncError(
      codes.engineRequestFailed,
      `The Docker engine at ${address.url} supports API versions ${MinAPIVersion} to ${ApiVersion}, but the agent needs one from 1.${OLDEST_API} to 1.${NEWEST_API}.`,
    );
  }

  get apiVersion(): string {
    return this.#connection.apiVersion;
  }

  get isPodman(): boolean {
    return this.#connection.isPodman;
  }

  /** Whether the API version in use is at least 1.`minor`. */
  hasApi(minor: number): boolean {
    return minorOf(this.apiVersion) >= minor;
  }

  /** Returns a client for the same engine whose mutating calls must pass `guard`, if there is one. */
  guardedBy(guard: Guard | null): Engine {
    return new Engine(this.#connection, guard);
  }

  /** Returns null if the engine lacks the image. */
  async inspectImage(idOrReference: string): Promise<InspectedImage | null> {
    const answer = await this.#call({ method: 'GET', path: `/images/${idOrReference}/json` }, [404]);
    return answer.status === 404 ? null : (parse(answer) as InspectedImage);
  }

  /** Lists the tags that the engine has in one repository. */
  async imageTags(repository: string): Promise<readonly string[]> {
    const query = { filters: JSON.stringify({ reference: [repository] }) };
    const answer = await this.#call({ method: 'GET', path: '/images/json', query });
    const names = (parse(answer) as readonly InspectedImage[]).flatMap(({ RepoTags }) => RepoTags ?? []);
    return names.filter((name) => name.startsWith(`${repository}:`)).map((name) => name.slice(repository.length + 1));
  }

  /** Adds a tag to an image, unless the image is gone. */
  async tagImage(id: string, repository: string, tag: string): Promise<void> {
    await this.#call({ method: 'POST', path: `/images/${id}/tag`, query: { repo: repository, tag } }, [404]);
  }

  /**
   * Removes a tag. Removing an image's last tag deletes the image, so the engine keeps that tag while a container uses
   * it.
   */
  async untagImage(repository: string, tag: string): Promise<void> {
    await this.#call(
      { method: 'DELETE', path: `/images/${repository}:${tag}`, query: { noprune: 'true' } },
      [404, 409],
    );
  }

  /**
   * Pulls an image. Once the pull has begun, the engine reports a failure inside an answer with status 200.
   * @throws HS-2548 if the pull fails.
   */
  async pull(image: ImageReference, credentials: RegistryCredentials | undefined, signal?: AbortSignal): Promise<void> {
    const call: Call = {
      method: 'POST',
      path: '/images/create',
      query: { fromImage: image.repository, tag: image.version },
      timeoutMs: PULL_TIMEOUT_MS,
      ...(credentials && { headers: { 'x-registry-auth': encodeCredentials(credentials) } }),
      ...(signal && { signal }),
    };
    const answer = await this.#send(call, 'end');
    const failure = answer.status === 200 ? streamedError(answer.text) : messageOf(answer);
    if (failure !== undefined)
      throw new HyperSyncError(codes.imageUnavailable, `The Docker engine cannot pull ${image.text}: ${failure}.`);
  }

  /** Lists the containers, running or not, that have all of `labels`. */
  async containers(labels: Labels): Promise<readonly Container[]> {
    const query = { all: 'true', filters: labelFilter(labels) };
    const answer = await this.#call({ method: 'GET', path: '/containers/json', query });
    const listed = parse(answer) as readonly ListedContainer[];
    return listed.map(fromListing).filter((container) => hasLabels(container, labels));
  }

  /** Returns null if there is no such container. */
  async inspect(idOrName: string): Promise<ContainerDetails | null> {
    const answer = await this.#call({ method: 'GET', path: `/containers/${idOrName}/json` }, [404]);
    return answer.status === 404 ? null : fromInspection(parse(answer) as InspectedContainer);
  }

  /** Creates a container and returns its ID. */
  async create(name: string, config: object): Promise<string> {
    const answer = await this.#call({ method: 'POST', path: '/containers/create', query: { name }, body: config });
    return (parse(answer) as { Id: string }).Id;
  }

  /** Starts a container, unless it is running. Returns the engine's refusal, or null if there is none. */
  async start(id: string): Promise<string | null> {
    const answer = await this.#send({ method: 'POST', path: `/containers/${id}/start` }, 'all');
    return answer.status === 204 || answer.status === 304 ? null : messageOf(answer);
  }

  /**
   * Stops a container, unless it is stopped or gone. The engine kills it after `graceSeconds`; a negative value means
   * never.
   */
  async stop(id: string, graceSeconds: number): Promise<void> {
    const graceMs = graceSeconds < 0 ? Infinity : graceSeconds * 1000;
    const timeoutMs = Math.min(this.#connection.timeoutMs + graceMs, MAX_TIMER_MS);
    await this.#call(
      { method: 'POST', path: `/containers/${id}/stop`, query: { t: String(graceSeconds) }, timeoutMs },
      [304, 404],
    );
  }

  async setRestartPolicy(id: string, policy: RestartPolicy): Promise<void> {
    await this.#call({ method: 'POST', path: `/containers/${id}/update`, body: { RestartPolicy: policy } }, [404]);
  }

  async connectNetwork(id: string, network: string, endpoint: Endpoint): Promise<void> {
    const path = `/networks/${encodeURIComponent(network)}/connect`;
    await this.#call({ method: 'POST', path, body: { Container: id, EndpointConfig: endpoint } });
  }

  async rename(id: string, name: string): Promise<void> {
    await this.#call({ method: 'POST', path: `/containers/${id}/rename`, query: { name } });
  }

  /** Kills and removes a container, unless it is gone. Its volumes stay. */
  async remove(id: string): Promise<void> {
    await this.#call({ method: 'DELETE', path: `/containers/${id}`, query: { force: 'true' } }, [404]);
  }

  /** Removes a container, unless it is gone. The engine refuses if it runs. Its volumes stay. */
  async removeStopped(id: string): Promise<void> {
    await this.#call({ method: 'DELETE', path: `/containers/${id}` }, [404]);
  }

  /** Removes a stopped container and its anonymous volumes, unless it is gone. */
  async removeWithVolumes(idOrName: string): Promise<void> {
    await this.#call({ method: 'DELETE', path: `/containers/${idOrName}`, query: { v: 'true' } }, [404]);
  }

  /** Returns null if there is no such volume. */
  async inspectVolume(name: string): Promise<Volume | null> {
    const answer = await this.#call({ method: 'GET', path: `/volumes/${name}` }, [404]);
    return answer.status === 404 ? null : volumeOf(parse(answer) as InspectedVolume);
  }

  /** Lists the volumes that have all of `labels`. */
  async volumes(labels: Labels): Promise<readonly Volume[]> {
    const answer = await this.#call({ method: 'GET', path: '/volumes', query: { filters: labelFilter(labels) } });
    const { Volumes } = parse(answer) as { Volumes: readonly InspectedVolume[] | null };
    return (Volumes ?? []).map(volumeOf).filter((volume) => hasLabels(volume, labels));
  }

  /** Creates a volume atomically. If the name exists, the result has the labels that its first creator gave it. */
  async createVolume(name: string, labels: Labels): Promise<Volume> {
    const body = { Name: name, Labels: labels };
    return volumeOf(parse(await this.#call({ method: 'POST', path: '/volumes/create', body })) as InspectedVolume);
  }

  async removeVolume(name: string): Promise<void> {
    await this.#call({ method: 'DELETE', path: `/volumes/${name}` }, [404]);
  }

  async #call(call: Call, alsoAccepted: readonly number[] = []): Promise<EngineAnswer> {
    const received = await this.#send(call, 'all');
    const answer = isRemovedMeanwhile(received) ? { ...received, status: 404 } : received;
    return alsoAccepted.includes(answer.status) ? answer : accept(call, answer);
  }

  async #send(call: Call, keep: 'all' | 'end'): Promise<EngineAnswer> {
    const { address, apiVersion, timeoutMs } = this.#connection;
    const guard = call.method === 'GET' ? null : this.#guard;
    await guard?.prepare?.();
    const path = `/v${apiVersion}${call.path}`;
    return exchange(address, { timeoutMs, ...call, path, ...(guard?.confirm && { beforeSend: guard.confirm }) }, keep);
  }
}

function minorOf(version = ''): number {
  return Number(/^1\.(\d+)$/.exec(version)?.[1]);
}

/**
 * Whether a container was removed during the call. Podman then answers 500 instead of 404, and gives the cause only as
 * text.
 */
function isRemovedMeanwhile({ status, text }: EngineAnswer): boolean {
  if (status !== 500) return false;
  const cause = objectIn(text)?.cause;
  return cause === 'no such container' || cause === 'container has already been removed';
}

function accept({ method, path }: Call, answer: EngineAnswer): EngineAnswer {
  if (answer.status >= 200 && answer.status < 300) return answer;
  throw new HyperSyncError(
    codes.engineRequestFailed,
    `The Docker engine refused ${method} ${path}: ${messageOf(answer)}.`,
  );
}

function parse({ text }: EngineAnswer): unknown {
  const body = objectIn(text);
  if (body !== null) return body;
  throw new HyperSyncError(codes.engineRequestFailed, 'The answer of the Docker engine is not the expected JSON.');
}

function objectIn(text: string): ErrorFields | null {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' ? value : null;
  } catch {
    // The text is not JSON, as with a proxy's error page or a truncated line of a progress stream.
    return null;
  }
}

function messageOf({ status, text }: EngineAnswer): string {
  return clause(objectIn(text)?.message) ?? `status ${status}`;
}

function streamedError(stream: string): string | undefined {
  return stream
    .split('\n')
    .map(objectIn)
    .map((event) => clause(event?.errorDetail?.message ?? event?.error))
    .find((message) => message !== undefined);
}

/** Shortens a message of the engine to one line without a final full stop. */
function clause(message: unknown): string | undefined {
  return typeof message === 'string'
    ? message.slice(0, 1000).replaceAll(/\s+/g, ' ').trim().replace(/\.$/, '')
    : undefined;
}

/** The engine expects the URL-safe alphabet with padding, which Node's `base64url` omits. */
function encodeCredentials({ username, password }: RegistryCredentials): string {
  return Buffer.from(JSON.stringify({ username, password }))
    .toString('base64')
    .replaceAll('+', '-')
    .replaceAll('/', '_');
}

function labelFilter(labels: Labels): string {
  return JSON.stringify({ label: Object.entries(labels).map(([key, value]) => `${key}=${value}`) });
}

/** Repeats the engine's filter, because Podman up to 4.5 lists every volume that has at least one of the labels. */
function hasLabels({ labels }: Container | Volume, wanted: Labels): boolean {
  return Object.entries(wanted).every(([key, value]) => labels[key] === value);
}

function volumeOf({ Name, Labels, Options }: InspectedVolume): Volume {
  return { name: Name, labels: Labels ?? {}, options: Options ?? {} };
}
