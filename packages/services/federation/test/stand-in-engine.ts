/**
 * @file An in-memory Docker engine on a Unix socket, written from the Engine API reference (version 1.41). It runs no
 * processes. The cases of `containers/stand-in.test.ts` also run on a real engine, which checks that they agree.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { HostConfig, Labels, MountPoint, RestartPolicy } from '../src/containers/engine/api.ts';

export interface StandInContainer {
  readonly id: string;
  name: string;
  readonly image: string;
  readonly labels: Labels;
  /** The body of the request that created it. */
  readonly config: CreateBody;
  state: 'created' | 'running' | 'exited';
  exitCode: number;
  health?: 'starting' | 'healthy' | 'unhealthy';
  /** How often it was started. */
  starts: number;
  startedAt: string;
  readonly createdAt: string;
  readonly host: HostConfig;
}

/** A request that changes the engine. */
export interface EngineCall {
  /** When it arrived, in Unix milliseconds. */
  readonly at: number;
  readonly action:
    | 'pull'
    | 'create'
    | 'start'
    | 'stop'
    | 'update'
    | 'rename'
    | 'remove'
    | 'create-volume'
    | 'remove-volume';
  /** The name of the image, container or volume. */
  readonly target: string;
  /** The labels of the container or volume. Those of a deployed container name the agent and its fencing token. */
  readonly labels: Labels;
  readonly headers: IncomingHttpHeaders;
}

interface CreateBody {
  readonly Image: string;
  readonly Cmd?: readonly string[];
  readonly Labels?: Labels;
  readonly HostConfig?: HostConfig;
  readonly [field: string]: unknown;
}

interface EngineRequest {
  /** The part of the path that names a container, image or volume. */
  readonly subject: string;
  readonly query: URLSearchParams;
  readonly body: string;
  readonly headers: IncomingHttpHeaders;
}

/** A status and a body. A string is sent as it is, and anything else as JSON. */
type Answer = readonly [status: number, body?: unknown];
type Route = readonly [method: string, path: RegExp, handle: (request: EngineRequest) => Answer];

const refusal = (status: number, message: string): Answer => [status, { message }];

/** Starts a stand-in engine in a new temporary folder. */
export async function startStandInEngine(): Promise<StandInEngine> {
  const engine = new StandInEngine();
  await engine.resume();
  return engine;
}

/**
 * Every image can be pulled, except that a name with `missing` is not found and one with `truncated` fails in the
 * middle of the progress stream. A container whose command is `/missing` cannot start, and `/bin/false` exits at once.
 */
