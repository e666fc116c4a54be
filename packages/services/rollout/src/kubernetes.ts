/** @file The parts of the Kubernetes API that the chart's programs use, with the service account of their pod. */
import { readFileSync } from 'node:fs';
import { checkHostOrAddress } from '@hypersync/base/server-identity';
import { HttpError, requestJson } from './https.ts';

/** Labels, annotations, or the data of a ConfigMap or a Secret. */
export type Entries = Readonly<Record<string, string>>;

/** An entry of `managedFields`: the fields that one client has written last. */
interface FieldOwner {
  readonly manager: string;
  readonly operation: 'Apply' | 'Update';
  readonly fieldsV1?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
}

export interface Metadata {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly generation?: number;
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly labels?: Entries;
  readonly annotations?: Entries;
  readonly managedFields?: readonly FieldOwner[];
  readonly ownerReferences?: readonly { readonly uid: string }[];
}

export interface StatefulSet {
  readonly metadata: Metadata;
  readonly spec: { readonly replicas: number; readonly updateStrategy: { readonly type: string } };
  readonly status: { readonly observedGeneration?: number; readonly updateRevision?: string };
}

/** A ConfigMap or a Secret. */
export interface DataObject {
  readonly metadata: Metadata;
  readonly data?: Entries;
}

const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
const MANAGER = 'hypersync-rollout';
const TIMEOUT_MS = 10_000;
const GROUPS = {
  configmaps: 'api/v1',
  deployments: 'apis/apps/v1',
  events: 'api/v1',
  jobs: 'apis/batch/v1',
  persistentvolumeclaims: 'api/v1',
  poddisruptionbudgets: 'apis/policy/v1',
  pods: 'api/v1',
  secrets: 'api/v1',
  statefulsets: 'apis/apps/v1',
} as const;
/**
 * The annotations of the objects that the rollout creates. Without them, Argo CD would delete an object that has the
 * release's labels but is not in the chart.
 */
export const NOT_PRUNED: Entries = {
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
  'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
};

type Changes = Partial<Record<'metadata' | 'spec' | 'data', object>>;
type Kind = keyof typeof GROUPS;
/** A kind of object in this pod's namespace, or in the given one. */
type Resource = Kind | { readonly kind: Kind; readonly namespace: string };

/** Reads a file of the service account. The kubelet rotates the token, so nothing is cached. */
const accountFile = (name: string): string => readFileSync(`${ACCOUNT}/${name}`, 'utf8').trim();

/** Returns the namespace of this pod. */
export const namespace = (): string => accountFile('namespace');

/**
 * Sends a request to the API server.
 * @param rest What follows the resource in the URL, such as `/NAME` or a query.
 */
export function call<T>(method: string, resource: Resource, rest: string, body?: unknown, type = 'json'): Promise<T> {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
  // Without this check, Node.js would send the request to localhost.
  if (!host || !port) throw new TypeError('KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set.');
  const place = typeof resource === 'string' ? { kind: resource, namespace: namespace() } : resource;
  const options = {
    method,
    host,
    port,
    path: `/${GROUPS[place.kind]}/namespaces/${place.namespace}/${place.kind}${rest}`,
    ca: accountFile('ca.crt'),
    checkServerIdentity: checkHostOrAddress,
    headers: {
      authorization: `Bearer ${accountFile('token')}`,
      'content-type': `application/${type}`,
      // Node.js does not frame the body of a DELETE by itself.
      'content-length': Buffer.byteLength(JSON.stringify(body) ?? ''),
    },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  };
  return requestJson(options, body);
}

/** Returns an object, or null if it does not exist. */
export async function find<T>(resource: Resource, name: string): Promise<T | null> {
  try {
    return await call<T>('GET', resource, `/${name}`);
  } catch (thrown) {
    if (thrown instanceof HttpError && thrown.status === 404) return null;
    throw thrown;
  }
}

/** Applies a merge patch to an object. */
export function patch<T>(resource: Resource, name: string, changes: object): Promise<T> {
  return call('PATCH', resource, `/${name}?fieldManager=${MANAGER}`, changes, 'merge-patch+json');
}

/** Changes an object, unless it has changed since it was read. */
export function update<T>(resource: Resource, { name, resourceVersion }: Metadata, changes: Changes): Promise<T> {
  return patch(resource, name, { ...changes, metadata: { ...changes.metadata, resourceVersion } });
}

/**
 * Removes the rollout from the owners of an object's fields, and keeps the values. A Helm release that declares one of
 * those fields, as after a rollback, would otherwise fail with a conflict.
 */
export async function disown(resource: Resource, { metadata }: { readonly metadata: Metadata }): Promise<void> {
  const { name, resourceVersion, managedFields = [] } = metadata;
  const kept = managedFields.filter(({ manager }) => manager !== MANAGER);
  if (kept.length === managedFields.length) return;
  try {
    await patch(resource, name, { metadata: { resourceVersion, managedFields: kept.length > 0 ? kept : [{}] } });
  } catch (thrown) {
    if (!(thrown instanceof HttpError && thrown.status === 409)) throw thrown;
    await disown(resource, await call<DataObject>('GET', resource, `/${name}`));
  }
}

/**
 * Returns an object, and first creates it empty if it does not exist. It uses an apply patch, because the right to POST
 * cannot be limited to one name.
 */
export async function ensure(
  resource: 'configmaps' | 'secrets',
  name: string,
  labels: Entries,
  annotations: Entries = {},
): Promise<DataObject> {
  const empty = {
    apiVersion: 'v1',
    kind: resource === 'secrets' ? 'Secret' : 'ConfigMap',
    metadata: { name, labels, annotations: { ...NOT_PRUNED, ...annotations } },
  };
  // If two releases create the same object at once, their different managers make the second fail with a conflict.
  const manager = `${MANAGER}-${labels['app.kubernetes.io/instance']}`;
  const found = await find<DataObject>(resource, name);
  return found ?? call('PATCH', resource, `/${name}?fieldManager=${manager}`, empty, 'apply-patch+yaml');
}

/** Returns a Secret's data as text. A missing Secret has none. */
export function decodeSecret(secret: DataObject | null): Entries {
  const entries = Object.entries(secret?.data ?? {});
  return Object.fromEntries(entries.map(([key, value]) => [key, Buffer.from(value, 'base64').toString()]));
}
