import { createHash } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Host, Node } from '@hypersync/host';
import { effectiveConfig, loadCatalog, tierCovers } from '@hypersync/manifest';
import type { ClientToken, Role } from '@hypersync/network';
import { openPersonalData } from '../../server/src/personal-data/service.ts';
import { fixtureHost, type PluginFixture } from '../../host/test/fixture-host.ts';
import { realMechanism } from '../../host/test/real-mechanism.ts';
import { startNodes } from '../../host/test/running-nodes.ts';
import { expect } from 'vitest';
import { openApi, type Api, type ApiOptions } from '../src/index.ts';
import { complaints } from './contract.ts';

export const catalog = loadCatalog();

/** A cluster of nodes with a real network and real disks, and an API over each. */
export interface Running extends AsyncDisposable {
  readonly host: Host;
  readonly nodes: readonly Node[];
  readonly apis: readonly Api[];
}

export const PRO = { tier: 'pro', title: 'PRO', maxNodes: 24 } as const;

/** Gives a mechanism its profile and its settings from the catalog. */
export function configured(plugin: PluginFixture): PluginFixture {
  const { id } = plugin.descriptor;
  const source = catalog.mechanisms.find((mechanism) => mechanism.id === id)!;
  const config = effectiveConfig(catalog, tierCovers('advanced', source.firstTier) ? 'advanced' : source.firstTier, id);
  return { ...plugin, edit: (entry) => ({ ...entry, config, profile: source.profile }) };
}

/** Returns a host whose mechanisms run on this thread. */
export async function hostWith(...mechanisms: readonly string[]): Promise<Host> {
  return fixtureHost(await Promise.all(mechanisms.map(async (id) => configured(await realMechanism(id)))), PRO);
}

export async function startRunning(
  options: {
    mechanisms?: readonly string[];
    host?: Host | undefined;
    nodes?: number;
    api?: Partial<ApiOptions>;
    personalData?: boolean;
    node?: Parameters<typeof startNodes>[0]['each'];
  } = {},
): Promise<Running> {
  const { mechanisms = ['raft'], nodes: size = 3 } = options;
  const host = options.host ?? (await hostWith(...mechanisms));
  const each = options.node === undefined ? {} : { each: options.node };
  const cluster = await startNodes({ host, mechanism: mechanisms[0]!, nodes: size, ...each });
  const { nodes } = cluster;
  const apis = await Promise.all(
    nodes.map((node) => openApi({ host, catalog, node, listen: '127.0.0.1:0', tokens: null, ...options.api })),
  );
  const services = options.personalData === true ? await startPersonalData(nodes, apis) : null;
  return {
    host,
    nodes,
    apis,
    [Symbol.asyncDispose]: async () => {
      await Promise.all(apis.map((api) => api.close()));
      await services?.disposeAsync();
      await cluster[Symbol.asyncDispose]();
    },
  };
}

async function startPersonalData(nodes: readonly Node[], apis: readonly Api[]): Promise<AsyncDisposableStack> {
  const opened = new AsyncDisposableStack();
  const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'hypersync-keys-')));
  const services = await Promise.all(nodes.map((node) => openPersonalData(node, { directory: join(path, node.id) })));
  for (const [i, service] of services.entries()) {
    opened.defer(() => service.close());
    apis[i]!.attachPersonalData?.(service);
    await service.maintain();
  }
  return opened;
}

export interface Answered {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  /** Empty if the response is not JSON. */
  readonly body: Record<string, unknown>;
}

export interface Asking {
  readonly method?: string;
  readonly body?: unknown;
  readonly token?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface Sent {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
}

/** Sends a request and validates the response against both published documents. */
export async function ask(
  api: Pick<Api, 'address'>,
  path: string,
  { body, token, headers, method = body === undefined ? 'GET' : 'POST' }: Asking = {},
  send: (url: string, request: Sent) => Promise<Pick<Response, 'status' | 'headers' | 'text'>> = fetch,
): Promise<Answered> {
  const answer = await send(`${api.address}${path}`, {
    method,
    headers: {
      ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
      ...headers,
    },
    ...(body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) }),
  });
  const text = await answer.text();
  const type = answer.headers.get('content-type') ?? '';
  const json = /[/+]json\b/.test(type) ? (JSON.parse(text) as Record<string, unknown>) : null;
  expect(complaints({ method, path }, { status: answer.status, type, body: json })).toEqual([]);
  return { status: answer.status, headers: answer.headers, text, body: json ?? {} };
}

export function tokenFor(role: Role): ClientToken {
  return { name: `the ${role}er`, role, sha256: createHash('sha256').update(`secret-${role}`).digest('hex') };
}
