/** @file How containers and records are identified. A label cannot change, so none says who owns a container now. */
import type { Container, Labels } from './engine.ts';

export const LABELS = {
  environment: 'hypersync.federation.environment',
  /** The name from the deploy request. */
  name: 'hypersync.federation.name',
  /** The agent that created the object. */
  node: 'hypersync.federation.node',
  /** The fencing token under which it was created. */
  token: 'hypersync.federation.token',
  /** Marks a volume as a record, and gives its kind. */
  record: 'hypersync.federation.record',
} as const;

/** One leadership of one agent. */
export interface Owner {
  readonly environment: string;
  readonly nodeId: string;
  readonly token: number;
}

export function labelsOf({ environment, nodeId, token }: Owner): Labels {
  return { [LABELS.environment]: environment, [LABELS.node]: nodeId, [LABELS.token]: String(token) };
}

/** Returns the name that a deployed container has on the engine. */
export function containerName(environment: string, name: string): string {
  return `${environment}-${name}`;
}

/** Returns the name that a container has, or will have when its deploy completes. */
export function finalNameOf({ name, labels }: Container): string {
  const deployedAs = labels[LABELS.name];
  if (deployedAs === undefined) return name;
  const finalName = containerName(labels[LABELS.environment]!, deployedAs);
  return name.startsWith(temporaryName(finalName, '')) ? finalName : name;
}

/** Returns the name of a new container until it has replaced the previous one. */
export function temporaryName(finalName: string, suffix: string): string {
  return `${finalName}.next-${suffix}`;
}
