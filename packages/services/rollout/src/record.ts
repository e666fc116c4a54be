/** @file What the chart, the rollout and the pods tell each other through Kubernetes objects. */
import { createHash } from 'node:crypto';
import type { Entries, StatefulSet } from './kubernetes.ts';
import type { SecretSettings } from './owned.ts';

/** The role of a client. */
export type Role = 'read' | 'write' | 'admin';

/**
 * The chart's values for the rollout. They are an annotation of the StatefulSet, so that the values and the StatefulSet
 * change at once.
 */
export interface Settings {
  readonly name: string;
  readonly replicas: number;
  readonly job: string;
  readonly allowDowntime: boolean;
  readonly minReadySeconds: number;
  readonly identitiesSecret: string;
  /** Whether identities are generated if that Secret has none for these pods. */
  readonly mayGenerate: boolean;
  readonly usesCertManager: boolean;
  readonly licenseSecret: string;
  readonly clusterDomain: string;
  readonly certificates: { readonly lifetime: string; readonly dnsNames: readonly string[] };
  /** The role of each client. */
  readonly clients: Readonly<Record<string, Role>>;
  /** Absent in the settings of a chart before 0.6.0. */
  readonly secrets?: SecretSettings;
  readonly restores: boolean;
  /** Absent in the settings of a chart before 0.6.0, which a rollback may bring back. So is `volumes`. */
  readonly consensus?: Consensus;
  /** By the name of the claim template. */
  readonly volumes?: Readonly<Record<string, Volume>>;
}

/** The values that the cluster keeps in its log. What is empty or left out stays as it is. */
export interface Consensus {
  readonly mechanism: string;
  /** The mechanism to which a migration may lose guarantees or data. */
  readonly allowWeaker: string;
  /** The settings under `protocol.config` and `state` in `node.yaml`. */
  readonly config: object;
  readonly state: object;
}

/** One of a member's volumes. An empty class means any. */
export interface Volume {
  readonly size: string;
  readonly className: string;
}

/**
 * How long something may keep failing before the rollout counts as blocked. A quota, for example, refuses a pod while
 * it still counts the pod's predecessor.
 */
export const FAILING_MS = 60_000;

/** Why the rollout cannot go on. The message is shown to the operator. */
export interface Obstacle {
  /**
   * - `waiting`: it ends by itself.
   * - `failing`: something has gone wrong that may be brief, such as pulling an image. It counts as `blocked` if it
   *   lasts.
   * - `blocked`: the operator must act, so the chart's Job fails.
   */
  readonly kind: 'waiting' | 'failing' | 'blocked';
  readonly message: string;
}

/** A member of the cluster, or a pod that can become one. */
export interface Member {
  readonly id: string;
  readonly address: string;
  readonly weight: number;
  readonly publicKey: string;
}

/** The members and the mechanism of one epoch. */
export interface Membership {
  /** The cluster's ID, or null if it has none yet. */
  readonly clusterId: string | null;
  readonly epoch: number;
  readonly mechanism: string;
  readonly members: readonly Member[];
}

/** The key `cluster.json` of the ConfigMap `<name>-cluster`. It outlasts the pods, their volumes and the release. */
export interface ClusterRecord {
  /** The UID of the StatefulSet. */
  readonly owner: string;
  /** The UIDs of the only pods that may found the cluster, by name. */
  readonly founders: Entries;
  /** The mechanism with which they found it. If it is empty or absent, they choose one. */
  readonly mechanism?: string;
  /** Null until the cluster is founded. */
  readonly founded: Membership | null;
  /** Every pod, as it would be added to the cluster. */
  readonly candidates: readonly Member[];
}

/**
 * The rollout's status, in the other keys of the ConfigMap `<name>-cluster`. The values of a ConfigMap are all strings.
 */
export interface Status {
  readonly state: 'waiting' | 'blocked' | 'done';
  readonly message: string;
  /** The `versionOf` the StatefulSet to which the state refers. */
  readonly observed: string;
  /** The chart's digest of its values in that StatefulSet. */
  readonly change: string;
  /** The generation of the StatefulSet, while the state is `done`. */
  readonly completed: string;
  /** The UIDs of the terminating pods whose nodes must keep running, separated by spaces. */
  readonly held: string;
  /**
   * A JSON object with the reason why the cluster cannot shrink to each smaller number of replicas, for
   * templates/_rollout.tpl.
   */
  readonly refusals: string;
  /** `pending` while a new cluster lacks the backup from which it starts. */
  readonly restore: string;
  /** The digest of the last content of the license Secret that the cluster has accepted. */
  readonly license: string;
  /** The digest of the last settings in {@link Consensus} that the cluster has taken. */
  readonly applied: string;
}

/** The annotation of the StatefulSet that holds the {@link Settings}. */
export const SETTINGS = 'hypersync/desired';
/** The annotation of a pod with the {@link changeOf} the StatefulSet when the rollout first saw the pod. */
export const FIRST_CHANGE = 'hypersync/first-change';
export const RECORD_KEY = 'cluster.json';

/** Returns the record in the data of the ConfigMap, or null if there is none yet. */
export function recordIn(data: Entries = {}): ClusterRecord | null {
  const text = data[RECORD_KEY];
  // Only the rollout writes the record.
  return text === undefined ? null : (JSON.parse(text) as ClusterRecord);
}

/**
 * Returns the chart's settings, or null if a chart without a rollout has been applied. templates/_rollout.tpl explains
 * the two annotations.
 */
export function settingsOf({ metadata }: StatefulSet): Settings | null {
  const text = metadata.annotations?.[SETTINGS] ?? metadata.annotations?.['hypersync/rollout'];
  // The chart renders the annotation from values that Helm has validated.
  return text === undefined ? null : (JSON.parse(text) as Settings);
}

/** Returns a digest that changes with every change of the chart or its values. */
export const changeOf = ({ metadata }: Pick<StatefulSet, 'metadata'>): string =>
  metadata.annotations?.['hypersync/change'] ?? '';

/**
 * Returns a text that changes with every change of the chart's values or of the StatefulSet. helm.sh computes the same
 * text.
 */
export function versionOf(set: StatefulSet): string {
  return `${set.metadata.uid}/${set.metadata.generation}/${changeOf(set)}`;
}

/** Returns the query that lists a release's objects. */
export function selectorOf(name: string, application = 'hypersync'): string {
  const labels = `app.kubernetes.io/name=${application},app.kubernetes.io/instance=${name}`;
  return `?labelSelector=${encodeURIComponent(labels)}`;
}

export const podNames = (name: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${name}-${i}`);

/** Returns the ordinal of a pod of this StatefulSet, or null for any other member. */
export function ordinalOf(name: string, id: string): number | null {
  const [, prefix, digits] = /^(.+)-(\d+)$/.exec(id) ?? [];
  return prefix === name ? Number(digits) : null;
}

/** Whether an ID names a pod that this StatefulSet does not have at this number of replicas. */
export function isBeyondReplicas(name: string, id: string, replicas: number): boolean {
  const ordinal = ordinalOf(name, id);
  return ordinal !== null && ordinal >= replicas;
}

export const sha256 = (content: string | Uint8Array): string => createHash('sha256').update(content).digest('hex');
