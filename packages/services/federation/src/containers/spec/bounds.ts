/** @file The operator's bounds. They apply to what a deploy changes, not to what the container already has. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { HostConfig } from '../engine/api.ts';
import { isReservedLabel } from '../engine/labels.ts';
import { isAbsolutePath } from './checks.ts';
import { RESOURCES } from './resources.ts';
import type { ContainerSpec } from './spec.ts';

/** What the operator of a host lets a deploy ask for. In a pattern, `*` matches any text. */
export interface DeployBounds {
  /** The absolute paths at or below which a request may mount. The suffix `:ro` allows only reading. @default [] */
  readonly hostPaths?: readonly string[] | undefined;
  /** Patterns of volume names. By default, a request may name a new volume or one of its own environment. */
  readonly volumes?: readonly string[] | undefined;
  /** Patterns of label keys. @default ['*'] */
  readonly labels?: readonly string[] | undefined;
  /** Each maximum is also the limit of a container that has none. By default there is no maximum. */
  readonly maxMemoryBytes?: number | undefined;
  readonly maxCpus?: number | undefined;
  readonly maxPids?: number | undefined;
}

/** The smallest limits that Docker accepts. */
export const MIN_MEMORY_BYTES = 6 * 1024 * 1024;
export const MIN_CPUS = 0.01;

const MAXIMUMS = [
  { resource: 'memory', bound: 'maxMemoryBytes', min: MIN_MEMORY_BYTES, setting: 'BRH_HANDOVER_MAX_MEMORY' },
  { resource: 'cpus', bound: 'maxCpus', min: MIN_CPUS, setting: 'BRH_HANDOVER_MAX_CPUS' },
  { resource: 'pids', bound: 'maxPids', min: 1, setting: 'BRH_HANDOVER_MAX_PIDS' },
] as const;

/** @throws HS-1007 if a bound is unusable. */
export function validateBounds(bounds: DeployBounds): void {
  for (const path of bounds.hostPaths ?? []) {
    if (isAbsolutePath(path) && /^[^:]+(?::ro)?$/.test(path)) continue;
    const message = `The allowed host path ${JSON.stringify(path)} must be absolute, without "..", and have no suffix but ":ro".`;
    throw new HyperSyncError(codes.invalidConfiguration, message, { hint: 'Correct BRH_HANDOVER_ALLOWED_HOST_PATHS.' });
  }
  for (const { resource, bound, min, setting } of MAXIMUMS) {
    const max = bounds[bound];
    if (max === undefined || (Number.isFinite(max) && max >= min)) continue;
    const message = `The maximum for the limit "${resource}" must be at least ${min}.`;
    throw new HyperSyncError(codes.invalidConfiguration, message, { hint: `Correct ${setting}.` });
  }
}

/** Returns the error for a refused deploy. Without `setting`, no setting would allow it. */
export function outOfBounds(message: string, setting?: string): HyperSyncError {
  const hint = setting === undefined ? 'Choose another name.' : `Change the request, or ${setting} on this host.`;
  return new HyperSyncError(codes.deployOutOfBounds, message, { hint });
}

/** Whether `text` matches one of the patterns, in which `*` stands for any text. */
export function matchesAny(patterns: readonly string[], text: string): boolean {
  return patterns.some((pattern) => {
    const literals = pattern.split('*').map((literal) => literal.replaceAll(/\W/g, '\\$&'));
    return new RegExp(`^${literals.join('.*')}$`).test(text);
  });
}

/** @throws HS-2552 if `spec` adds or changes a label that is not allowed. */
export function checkLabels(spec: ContainerSpec, previous: ContainerSpec, { labels = ['*'] }: DeployBounds): void {
  for (const [key, value] of Object.entries(spec.config.Labels ?? {})) {
    if (isReservedLabel(key)) throw outOfBounds(`The label ${key} is reserved for the agent.`);
    if (previous.config.Labels?.[key] !== value && !matchesAny(labels, key))
      throw outOfBounds(`The label ${key} is not allowed.`, 'BRH_HANDOVER_ALLOWED_LABELS');
  }
}

/**
 * Returns the host settings of `spec`, with the maximum in place of each missing limit.
 * @throws HS-2552 if `spec` raises a limit above its maximum.
 */
export function boundLimits(spec: ContainerSpec, previous: ContainerSpec, bounds: DeployBounds): HostConfig {
  const host = { ...spec.host };
  for (const { resource, bound, setting } of MAXIMUMS) {
    const max = bounds[bound];
    if (max === undefined) continue;
    const { read, write } = RESOURCES[resource];
    const limit = read(host);
    if (limit <= 0) write(host, max);
    else if (limit > max && limit > read(previous.host))
      throw outOfBounds(`The limit "${resource}" is ${limit}, but the maximum is ${max}.`, setting);
  }
  return host;
}
