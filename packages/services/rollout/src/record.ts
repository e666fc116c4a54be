/** @file What the chart, the rollout and the pods tell each other through Kubernetes objects. */
import { createHash } from 'node:crypto';
import type { Entries, StatefulSet } from './kubernetes.ts';

export type Role = 'read' | 'write' | 'admin';

/** The chart's values for the rollout. They are an annotation of the StatefulSet, so that both change at once. */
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
  readonly restores: boolean;
}

export interface Member {
  readonly id: string;
  readonly address: string;
  readonly weight: number;
  readonly publicKey: string;
}

export interface Membership {
  /** Null below feature version 4. */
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
  /** Null until the cluster is founded. */
  readonly founded: Membership | null;
  /** Every pod, as it would be added to the cluster. */
  readonly candidates: readonly Member[];
}

/** The other keys of that ConfigMap. */
export interface Status {
  readonly state: 'waiting' | 'blocked' | 'done';
  readonly message: string;
  /** When the state was entered. */
  readonly since: string;
  /** The `versionOf` the StatefulSet to which the state refers. */
  readonly observed: string;
  /** The chart's digest of its values in that StatefulSet. */
  readonly change: string;
  /** The generation of the StatefulSet, while the state is `done`. */
  readonly completed: string;
  /** The UIDs of the terminating pods whose nodes must keep running, separated by spaces. */
  readonly held: string;
  /** A JSON object with the reason against each smaller number of replicas, for templates/_checks.tpl. */
  readonly refusals: string;
  /** `pending` while a new cluster lacks the backup from which it starts. */
  readonly restore: string;
}

export const SETTINGS = 'hypersync/desired';
export const RECORD_KEY = 'cluster.json';

export function recordIn(data: Entries = {}): ClusterRecord | null {
  const text = data[RECORD_KEY];
  return text === undefined ? null : (JSON.parse(text) as ClusterRecord);
}

/** Returns null if a chart without a rollout has been applied. templates/_rollout.tpl explains the two names. */
export function settingsOf({ metadata }: StatefulSet): Settings | null {
  const text = metadata.annotations?.[SETTINGS] ?? metadata.annotations?.['hypersync/rollout'];
  return text === undefined ? null : (JSON.parse(text) as Settings);
}

/** Changes with every change of the chart or its values. */
export const changeOf = ({ metadata }: StatefulSet): string => metadata.annotations?.['hypersync/change'] ?? '';

/** Changes with every change of the chart's values or of the StatefulSet. helm.sh computes it too. */
export function versionOf(set: StatefulSet): string {
  return `${set.metadata.uid}/${set.metadata.generation}/${changeOf(set)}`;
}

export function labelsOf(name: string): Entries {
  return { 'app.kubernetes.io/name': 'hypersync', 'app.kubernetes.io/instance': name };
}

export const podNames = (name: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${name}-${i}`);

/** Returns -1 for a member that is not a pod of this StatefulSet. */
export function ordinalOf(name: string, id: string): number {
  const [, prefix, digits] = /^(.+)-(\d+)$/.exec(id) ?? [];
  return prefix === name ? Number(digits) : -1;
}

export const sha256 = (content: string | Uint8Array): string => createHash('sha256').update(content).digest('hex');
