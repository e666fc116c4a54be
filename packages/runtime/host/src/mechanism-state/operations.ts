/** @file Passes calls through to the operations that a plugin declares. */
import { codes, HyperSyncError, type JsonObject } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import type { Json, OperationSpec } from '@hypersync/interface';
import {
  assertValidKey,
  encodeOperationInput,
  parseOperationInput,
  unknownOperation,
  type OperationCall,
  type OperationList,
} from '@hypersync/kv-model';
import { explainProblem } from '@hypersync/manifest';
import type { Ajv2020, ValidateFunction } from 'ajv/dist/2020.js';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import { operationsOf } from '../plugins/requests.ts';
import type { ProposeOptions } from '../requests/calls.ts';
import type { StateAnswer } from '../requests/state-call.ts';
import type { StateRequests } from './state-requests.ts';

const MAX_WAIT_MS = 60_000;

/** A cache of the compiled input schemas. Its keys are weak, so that it does not keep a plugin's descriptor alive. */
const validators = new WeakMap<OperationSpec, ValidateFunction>();
let ajvModule: Promise<{ readonly Ajv2020: typeof Ajv2020 }> | undefined;

/** Lists the operations that a plugin declares, with their schemas. */
export function listOperations(plugin: AdmittedPlugin): OperationList {
  const operations = Object.entries(operationsOf(plugin)).map(([name, spec]) => {
    const { summary, access, input, output, featureVersion, follows } = spec;
    const optional = { ...(featureVersion !== undefined && { featureVersion }), ...(follows && { follows }) };
    return { name, summary, access, input, output, ...optional };
  });
  return { mechanism: plugin.id, operations };
}

/**
 * Returns the declaration of an operation.
 *
 * @throws HS-2019, with the known names, if the plugin has no such operation.
 */
export function requireOperation(plugin: AdmittedPlugin, name: string): OperationSpec {
  const operations = operationsOf(plugin);
  if (Object.hasOwn(operations, name)) return operations[name]!;
  throw unknownOperation(listOperations(plugin), name);
}

/** Returns the key to which a call is confined. A `key` that the operation does not declare confines nothing. */
export function keyOfCall({ input: { properties } }: OperationSpec, { key }: JsonObject): string | undefined {
  return isObject(properties) && 'key' in properties && typeof key === 'string' ? key : undefined;
}

/** Checks a call against the descriptor, and sends it. */
export async function callOperation(
  state: StateRequests,
  featureVersion: number,
  call: OperationCall,
  options: ProposeOptions,
): Promise<StateAnswer<'call'>> {
  const { name } = call;
  const spec = requireOperation(state.plugin, name);
  if (featureVersion < (spec.featureVersion ?? featureVersion)) {
    const message = `${name} needs feature version ${spec.featureVersion}, and this cluster is at ${featureVersion}.`;
    throw new HyperSyncError(codes.unsupportedOperation, message, {
      hint: 'Upgrade every member, and then run hypersync feature-version raise.',
    });
  }

  const input = parseOperationInput(encodeOperationInput(call.input));
  await validate(name, spec, input);
  assertValidKey(keyOfCall(spec, input) ?? '');
  options.readmit?.();
  const request = { type: 'call', name, input: input as Record<string, Json> } as const;
  if (spec.access !== 'read') return state.write(request, options);
  const waitMs = spec.follows === true && typeof input['waitMs'] === 'number' ? input['waitMs'] : 0;
  return state.read(request, { ...options, waitMs: Math.max(0, Math.min(waitMs, MAX_WAIT_MS)) });
}

/**
 * Checks an input against the operation's schema. Every call awaits the same promise, so pipelined calls keep their
 * order.
 */
async function validate(name: string, spec: OperationSpec, input: JsonObject): Promise<void> {
  ajvModule ??= import('ajv/dist/2020.js');
  const { Ajv2020: Validator } = await ajvModule;
  let isValid = validators.get(spec);
  if (isValid === undefined) {
    const ajv = new Validator({ strict: false, verbose: true, logger: false, meta: false, validateSchema: false });
    try {
      isValid = ajv.compile({ ...spec.input, $async: false });
    } catch (cause) {
      const message = `The input schema of ${name} is invalid: ${(cause as Error).message}.`;
      throw new HyperSyncError(codes.invalidDescriptor, message, { cause });
    }
    validators.set(spec, isValid);
  }

  if (isValid(input)) return;
  const { path, message, fix } = explainProblem(isValid.errors?.[0], input);
  throw new HyperSyncError(codes.invalidRequest, `The input of ${name}: ${path} ${message}`, {
    hint: `${fix} Run hypersync operations ${name} to see its fields.`,
    details: { path },
  });
}