export class StandInEngine {
  readonly #folder = mkdtempSync(join(tmpdir(), 'engine-'));
  readonly socketPath = join(this.#folder, 'docker.sock');
  /** The value for `DOCKER_HOST`. */
  readonly host = `unix://${this.socketPath}`;
  /** Every mutating request but those for tags, in order of arrival, including those that were refused. */
  readonly calls: EngineCall[] = [];
  readonly containers = new Map<string, StandInContainer>();
  readonly volumes = new Map<string, Labels>();
  readonly images = new Set<string>();
  versions = { oldest: '1.12', newest: '1.41' };
  /** Runs before each request, such as `POST /containers/ID/stop`, is handled. It may delay or answer the request. */
  intercept: (request: string) => Promise<Answer | void> | Answer | void = () => {};

  readonly #server = createServer((request, response) => this.serve(request, response));

  readonly #routes: readonly Route[] = [
    ['GET', /^\/version$/, () => [200, { ApiVersion: this.versions.newest, MinAPIVersion: this.versions.oldest }]],
    ['GET', /^\/images\/(.+)\/json$/, ({ subject }) => this.#inspectImage(subject)],
    ['GET', /^\/images\/json$/, () => [200, [...this.images].map((name) => ({ RepoTags: [name] }))]],
    ['POST', /^\/images\/(.+)\/tag$/, ({ query }) => this.#tag(query)],
    ['DELETE', /^\/images\/(.+)$/, ({ subject }) => [this.images.delete(subject) ? 200 : 404, []]],
    ['POST', /^\/images\/create$/, (request) => this.#pull(request)],
    ['GET', /^\/containers\/json$/, ({ query }) => this.#list(query)],
    ['POST', /^\/containers\/create$/, (request) => this.#create(request)],
    ['GET', /^\/containers\/([^/]+)\/json$/, this.#onContainer(null, inspect)],
    ['POST', /^\/containers\/([^/]+)\/start$/, this.#onContainer('start', start)],
    ['POST', /^\/containers\/([^/]+)\/stop$/, this.#onContainer('stop', stop)],
    ['POST', /^\/containers\/([^/]+)\/rename$/, this.#onContainer('rename', (one, query) => this.#rename(one, query))],
    ['DELETE', /^\/containers\/([^/]+)$/, this.#onContainer('remove', (one, query) => this.#remove(one, query))],
    ['POST', /^\/containers\/([^/]+)\/update$/, this.#onContainer('update', (one, _query, body) => update(one, body))],
    ['GET', /^\/volumes\/([^/]+)$/, ({ subject }) => this.#inspectVolume(subject)],
    ['GET', /^\/volumes$/, ({ query }) => this.#listVolumes(query)],
    ['POST', /^\/volumes\/create$/, (request) => this.#createVolume(request)],
    ['DELETE', /^\/volumes\/([^/]+)$/, (request) => this.#removeVolume(request)],
  ];

  /** Adds a running container without recording a call. */
  addContainer(name: string, labels: Labels = {}): StandInContainer {
    const container = this.#add(name, { Image: 'app:1', Labels: labels });
    start(container);
    return container;
  }

  /** Finds a container by ID, name or ID prefix, in the engine's order of precedence. */
  find(reference: string): StandInContainer | undefined {
    const all = [...this.containers.values()];
    return this.containers.get(reference) ?? this.#named(reference) ?? all.find(({ id }) => id.startsWith(reference));
  }

  /** Stops listening and drops all connections, but keeps the state. */
  async suspend(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
  }

  async resume(): Promise<void> {
    await once(this.#server.listen(this.socketPath), 'listening');
  }

  async close(): Promise<void> {
    await this.suspend();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Handles one request. Pass it to another server to offer this engine over TCP or TLS. */
  serve(request: IncomingMessage, response: ServerResponse): void {
    this.#answer(request).then(
      ([status, body]) => {
        response.writeHead(status, { 'content-type': 'application/json' });
        response.end(typeof body === 'string' ? body : JSON.stringify(body));
      },
      () => response.destroy(),
    );
  }

  async #answer(request: IncomingMessage): Promise<Answer> {
    const url = new URL(request.url!, 'http://engine');
    const [, version, path = ''] = /^(?:\/v(\d+\.\d+))?(.*)$/.exec(decodeURIComponent(url.pathname))!;
    const body = await text(request);
    const intercepted = await this.intercept(`${request.method} ${path}`);
    if (intercepted !== undefined) return intercepted;
    const minor = (of: string): number => Number(of.split('.')[1]);
    if (version !== undefined && minor(version) > minor(this.versions.newest))
      return refusal(400, `client version ${version} is too new`);
    if (version !== undefined && minor(version) < minor(this.versions.oldest))
      return refusal(400, `client version ${version} is too old`);
    for (const [method, pattern, handle] of this.#routes) {
      const match = method === request.method ? pattern.exec(path) : null;
      if (match !== null)
        return handle({ subject: match[1] ?? '', query: url.searchParams, body, headers: request.headers });
    }
    return refusal(404, 'page not found');
  }

  #record(action: EngineCall['action'], target: string, labels: Labels, { headers }: EngineRequest): void {
    this.calls.push({ at: Date.now(), action, target, labels, headers });
  }

  #onContainer(
    action: EngineCall['action'] | null,
    handle: (container: StandInContainer, query: URLSearchParams, body: string) => Answer,
  ): Route[2] {
    return (request) => {
      const container = this.find(request.subject);
      if (action !== null) this.#record(action, container?.name ?? request.subject, container?.labels ?? {}, request);
      if (container === undefined) return refusal(404, `No such container: ${request.subject}`);
      const answer = handle(container, request.query, request.body);
      if (container.host.AutoRemove && container.state === 'exited') this.containers.delete(container.id);
      return answer;
    };
  }

  #inspectImage(idOrName: string): Answer {
    const image = idOrName.replace(/^id:/, '');
    return this.images.has(withTag(image))
      ? [200, { Id: `id:${image}`, RepoTags: [image] }]
      : refusal(404, `No such image: ${image}`);
  }

  #tag(query: URLSearchParams): Answer {
    this.images.add(`${query.get('repo')}:${query.get('tag')}`);
    return [201];
  }

  #pull(request: EngineRequest): Answer {
    const tag = request.query.get('tag') ?? '';
    const image = `${request.query.get('fromImage')}${tag.includes(':') ? '@' : ':'}${tag}`;
    this.#record('pull', image, {}, request);
    if (image.includes('missing')) return refusal(404, `manifest for ${image} not found: manifest unknown`);
    const isBroken = image.includes('truncated');
    if (!isBroken) this.images.add(image);
    const last = isBroken
      ? { errorDetail: { message: 'unknown blob' }, error: 'unknown blob' }
      : { status: `Status: Downloaded newer image for ${image}` };
    return [200, [{ status: 'Pulling fs layer' }, last].map((line) => `${JSON.stringify(line)}\r\n`).join('')];
  }

  #list(query: URLSearchParams): Answer {
    const listed = [...this.containers.values()]
      .filter(({ state, labels }) => (isSet(query, 'all') || state === 'running') && matches(labels, query))
      .map(({ id, name, image, labels, state, host }) => ({
        Id: id,
        Names: [`/${name}`],
        Image: image,
        Labels: labels,
        State: state,
        Mounts: mountPoints(host),
      }));
    return [200, listed.reverse()];
  }

  #create(request: EngineRequest): Answer {
    const config = JSON.parse(request.body) as CreateBody;
    const name = request.query.get('name') ?? '';
    this.#record('create', name, config.Labels ?? {}, request);
    if (!this.images.has(withTag(config.Image))) return refusal(404, `No such image: ${config.Image}`);
    return this.#checkName(name) ?? [201, { Id: this.#add(name, config).id, Warnings: [] }];
  }

  #add(name: string, config: CreateBody): StandInContainer {
    const id = randomBytes(32).toString('hex');
    const initial = { state: 'created', exitCode: 0, starts: 0, startedAt: '0001-01-01T00:00:00Z' } as const;
    const host = { ...config.HostConfig };
    const createdAt = new Date().toISOString();
    const container = {
      id,
      name,
      image: config.Image,
      labels: config.Labels ?? {},
      config,
      host,
      createdAt,
      ...initial,
    };
    for (const { Type, Source = '', VolumeOptions } of host.Mounts ?? [])
      if (Type === 'volume' && !this.volumes.has(Source)) this.volumes.set(Source, VolumeOptions?.Labels ?? {});
    this.containers.set(id, container);
    return container;
  }

  #named(name: string): StandInContainer | undefined {
    return this.containers.values().find((container) => container.name === name);
  }

  #checkName(name: string): Answer | undefined {
    if (!/^[a-zA-Z0-9][\w.-]+$/.test(name)) return refusal(400, `Invalid container name (${name})`);
    return this.#named(name) && refusal(409, `Conflict. The container name "/${name}" is already in use.`);
  }

  #rename(container: StandInContainer, query: URLSearchParams): Answer {
    const name = query.get('name') ?? '';
    const refused = this.#checkName(name);
    if (refused === undefined) container.name = name;
    return refused ?? [204];
  }

  #remove({ id, state }: StandInContainer, query: URLSearchParams): Answer {
    if (state === 'running' && !isSet(query, 'force'))
      return refusal(409, `You cannot remove a running container ${id}.`);
    this.containers.delete(id);
    return [204];
  }

  #inspectVolume(Name: string): Answer {
    return this.volumes.has(Name) ? [200, { Name, Labels: this.volumes.get(Name) }] : refusal(404, 'no such volume');
  }

  #listVolumes(query: URLSearchParams): Answer {
    const volumes = [...this.volumes].filter(([, labels]) => matches(labels, query));
    return [200, { Volumes: volumes.map(([Name, Labels]) => ({ Name, Labels })), Warnings: null }];
  }

  /** Creating a volume that exists succeeds, and returns it with the labels that it already has. */
  #createVolume(request: EngineRequest): Answer {
    const { Name, Labels = {} } = JSON.parse(request.body) as { Name: string; Labels?: Labels };
    this.#record('create-volume', Name, Labels, request);
    if (!this.volumes.has(Name)) this.volumes.set(Name, Labels);
    return [201, { Name, Labels: this.volumes.get(Name) }];
  }

