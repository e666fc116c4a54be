/** @file The objects that the rollout creates itself, because they must outlast the Helm release. */
import { codes, HyperSyncError } from '@hypersync/base';
import { decodeSecret, ensure, NOT_PRUNED, update, type DataObject, type Entries } from './kubernetes.ts';

/** The user's labels and annotations for an object. */
export interface Marks {
  readonly labels: Entries;
  readonly annotations: Entries;
}

/** The chart's values for the generated objects. Its own marks are `commonLabels` and `commonAnnotations`. */
export interface SecretSettings extends Marks {
  /** The Service that leads to all members. */
  readonly service: string;
  readonly hasEtcd: boolean;
  /** The clients that the user has asked for, without the chart's defaults. */
  readonly clients: Readonly<Record<string, Marks & { readonly namespaces: readonly string[] }>>;
}

export interface OpenSecret {
  readonly present: Entries;
  /** Replaces the content. A concurrent change makes it fail. */
  readonly write: (wanted: Entries) => Promise<void>;
}

/** A release. Without `secrets`, the labels and annotations of its objects stay as they are. */
interface Owner {
  readonly name: string;
  readonly secrets?: SecretSettings;
}

/** A merge patch, in which null removes an entry. */
type Patch = Readonly<Record<string, string | null>>;

/**
 * The annotation that lists the keys which came from the values, so that they can be removed without those of other
 * tools. Unlike `managedFields`, it survives when the object is saved and applied again.
 */
const FROM_VALUES = 'hypersync/from-values';
const APPLICATION = 'app.kubernetes.io/name';
const INSTANCE = 'app.kubernetes.io/instance';

/** Returns the ConfigMap `<name>-cluster`, which it creates if necessary. Throws if that is not this release's. */
export function openRecord(owner: Owner): Promise<DataObject> {
  return open('configmaps', owner, 'cluster');
}

/** Reads the Secret `<name>-<suffix>`, which it creates if necessary. Throws if that is not this release's. */
export async function openSecret(owner: Owner, suffix: string, own?: Marks): Promise<OpenSecret> {
  const secret = await open('secrets', owner, suffix, own);
  return { present: decodeSecret(secret), write: (wanted) => writeSecret('secrets', secret, wanted) };
}

/** Replaces the content of a Secret, if it differs. A concurrent change makes that fail. */
export async function writeSecret(
  resource: Parameters<typeof update>[0],
  secret: DataObject,
  wanted: Entries,
): Promise<void> {
  const present = decodeSecret(secret);
  const changes = Object.keys({ ...present, ...wanted })
    .filter((key) => present[key] !== wanted[key])
    .map((key) => [key, wanted[key] === undefined ? null : Buffer.from(wanted[key]).toString('base64')]);
  if (changes.length > 0) await update(resource, secret.metadata, { data: Object.fromEntries(changes) });
}

async function open(
  resource: 'configmaps' | 'secrets',
  owner: Owner,
  suffix: string,
  own?: Marks,
): Promise<DataObject> {
  const wanted = marksOf(owner, own);
  const object = await ensure(resource, `${owner.name}-${suffix}`, wanted.labels, wanted.annotations);
  checkOwner(resource === 'secrets' ? 'Secret' : 'ConfigMap', object, owner.name);
  if (owner.secrets === undefined) return object;

  const { labels = {}, annotations = {} } = object.metadata;
  const earlier = annotations[FROM_VALUES]?.split(' ') ?? [];
  const keysOf = (field: keyof Marks): string[] =>
    earlier.flatMap((entry) => (entry.startsWith(`${field}:`) ? entry.slice(field.length + 1) : []));
  const metadata = {
    labels: patchOf(labels, wanted.labels, keysOf('labels')),
    annotations: patchOf(annotations, wanted.annotations, [FROM_VALUES, ...keysOf('annotations')]),
  };
  const isCurrent = Object.values(metadata).every((patch) => Object.keys(patch).length === 0);
  return isCurrent ? object : update(resource, object.metadata, { metadata });
}

/** Only the labels count, so that an object that was saved from a lost namespace is recognized in a new one. */
function checkOwner(kind: string, { metadata }: DataObject, name: string): void {
  const { [APPLICATION]: application, [INSTANCE]: instance } = metadata.labels ?? {};
  if (application === 'hypersync' && instance === name) return;
  const other = application === 'hypersync' && instance ? `the release ${instance}` : 'another application';
  const remedy = metadata.name.startsWith(`${name}-client-`) ? 'Rename the client.' : 'Set fullnameOverride.';
  throw new HyperSyncError(codes.invalidConfiguration, `The ${kind} ${metadata.name} belongs to ${other}. ${remedy}`);
}

/** Returns an object's labels and annotations. A client's win over the common ones, and the selector over both. */
function marksOf({ name, secrets }: Owner, own?: Marks): Marks {
  const labels = { ...secrets?.labels, ...own?.labels };
  const annotations = { ...secrets?.annotations, ...own?.annotations };
  const keys = Object.entries({ labels, annotations }).flatMap(([field, entries]) =>
    Object.keys(entries).map((key) => `${field}:${key}`),
  );
  // These are lists of options, and the rollout's must stay among them.
  for (const [key, options] of Object.entries(NOT_PRUNED))
    if (key in annotations) annotations[key] = [...new Set(`${options},${annotations[key]}`.split(','))].join();
  return {
    labels: { ...labels, [APPLICATION]: 'hypersync', [INSTANCE]: name },
    annotations: { ...annotations, ...(keys.length > 0 && { [FROM_VALUES]: keys.sort().join(' ') }) },
  };
}

/** Returns the changes that set the wanted entries, and take back the earlier ones that are no longer wanted. */
function patchOf(present: Entries, wanted: Entries, earlier: readonly string[]): Patch {
  const target = { ...Object.fromEntries(earlier.map((key) => [key, NOT_PRUNED[key] ?? null])), ...wanted };
  return Object.fromEntries(Object.entries(target).filter(([key, value]) => (present[key] ?? null) !== value));
}
