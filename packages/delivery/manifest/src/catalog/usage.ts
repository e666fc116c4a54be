/** @file What an application can do under a mechanism, and within which sizes. */
import { LIMITS } from '@hypersync/base';
import { resolveLimit } from '@hypersync/interface';
import { DECLARED_USAGE } from '../generated/declared-usage.ts';
import { NODE_MEMORY_MIB } from '../generated/node-memory.ts';
import type { MechanismSource } from './catalog-types.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

/** The limits at the newest feature version. One that does not apply or is not declared is null. */
export interface UsageLimits {
  readonly keyBytes: number | null;
  /** Under total order, it includes the rest of the request. */
  readonly valueBytes: number | null;
  readonly stateBytes: number | null;
  readonly keys: number | null;
}

export interface Usage {
  readonly operations: readonly string[];
  readonly limits: UsageLimits;
  /** The memory of a whole node with a small state. */
  readonly nodeMemoryBytes: number;
}

/** Describes a mechanism from the descriptor of its installed plugin, or else from that of the standard one. */
export function usageOf(mechanism: MechanismSource, config = mechanism.defaults): Usage {
  const operations = (mechanism.declared ?? DECLARED_USAGE.get(mechanism.id))?.operations ?? [];
  const limits =
    mechanism.guarantee === 'total-order'
      ? storeLimits(config)
      : ownLimits(mechanism, config, operations.includes('get'));
  return { operations, limits, nodeMemoryBytes: nodeMemoryOf(mechanism) };
}

/** A mechanism that was not measured needs what its profile says, but no less than the smallest measured node. */
export function nodeMemoryOf({ id, profile }: MechanismSource): number {
  const measured = NODE_MEMORY_MIB.get(id);
  if (measured !== undefined) return measured * MIB;
  return Math.max(profile.memoryBytes, Math.min(...NODE_MEMORY_MIB.values()) * MIB);
}

function storeLimits(config: MechanismSource['defaults']): UsageLimits {
  // A large request is cut into proposals of the full size, which a lowered limit refuses.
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

/** Words a mechanism's operations and limits, by the title of their row. */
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

/** A limit is never rounded. */
function exactSize(bytes: number | null): string {
  if (bytes === null) return 'n/a';
  const units = Object.entries({ GiB: 1024 * MIB, MiB: MIB, KiB: KIB });
  const [name, size] = units.find(([, unit]) => bytes >= unit && bytes % (unit / 2) === 0) ?? ['bytes', 1];
  return `${(bytes / size).toLocaleString('en-US')} ${name}`;
}
