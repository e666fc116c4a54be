/** @file The shape of a plugin's `descriptor.json`, which both the publisher and the host check. */
import { canonicalJson, codes, HyperSyncError, LIMITS, parseJson, type JsonValue } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { nearestOf } from '@hypersync/document-parser';
import { OP_KINDS, type Capabilities, type Descriptor, type Guarantee } from '@hypersync/interface';

const DEPTH = 8;
const CAPABILITIES = Object.keys({
  leader: true,
  transfer: true,
  resign: true,
  leases: true,
  clock: true,
  learners: true,
  weights: true,
  evidence: true,
  membership: true,
  snapshot: true,
  stop: true,
  maxFeatureVersion: true,
  keyed: true,
  exports: true,
  continues: true,
} satisfies Record<keyof Capabilities, true>);

/** A parsed descriptor and its canonical JSON, by which descriptors are compared. */
export interface SignedDescriptor {
  readonly descriptor: Descriptor;
  readonly canonical: string;
}

/**
 * Parses and validates `descriptor.json`.
 *
 * @throws HS-2005 if it is invalid.
 */
export function readDescriptor(bytes: Uint8Array, source: string): SignedDescriptor {
  let value: JsonValue;
  try {
    value = parseJson(bytes, { maxBytes: LIMITS.configBytes, maxDepth: DEPTH, source });
  } catch (cause) {
    throw new HyperSyncError(codes.invalidDescriptor, (cause as Error).message, { cause });
  }
  return { descriptor: asDescriptor(value, source), canonical: canonicalJson(value) };
}

/** Lists the capabilities that a host ignores, each with the known one that it resembles, if any. */
export function unknownCapabilities({
  capabilities,
}: Descriptor): readonly { readonly key: string; readonly nearest: string | null }[] {
  return Object.keys(capabilities)
    .filter((key) => !CAPABILITIES.includes(key))
    .map((key) => ({ key, nearest: nearestOf(key, CAPABILITIES) }));
}

/**
 * Validates every descriptor field that the driver relies on.
 *
 * @throws HS-2005, naming the invalid field.
 */
function asDescriptor(value: JsonValue, source: string): Descriptor {
  const refuse = (field: string, problem = 'is missing or invalid'): never => {
    throw new HyperSyncError(codes.invalidDescriptor, `${source}: ${field} ${problem}.`);
  };
  if (!isObject(value)) return refuse('the descriptor');
  for (const field of ['id', 'version', 'interfaceVersion', 'finality']) {
    if (typeof value[field] !== 'string' || value[field] === '') refuse(field);
  }
  const guarantee = value['guarantee'];
  if (typeof guarantee !== 'string' || !Object.hasOwn(OP_KINDS, guarantee)) return refuse('guarantee');
  const kinds: readonly string[] = OP_KINDS[guarantee as Guarantee];
  if (!isListOf(value['operations'], kinds)) refuse('operations');
  if (!isListOf(value['reads'], ['linearizable', 'lease', 'sequential', 'causal', 'eventual'])) refuse('reads');
  if (!isOneOf(value['timing'], ['asynchronous', 'partially-synchronous', 'synchronous-slots'])) refuse('timing');
  if (!isOneOf(value['authentication'], ['channel', 'signed'])) refuse('authentication');
  const { faults, capabilities } = value;
  if (!isObject(faults) || !Number.isSafeInteger(faults['minNodes'])) refuse('faults');
  if (!isObject(capabilities)) return refuse('capabilities');
  if (!isOneOf(capabilities['snapshot'], ['none', 'log', 'state'])) refuse('capabilities.snapshot');
  const { maxFeatureVersion } = capabilities;
  if (maxFeatureVersion !== undefined && !isPositiveInteger(maxFeatureVersion))
    refuse('capabilities.maxFeatureVersion', 'must be an integer of at least 1');
  return value as unknown as Descriptor;
}

function isPositiveInteger(value: JsonValue): boolean {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0;
}

function isOneOf(value: JsonValue | undefined, allowed: readonly string[]): boolean {
  return typeof value === 'string' && allowed.includes(value);
}

function isListOf(value: JsonValue | undefined, allowed: readonly string[]): boolean {
  return Array.isArray(value) && value.length > 0 && value.every((item) => allowed.includes(item as string));
}