  #removeVolume(request: EngineRequest): Answer {
    const name = request.subject;
    this.#record('remove-volume', name, this.volumes.get(name) ?? {}, request);
    return this.volumes.delete(name) ? [204] : refusal(404, `get ${name}: no such volume`);
  }
}

function inspect(container: StandInContainer): Answer {
  const { id, name, image, config, host, state, exitCode, health, createdAt, startedAt } = container;
  const { HostConfig: _host, NetworkingConfig: _networks, ...Config } = config;
  const State = { Status: state, ExitCode: exitCode, StartedAt: startedAt, Health: health && { Status: health } };
  const identity = { Id: id, Name: `/${name}`, Image: `id:${image}`, Created: createdAt };
  return [200, { ...identity, RestartCount: 0, State, Config, HostConfig: host, Mounts: mountPoints(host) }];
}

function mountPoints({ Mounts }: HostConfig): readonly MountPoint[] {
  return (Mounts ?? []).map(({ Type, Source = '', Target, ReadOnly }) => ({
    Type,
    Source,
    Destination: Target,
    RW: !ReadOnly,
    ...(Type === 'volume' && { Name: Source }),
  }));
}

function update({ host }: StandInContainer, body: string): Answer {
  host.RestartPolicy = (JSON.parse(body) as { RestartPolicy: RestartPolicy }).RestartPolicy;
  return [200, { Warnings: null }];
}

function start(container: StandInContainer): Answer {
  if (container.state === 'running') return [304];
  const program = container.config.Cmd?.[0];
  if (program === '/missing') return refusal(400, 'exec: "/missing": stat /missing: no such file or directory');
  container.starts++;
  container.startedAt = new Date().toISOString();
  container.state = program === '/bin/false' ? 'exited' : 'running';
  container.exitCode = program === '/bin/false' ? 1 : 0;
  return [204];
}

function stop(container: StandInContainer): Answer {
  if (container.state !== 'running') return [304];
  container.state = 'exited';
  return [204];
}

function isSet(query: URLSearchParams, flag: string): boolean {
  return ['1', 'true'].includes(query.get(flag) ?? '');
}

function withTag(image: string): string {
  return /:[^/]+$/.test(image) ? image : `${image}:latest`;
}

/** Applies the `label` filter, whose entries are `key` or `key=value` and must all match. */
function matches(labels: Labels, query: URLSearchParams): boolean {
  const { label = [] } = JSON.parse(query.get('filters') ?? '{}') as { label?: readonly string[] };
  return label.every((wanted) =>
    Object.entries(labels).some(([key, value]) => [key, `${key}=${value}`].includes(wanted)),
  );
}
