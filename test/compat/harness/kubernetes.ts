/** @file A stand-in for the Kubernetes API and for healthy members, against which a chart's rollout program runs. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import type { RequestOptions } from 'node:https';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseAllDocuments } from 'yaml';
import type * as Https from '../../../packages/services/rollout/src/https.ts';
import type { Step } from '../../../packages/services/rollout/src/plan.ts';
import { recordIn } from '../../../packages/services/rollout/src/record.ts';
import type * as Program from '../../../packages/services/rollout/src/rollout.ts';
import type { Run } from '../../e2e/harness/vendor.ts';
import type { Checkout } from './checkout.ts';
import { Scratch } from './fixture.ts';

/** Objects by their resource and name, such as `secrets/hypersync-members`. */
export type Objects = Record<string, Run['json']>;

export const NAME = 'hypersync';
export const CLUSTER_ID = '0123456789abcdef0123456789abcdef';
const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
const MEMBER_PORT = 8443;

/** Returns the objects of a checkout's chart with its default values. It needs `helm`. */
export function renderChart({ root }: Checkout): Objects {
  const chart = join(root, 'deployment/helm');
  const text = execFileSync('helm', ['template', NAME, chart, '--namespace=default', '--set=replicas=3']);
  const objects = parseAllDocuments(text.toString(), { version: '1.1' }).map((one) => one.toJS());
  return Object.fromEntries(objects.map((one) => [`${one.kind.toLowerCase()}s/${one.metadata.name}`, one]));
}

/** Runs one step of a checkout's rollout, which changes `objects`. */
export async function runRolloutStep({ root }: Checkout, objects: Objects): Promise<Step> {
  // In a copy of the program, the service account, the API's address and the function that sends requests are replaced.
  // Release 0.4.0 has the sources in the chart.
  const sources = ['packages/services/rollout/src', 'deployment/helm/files'].map((folder) => join(root, folder));
  using copy = new Scratch(sources.find((folder) => existsSync(folder)));
  const path = (name: string): string => join(copy.path, name);
  symlinkSync(join(root, 'node_modules'), path('node_modules'));
  writeFileSync(path('package.json'), '{ "type": "module" }');
  for (const name of ['namespace', 'token', 'ca.crt']) writeFileSync(path(name), 'default');
  const inPod = `({ KUBERNETES_SERVICE_HOST: 'api.invalid', KUBERNETES_SERVICE_PORT: '443' })`;
  const client = readFileSync(path('kubernetes.ts'), 'utf8');
  writeFileSync(path('kubernetes.ts'), client.replace(ACCOUNT, copy.path).replace('= process.env;', `= ${inPod};`));
  copyFileSync(path('https.ts'), path('errors.ts'));
  const replacement = 'export let requestJson; export const connect = (server) => { requestJson = server; };';
  writeFileSync(path('https.ts'), `export * from './errors.ts'; ${replacement}`);

  const load = async <T>(name: string): Promise<T> => (await import(pathToFileURL(path(name)).href)) as T;
  const { connect, HttpError } = await load<typeof Https & { connect(server: unknown): void }>('https.ts');
  connect(async (request: RequestOptions, body: Run['json']) => {
    const answer = request.port === MEMBER_PORT ? askMember(objects, request) : askApi(objects, request, body);
    if (answer === undefined) throw new HttpError(404, '{}');
    return structuredClone(answer);
  });
  const { Rollout } = await load<typeof Program>('rollout.ts');
  return await new Rollout(NAME).step();
}

function askApi(objects: Objects, { method, path }: RequestOptions, body: Run['json']): unknown {
  const key = /namespaces\/default\/([^?]+)/.exec(path!)![1]!;
  if (method === 'GET' && (key === 'events' || key === 'persistentvolumeclaims')) return { items: [] };
  if (method === 'GET') return key === 'pods' ? { items: podsIn(objects) } : objects[key];
  if (key === 'events') return body;
  if (method !== 'PATCH') throw new Error(`The rollout has sent ${method} ${key}.`);
  const { stringData = {}, ...changes } = body;
  const encoded = Object.entries<string>(stringData).map(([name, text]) => [
    name,
    Buffer.from(text).toString('base64'),
  ]);
  objects[key] = merge(objects[key], changes);
  if (encoded.length > 0) objects[key] = merge(objects[key], { data: Object.fromEntries(encoded) });
  return objects[key];
}

/** Applies a JSON merge patch that removes nothing. */
function merge(target: Run['json'], patch: Run['json']): Run['json'] {
  if (typeof patch !== 'object' || patch === null || Array.isArray(patch)) return patch;
  const changed = Object.entries(patch).map(([name, value]) => [name, merge(target?.[name], value)]);
  return { ...target, ...Object.fromEntries(changed) };
}

export function podsIn(objects: Objects): readonly Run['json'][] {
  return Object.entries(objects).flatMap(([key, object]) => (key.startsWith('pods/') ? [object] : []));
}

/** The members are the candidates of the record, and a pod's address is its name. */
function askMember(objects: Objects, { host, path }: RequestOptions): unknown {
  const members = recordIn(objects[`configmaps/${NAME}-cluster`].data)!.candidates;
  if (path === '/v1/cluster/members') return { epoch: 1, members };
  if (path === '/v1/mechanisms/raft') return { profile: { minNodes: 1 } };
  return {
    node: host,
    epoch: 1,
    mechanism: { id: 'raft' },
    leader: members[0]!.id,
    migration: 'idle',
    mayStillFail: 1,
    featureVersion: 4,
    identity: { clusterId: CLUSTER_ID, waiting: null },
    health: { ready: true, members: members.map(({ id }) => ({ id, state: 'up' })) },
  };
}
