import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { syncBuiltinESMExports } from 'node:module';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { beforeEach, expect, it, vi } from 'vitest';
import { syncIdentities } from '../src/identities.ts';
import { renewAuthority } from '../src/issuer.ts';
import { decodeSecret, type DataObject, type Entries } from '../src/kubernetes.ts';
import { openRecord, type SecretSettings } from '../src/owned.ts';
import { podNames, type Settings } from '../src/record.ts';

/** The objects of the stand-in for the API server, by `NAMESPACE/RESOURCE/NAME`. */
let objects: Record<string, DataObject>;
let writes: number;

function merged(present: unknown, patch: unknown): unknown {
  if (typeof patch !== 'object' || patch === null) return patch;
  const result: Record<string, unknown> = { ...(present as object) };
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else result[key] = merged(result[key], value);
  }
  return result;
}

beforeEach(async () => {
  [objects, writes] = [{}, 0];
  const answer = async (request: http.IncomingMessage, response: http.ServerResponse) => {
    const [, path = ''] = /namespaces\/([^?]+)/.exec(request.url!)!;
    if (request.method === 'PATCH') {
      objects[path] = merged(objects[path], await json(request)) as DataObject;
      writes++;
    }
    response.writeHead(path in objects ? 200 : 404).end(JSON.stringify(objects[path] ?? {}));
  };
  const server = http.createServer((request, response) => void answer(request, response));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  vi.stubEnv('KUBERNETES_SERVICE_HOST', '127.0.0.1');
  vi.stubEnv('KUBERNETES_SERVICE_PORT', String((server.address() as AddressInfo).port));
  const { readFileSync } = fs;
  vi.spyOn(https, 'request').mockImplementation(http.request);
  vi.spyOn(fs, 'readFileSync').mockImplementation((path, options) =>
    String(path).startsWith('/var/run/secrets/') ? 'ours' : readFileSync(path, options),
  );
  syncBuiltinESMExports();
  return async () => {
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
    syncBuiltinESMExports();
    await server[Symbol.asyncDispose]();
  };
});

const labelsOf = (name: string) => ({ 'app.kubernetes.io/name': 'hypersync', 'app.kubernetes.io/instance': name });
const NONE = { labels: {}, annotations: {} };
const SHOP = 'ours/secrets/hs-client-shop';
const secretsWith = (changes: Partial<SecretSettings>): Pick<Settings, 'secrets'> => ({
  secrets: { ...NONE, service: 'hs-client', hasEtcd: false, clients: {}, ...changes },
});
const dataOf = (path: string): Entries => decodeSecret(objects[path]!);

function put(path: string, data: Entries = {}, labels: Entries = {}): void {
  const encoded = Object.entries(data).map(([key, text]) => [key, btoa(text)]);
  const metadata = { name: path.split('/').at(-1)!, uid: '', resourceVersion: '', labels };
  objects[path] = { metadata, data: Object.fromEntries(encoded) };
}

/** Takes one round, and returns the number of its writes. */
async function sync(changes: Partial<Settings> = {}): Promise<number> {
  const settings = {
    name: 'hs',
    identitiesSecret: 'own',
    licenseSecret: '',
    mayGenerate: true,
    clusterDomain: 'k8s',
    certificates: { lifetime: '90d', dnsNames: [] },
    clients: { shop: 'write' },
    ...secretsWith({}),
    ...changes,
  } as Settings;
  const [pods, before] = [podNames('hs', 2), writes];
  await openRecord(settings);
  await syncIdentities(settings, { wanted: pods, pods, isFounded: false, copies: [] });
  return writes - before;
}

it("gives a client the addresses, and its certificate under the library's names", async () => {
  await sync(secretsWith({ hasEtcd: true }));
  const files = dataOf(SHOP);
  expect(files).toMatchObject({
    addresses: 'hs-client.ours.svc.k8s:7100,hs-0.hs-peers.ours.svc.k8s:7100,hs-1.hs-peers.ours.svc.k8s:7100',
    'rest-url': 'https://hs-client.ours.svc.k8s:8443',
    'etcd-endpoints': 'https://hs-client.ours.svc.k8s:2379',
    'client.crt': files['tls.crt'],
    'client.key': files['tls.key'],
  });
  await sync();
  expect(dataOf(SHOP)).toEqual({ ...files, 'etcd-endpoints': undefined });
});

it("offers the certificate under cert-manager only if the issuer has the chart's CA", async () => {
  await sync();
  const [own, other] = [dataOf(SHOP)['ca.crt']!, renewAuthority({}, Date.now())['tls.crt']!];
  for (const ca of [other, other + own]) {
    put('ours/secrets/hs-0-tls', { 'ca.crt': ca });
    await sync({ usesCertManager: true });
    expect([dataOf(SHOP)['ca.crt'], 'client.key' in dataOf(SHOP)]).toEqual([ca, ca.includes(own)]);
  }
});

it('keeps the copies current, although one namespace is missing', async () => {
  const log = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  const copy = 'shop/secrets/hs-client-shop.ours';
  const secrets = secretsWith({ clients: { shop: { ...NONE, namespaces: ['gone', 'shop'] } } });
  put(copy);
  for (const role of ['write', 'read'] as const) {
    await sync({ ...secrets, clients: { shop: role } });
    expect(dataOf(copy)).toEqual({ ...dataOf(SHOP), role });
  }
  expect(await sync({ ...secrets, clients: { shop: 'read' } })).toBe(0);
  expect(log.mock.calls).toEqual([[expect.stringContaining('in the namespace gone')]]);
});

it('follows the labels and annotations of the values, and leaves those of other tools', async () => {
  await sync();
  objects[SHOP] = merged(objects[SHOP], {
    metadata: { labels: { tool: 'x' }, annotations: { tool: 'x' } },
  }) as DataObject;
  const before = structuredClone(objects);
  const options = 'argocd.argoproj.io/sync-options';
  const marked = secretsWith({
    labels: { team: 'all', 'app.kubernetes.io/instance': 'other' },
    annotations: { owner: 'all', [options]: 'Validate=false' },
    clients: { shop: { labels: { team: 'shop' }, annotations: {}, namespaces: [] } },
  });
  await sync(marked);
  for (const [path, { metadata }] of Object.entries(objects))
    expect(metadata).toMatchObject({
      labels: { ...labelsOf('hs'), team: path === SHOP ? 'shop' : 'all' },
      annotations: { owner: 'all', [options]: 'Prune=false,Delete=false,Validate=false' },
    });
  expect(await sync(marked)).toBe(0);
  await sync();
  expect(objects).toEqual(before);
});

it.each([
  ['configmaps/hs-cluster', {}, 'The ConfigMap hs-cluster belongs to another application. Set fullnameOverride.'],
  ['secrets/hs-authority', { 'app.kubernetes.io/instance': 'hs' }, 'belongs to another application'],
  ['secrets/hs-client-shop', labelsOf('hs-client'), 'belongs to the release hs-client. Rename the client.'],
])('does not take %s from its owner', async (path, labels, message) => {
  put(`ours/${path}`, { theirs: '1' }, labels);
  const before = objects[`ours/${path}`];
  await expect(sync()).rejects.toThrow(message);
  expect(objects[`ours/${path}`]).toBe(before);
});

it("refuses a client that the operator's own identities would leave without a Secret", async () => {
  put('ours/secrets/own', { 'hs-0.node.yaml': '' });
  await sync();
  const secrets = secretsWith({ clients: { shop: { ...NONE, namespaces: [] } } });
  await expect(sync(secrets)).rejects.toThrow('cannot issue the client shop');
});
