/**
 * @file The labels and names by which a federation agent identifies its containers and records on an engine. Labels
 * cannot be changed, so no label says which agent owns a container now.
 */
import { randomBytes } from 'node:crypto';
import type { Labels } from './api.ts';
import type { Container, ContainerDetails } from './container.ts';

/** The keys of the agent's labels. */
export const LABELS = {
  environment: 'hypersync.federation.environment',
  /** The name from the deploy request. */
  name: 'hypersync.federation.name',
  /** The agent that created the object. */
  node: 'hypersync.federation.node',
  /** The fencing token under which it was created. */
  token: 'hypersync.federation.token',
  /** Marks a volume or a container as a record, and gives its kind. */
  record: 'hypersync.federation.record',
  /** The environment of a record that is not itself one of the environment's containers or volumes. */
  recordOf: 'hypersync.federation.record-of',
  /** The ID under which the deploy request is listed. */
  deploy: 'hypersync.federation.deploy',
  /** Orders the deploys of one name across engines. */
  version: 'hypersync.federation.version',
  /** The names of the settings that do not come from the image, as a JSON list. */
  explicit: 'hypersync.federation.explicit',
  /** The paths from which requests have detached a mount, as a JSON list. */
  detached: 'hypersync.federation.detached',
  /** The pull policy of the deploy request. */
  pull: 'hypersync.federation.pull',
  /** Marks the copy of a container that was started with `--rm`, and gives that container's name. */
  copyOf: 'hypersync.federation.copy-of',
  /** The name of the original's image, on a copy. The copy itself may have been created from the image's ID. */
  image: 'hypersync.federation.image',
  /** A JSON list of `NETWORK=ADDRESS`. The engine does not report the MAC addresses of a stopped container. */
  macAddresses: 'hypersync.federation.mac-addresses',
} as const;

/** Reads a label that holds a JSON list. An operator may have put anything there. */
export function parseList(text = '[]'): readonly string[] {
  try {
    const list: unknown = JSON.parse(text);
    return Array.isArray(list) ? list.filter((entry) => typeof entry === 'string') : [];
  } catch {
    // A label that is not JSON was not written by an agent, and lists nothing.
    return [];
  }
}

/** Whether only the agent may set a label. */
export function isReservedLabel(key: string): boolean {
  return key.toLowerCase().startsWith('hypersync.federation.');
}

/** Whether a volume name has a form that the agent uses for its records. */
export function isReservedVolume(name: string): boolean {
  return /^hypersync-(?:fence|stop|nonce|deploy)-/i.test(name);
}

/** One leadership of one agent. */
export interface Owner {
  readonly environment: string;
  readonly nodeId: string;
  readonly token: number;
}

/** Returns the labels that mark an object as created under one leadership. */
export function labelsOf({ environment, nodeId, token }: Owner): Labels {
  return { [LABELS.environment]: environment, [LABELS.node]: nodeId, [LABELS.token]: String(token) };
}

/** Returns the name that a deployed container has on the engine. */
export function containerName(environment: string, name: string): string {
  return `${environment}-${name}`;
}

/** Returns the name by which a request refers to a container, or null if no request can. */
export function requestName(environment: string, container: string): string | null {
  const prefix = containerName(environment, '');
  return container.startsWith(prefix) ? container.slice(prefix.length) : null;
}

/** Returns the name that a container has, or will have if it takes the place of another. */
export function finalNameOf({ name, labels }: Container): string {
  const original = labels[LABELS.copyOf];
  if (original !== undefined && name.startsWith(`${original}.copy-`)) return original;
  const deployedAs = labels[LABELS.name];
  if (deployedAs === undefined) return name;
  const finalName = containerName(labels[LABELS.environment]!, deployedAs);
  return name.startsWith(`${finalName}.next-`) ? finalName : name;
}

/** Returns a new name for a container's replacement or copy to have until it replaces the container. */
export function temporaryName(finalName: string, kind: 'next' | 'copy'): string {
  return `${finalName}.${kind}-${randomBytes(4).toString('hex')}`;
}

/** Whether an operator created the container, rather than a deploy. */
export function isAdopted({ labels }: Container): boolean {
  return labels[LABELS.name] === undefined;
}

/** Returns a container's version. Without the label, it is the time of creation, or 0 if the container never ran. */
export function versionOf({ labels, state, createdAt }: ContainerDetails): number {
  const labelled = Number(labels[LABELS.version]);
  if (Number.isSafeInteger(labelled)) return labelled;
  return state === 'created' ? 0 : createdAt;
}

/**
 * Returns the version that follows `known`, by a hybrid logical clock. A counter or a fencing token would not do,
 * because both go back when the cluster or the forge is restored from a backup or loses its data.
 */
export function nextVersion(...known: readonly number[]): number {
  return Math.max(Date.now(), ...known.map((version) => version + 1));
}
