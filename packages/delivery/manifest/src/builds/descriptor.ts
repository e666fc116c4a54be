/**
 * @file Validates a plugin's descriptor against its JSON Schema. The author's tools are strict. A host is lenient,
 * because it must load every plugin that a released host accepted.
 */
import {
  canonicalJson,
  codes,
  errorFrom,
  HyperSyncError,
  LIMITS,
  parseJson,
  type JsonObject,
  type JsonValue,
} from '@hypersync/base';
import { explainProblem, nearestOf } from '@hypersync/document-parser';
import { formatsOf, OP_KINDS, type Descriptor } from '@hypersync/interface';
import SCHEMA from '@hypersync/schemas/descriptor.schema.json' with { type: 'json' };
import { type ErrorObject } from 'ajv';
import { DESCRIPTOR_VALIDATORS } from '../generated/descriptor-validators.mjs';

const MAX_DEPTH = 8;

/** A parsed descriptor and the canonical JSON of its file, by which descriptors are compared. */
export interface SignedDescriptor {
  readonly descriptor: Descriptor;
  readonly canonical: string;
}

/** A field of a descriptor that is missing or invalid. */
export interface DescriptorProblem {
  /** A path such as `faults.model`. */
  readonly field: string;
  /** A sentence that starts with the field. */
  readonly message: string;
}

/** Computes the replacement of a field from the given value and the whole descriptor. Undefined removes the field. */
type Fallback = (given: JsonValue | undefined, whole: JsonObject) => JsonValue | undefined;

const ONE_THIRD = { numerator: 1, denominator: 3 };
const absent = (): undefined => undefined;

/**
 * The replacements for missing or invalid fields that released hosts did not check. Each replacement is the value
 * closest to the behavior of those hosts, because old and new hosts may run the plugin in one cluster.
 */
const FALLBACKS: Readonly<Record<string, Fallback>> = {
  'faults.model': () => 'byzantine',
  'faults.safety': () => ONE_THIRD,
  'faults.liveness': () => ONE_THIRD,
  'faults.minNodes': () => 1,
  finality: () => 'none',
  validity: absent,
  cost: () => ({ normal: 'O(n^3)', worst: 'O(n^3)' }),
  'capabilities.leader': Boolean,
  'capabilities.leases': Boolean,
  'capabilities.learners': Boolean,
  'capabilities.weights': Boolean,
  'capabilities.evidence': Boolean,
  'capabilities.transfer': absent,
  'capabilities.resign': absent,
  'capabilities.clock': absent,
  'capabilities.continues.salvages': absent,
  'capabilities.membership': () => 'epoch',
  'capabilities.stop': (_, { guarantee }) => (guarantee === 'total-order' ? 'stop-sign' : 'frontier'),
  formats: absent,
  formerSettings: absent,
};

/**
 * Parses `descriptor.json` for a host. The result satisfies the schema, after `FALLBACKS` have been applied.
 * @throws HS-2005 if it is invalid.
 */
export function readDescriptor(bytes: Uint8Array, source: string): SignedDescriptor {
  let parsed: JsonValue;
  try {
    parsed = parseJson(bytes, { maxBytes: LIMITS.configBytes, maxDepth: MAX_DEPTH, source });
  } catch (cause) {
    throw new HyperSyncError(codes.invalidDescriptor, errorFrom(cause).message, { cause });
  }
  return { canonical: canonicalJson(parsed), descriptor: withFallbacks(parsed, source) };
}

/** Replaces one invalid field after the other until the descriptor is valid. Throws if a field has no fallback. */
function withFallbacks(value: unknown, source: string): Descriptor {
  const result = checkDescriptor(value);
  if (result.kind === 'valid') return result.descriptor;
  const { field, message } = result.problem;
  const entry = Object.entries(FALLBACKS).find(([path]) => isWithin(field, path));
  if (entry === undefined) throw new HyperSyncError(codes.invalidDescriptor, `${source}: ${message}`);
  const [path, fallback] = entry;
  const whole = value as JsonObject;
  return withFallbacks(
    replaced(whole, path.split('.'), (given) => fallback(given, whole)),
    source,
  );
}

function isWithin(field: string, outer: string): boolean {
  return field === outer || field.startsWith(`${outer}.`) || field.startsWith(`${outer}[`);
}

/** Returns a copy in which the value at a path has been changed, or removed if `change` returns undefined. */
function replaced(
  value: JsonValue | undefined,
  [key, ...rest]: readonly string[],
  change: (given: JsonValue | undefined) => JsonValue | undefined,
): JsonValue | undefined {
  if (key === undefined) return change(value);
  const { [key]: given, ...others } = value as JsonObject;
  const next = replaced(given, rest, change);
  return next === undefined ? others : { ...others, [key]: next };
}

/** Returns the first violation of the descriptor's schema or of a rule between its fields, or null if there is none. */
export function descriptorProblem(value: unknown): DescriptorProblem | null {
  const result = checkDescriptor(value);
  return result.kind === 'valid' ? null : result.problem;
}

