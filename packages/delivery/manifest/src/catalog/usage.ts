/** @file What an application can do under a mechanism, and within which sizes. */
import { LIMITS } from '@hypersync/base';
import { resolveLimit } from '@hypersync/interface';
import { DECLARED_USAGE } from '../generated/declared-usage.ts';
import { NODE_MEMORY_MIB } from '../generated/node-memory.ts';
import type { MechanismSource } from './catalog-types.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** The size limits at the newest feature version. A limit is null if it does not apply or is not declared. */
export interface UsageLimits {
  readonly keyBytes: number | null;
  /** Under total order, this limit covers the whole request and not only the value. */
  readonly valueBytes: number | null;
  readonly stateBytes: number | null;
  readonly keys: number | null;
}

/** The operations, limits and memory needs of a mechanism. */
export interface Usage {
  readonly operations: readonly string[];
  readonly limits: UsageLimits;
  /** The memory of a whole node with a small state. */
  readonly nodeMemoryBytes: number;
}

/** Describes a mechanism from its installed plugin's descriptor, or else from the standard plugin's descriptor. */
export function usageOf(mechanism: MechanismSource, config = mechanism.defaults): Usage {
  const operations = (mechanism.declared ?? DECLARED_USAGE.get(mechanism.id))?.operations ?? [];
  const limits =
    mechanism.guarantee === 'total-order'
      ? storeLimits(config)
      : ownLimits(mechanism, config, operations.includes('get'));
  return { operations, limits, nodeMemoryBytes: nodeMemoryOf(mechanism) };
}

/**
 * Returns the measured memory of a node, in bytes. For a mechanism that was not measured, it returns the memory in the
 * resource profile, but no less than the smallest measurement.
 */
export function nodeMemoryOf({ id, profile }: MechanismSource): number {
  const measured = NODE_MEMORY_MIB.get(id);
  if (measured !== undefined) return measured * MIB;
  return Math.max(profile.memoryBytes, Math.min(...NODE_MEMORY_MIB.values()) * MIB);
}

function storeLimits(config: MechanismSource['defaults']): UsageLimits {
  // A large request is split into proposals of the maximum size. If `maxValueBytes` is lower, such proposals are
  // refused, so a request must fit into one proposal.
  const proposalBytes = Number(config['maxValueBytes'] ?? LIMITS.proposalBytes);
  const valueBytes = proposalBytes < LIMITS.proposalBytes ? proposalBytes : LIMITS.defaultStoreRequestBytes;
  return { keyBytes: LIMITS.storeKeyBytes, valueBytes, stateBytes: LIMITS.defaultQuotaBytes, keys: null };
}

function ownLimits(mechanism: MechanismSource, config: MechanismSource['defaults'], hasKeys: boolean): UsageLimits {
  const { keyBytes, valueBytes, stateBytes, keys } =
    mechanism.declared?.limits ?? DECLARED_USAGE.get(mechanism.id)?.limits ?? {};
  const hasValues = mechanism.guarantee !== 'approximate';
  return {
    keyBytes: hasKeys ? Math.min(LIMITS.keyBytes, resolveLimit(keyBytes, config) ?? Infinity) : null,
    valueBytes: hasValues ? Math.min(LIMITS.proposalBytes, resolveLimit(valueBytes, config) ?? Infinity) : null,
    stateBytes: resolveLimit(stateBytes, config),
    keys: resolveLimit(keys, config),
  };
}

/** Formats a mechanism's operations and limits for a table, keyed by the title of each row. */
export function describeUsage(mechanism: MechanismSource, config = mechanism.defaults): ReadonlyMap<string, string> {
  const { operations, limits } = usageOf(mechanism, config);
  const perRequest = mechanism.guarantee === 'total-order' ? ' per request' : '';
  const keys = limits.keys === null ? '' : `, ${limits.keys.toLocaleString('en-US')} keys`;
  return new Map([
    ['largest key', exactSize(limits.keyBytes)],
    ['largest value', exactSize(limits.valueBytes) + perRequest],
    ['largest state', exactSize(limits.stateBytes) + keys],
    ['operations', operations.join(', ') || 'propose, read'],
  ]);
}

/** Formats a size in the largest unit that needs no rounding. */
function exactSize(bytes: number | null): string {
  if (bytes === null) return 'n/a';
  const units = Object.entries({ GiB: 1024 * MIB, MiB: MIB, KiB: KIB });
  const [name, size] = units.find(([, unit]) => bytes >= unit && bytes % (unit / 2) === 0) ?? ['bytes', 1];
  return `${(bytes / size).toLocaleString('en-US')} ${name}`;
}
