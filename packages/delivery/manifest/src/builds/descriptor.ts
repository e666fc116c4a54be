/** @file The shape of a plugin's `descriptor.json`, which both the publisher and the host check. */
import {
  canonicalJson,
  codes,
  HyperSyncError,
  LIMITS,
  parseJson,
  type JsonObject,
  type JsonValue,
} from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { nearestOf } from '@hypersync/document-parser';
import { OP_KINDS, type Capabilities, type Descriptor, type Guarantee } from '@hypersync/interface';

const DEPTH = 8;
const OPERATION_NAME = /^[a-z][\w.-]{0,63}$/;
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
  checkStateCapabilities(capabilities, refuse);
  const { api, limits, resettingSettings = [] } = value;
  if (!isNameList(resettingSettings)) refuse('resettingSettings', 'must be a list of names');
  if (limits !== undefined) checkLimits(limits, refuse);
  if (api !== undefined) checkApi(api, refuse);
  const declared = api ?? capabilities['keyed'] ?? capabilities['exports'] ?? capabilities['continues'];
  if (guarantee === 'total-order' && declared !== undefined)
    refuse('guarantee', 'cannot be total-order together with api, keyed, exports or continues');
  return value as unknown as Descriptor;
}

type Refuse = (field: string, problem?: string) => never;

function checkStateCapabilities({ keyed, exports, continues }: JsonObject, refuse: Refuse): void {
  if (keyed !== undefined && !(isObject(keyed) && typeof keyed['watch'] === 'boolean'))
    refuse('capabilities.keyed', 'must be an object with the boolean watch');
  if (exports !== undefined && exports !== true) refuse('capabilities.exports', 'must be true or absent');
  if (continues === undefined) return;
  const settings = isObject(continues) ? continues['fixedSettings'] : undefined;
  if (!isNameList(settings)) refuse('capabilities.continues.fixedSettings', 'must be a list of names');
}

function checkLimits(limits: JsonValue, refuse: Refuse): void {
  if (!isObject(limits)) refuse('limits', 'must be an object');
  for (const name of ['keyBytes', 'valueBytes', 'stateBytes', 'keys']) {
    const limit = limits[name];
    if (limit === undefined) continue;
    const amount = isObject(limit) && typeof limit['setting'] === 'string' ? limit['default'] : limit;
    if (!isPositiveInteger(amount ?? null))
      refuse(`limits.${name}`, 'must be a positive integer, or an object with a setting and its default');
  }
}

function checkApi(api: JsonValue, refuse: Refuse): void {
  if (!isObject(api)) refuse('api', 'must be an object');
  for (const [name, spec] of Object.entries(api)) {
    if (!OPERATION_NAME.test(name)) refuse('api', `has a name that does not match ${OPERATION_NAME.source}`);
    if (!isObject(spec)) refuse(`api.${name}`, 'must be an object');
    checkOperation(spec, (field, problem) => refuse(`api.${name}.${field}`, problem));
  }
}

function checkOperation(spec: JsonObject, refuse: Refuse): void {
  const { summary, access, input, output, featureVersion, follows } = spec;
  if (typeof summary !== 'string' || summary === '') refuse('summary');
  if (!isOneOf(access, ['read', 'write', 'delete'])) refuse('access', 'must be read, write or delete');
  if (!isObject(input)) refuse('input', 'must be a JSON Schema');
  if (!isObject(output)) refuse('output', 'must be a JSON Schema');
  if (featureVersion !== undefined && !isPositiveInteger(featureVersion))
    refuse('featureVersion', 'must be an integer of at least 1');
  if (follows === undefined) return;
  const { properties } = input;
  const canContinue = isObject(properties) && 'cursor' in properties && 'waitMs' in properties;
  if (follows !== true || access !== 'read' || !canContinue)
    refuse('follows', 'must be true, and needs a read whose input has cursor and waitMs');
}

function isNameList(value: JsonValue | undefined): boolean {
  return Array.isArray(value) && value.every((name) => typeof name === 'string');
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