type CheckResult =
  | { readonly kind: 'valid'; readonly descriptor: Descriptor }
  | { readonly kind: 'invalid'; readonly problem: DescriptorProblem };

function checkDescriptor(value: unknown): CheckResult {
  const validate = DESCRIPTOR_VALIDATORS.descriptor;
  if (!validate(value)) return { kind: 'invalid', problem: schemaProblem(validate.errors?.[0], value) };
  const [broken] = brokenRules(value);
  return broken === undefined
    ? { kind: 'valid', descriptor: value }
    : { kind: 'invalid', problem: problemOf(...broken) };
}

function schemaProblem(error: ErrorObject | undefined, value: unknown): DescriptorProblem {
  const { path, message, fix } = explainProblem(error, value);
  if (error?.keyword !== 'required') return problemOf(path.replace(/^\$\.?/, '') || 'the descriptor', message);
  return problemOf(`${path}.${String(error.params['missingProperty'])}`.slice('$.'.length), `is missing. ${fix}`);
}

function problemOf(field: string, predicate: string): DescriptorProblem {
  return { field, message: `${field} ${predicate}` };
}

/** The settings from which a host derives a mechanism's quorums, signatures and limits. */
const HOST_SETTINGS: ReadonlySet<string> = new Set([
  'authentication',
  'dimension',
  'faultyStores',
  'maxKeys',
  'maxSnapshotBytes',
  'readPercent',
  'readQuorum',
  'weighting',
  'writePercent',
  'writeQuorum',
]);

/** Yields the violated rules that relate several fields, which the schema does not express. */
function* brokenRules(descriptor: Descriptor): Generator<[field: string, predicate: string]> {
  const { guarantee, operations, faults, capabilities, api, formerSettings = {} } = descriptor;
  const kinds: readonly string[] = OP_KINDS[guarantee];
  if (!operations.every((kind) => kinds.includes(kind)))
    yield ['operations', `may contain only ${kinds.join(', ')} under the guarantee ${guarantee}.`];
  const ownState = api ?? capabilities.keyed ?? capabilities.exports ?? capabilities.continues;
  if (guarantee === 'total-order' && ownState !== undefined)
    yield ['guarantee', 'cannot be total-order together with api, keyed, exports or continues.'];
  for (const bound of ['safety', 'liveness'] as const) {
    const { numerator, denominator } = faults[bound];
    if (numerator > denominator) yield [`faults.${bound}`, `is ${numerator}/${denominator}; expected at most 1.`];
  }
  for (const [name, { follows, access, input }] of Object.entries(api ?? {})) {
    const canContinue = ['cursor', 'waitMs'].every((key) => Object.hasOwn(Object(input['properties']), key));
    if (follows === true && (access !== 'read' || !canContinue))
      yield [`api.${name}.follows`, 'needs a read whose input has cursor and waitMs.'];
  }
  const { min, max } = formatsOf(descriptor);
  if (min > max) yield ['formats.max', `is ${max}; expected at least formats.min, which is ${min}.`];
  for (const [former, current] of Object.entries(formerSettings)) {
    const reserved = [former, current].find((name) => current !== null && HOST_SETTINGS.has(name!));
    if (reserved !== undefined)
      yield [
        `formerSettings.${former}`,
        `cannot rename from or to "${reserved}", because hosts read that setting too.`,
      ];
    if (current !== null && Object.hasOwn(formerSettings, current))
      yield [`formerSettings.${former}`, `is "${current}", which is a former name; expected the current name or null.`];
  }
}

/** A field that hosts ignore, and the known key that its last part resembles, if any. */
export interface UnknownField {
  readonly field: string;
  readonly nearest: string | null;
}

interface SchemaPart {
  readonly $ref?: string;
  readonly properties?: Readonly<Record<string, SchemaPart>>;
  readonly additionalProperties?: boolean | SchemaPart;
  readonly [keyword: string]: unknown;
}

/** Lists the fields of a descriptor that the schema does not name. */
export function unknownFields(descriptor: Descriptor): readonly UnknownField[] {
  return unknownIn(descriptor, SCHEMA, '');
}

function unknownIn(value: unknown, part: SchemaPart, prefix: string): UnknownField[] {
  if (typeof value !== 'object' || value === null) return [];
  const { properties, additionalProperties }: SchemaPart = part.$ref === undefined ? part : SCHEMA.$defs.sizeLimit;
  return Object.entries(value).flatMap(([key, inner]): UnknownField[] => {
    const known = properties !== undefined && Object.hasOwn(properties, key) ? properties[key] : additionalProperties;
    if (typeof known === 'object') return unknownIn(inner, known, `${prefix}${key}.`);
    return properties === undefined ? [] : [{ field: prefix + key, nearest: nearestOf(key, Object.keys(properties)) }];
  });
}
