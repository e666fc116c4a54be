/** @file Translates the JSON operations. It checks what their schemas cannot express. */
import { bytesFromJson, encodeUtf8 } from '@hypersync/consensus-kit';
import type { CallRequest, Json, StateResult } from '@hypersync/interface';
import { FIELD_BYTES, type TypeName } from '../address.ts';
import { checkKey } from '../admission.ts';
import { Refusal } from '../edit.ts';
import { PAYLOAD_BYTES } from '../entry.ts';
import type { Replica } from '../replica.ts';
import { withinQuota, type Write } from '../requests/write.ts';
import { captureContext, type Context } from './context.ts';
import { decodeContext, encodeContext } from './context-codec.ts';
import { counterAddition, fieldRemoval, fieldWrite, mutationOf, registerWrite, repair } from './entry-operations.ts';
import type { CounterType, RegisterType } from './entry-operations.ts';
import type { JsonObject, Operation, Subject } from './operation.ts';
import { describeObject } from './read.ts';
import { API } from './schemas.ts';
import { deletion, insertion } from './sequence-operations.ts';

/** The name and input of an edit, as its schema guarantees them. */
type EditCall =
  | { name: 'object.repair'; keep: TypeName }
  | { name: 'counter.add'; amount: number; type?: CounterType }
  | { name: 'set.add' | 'set.remove'; element: string }
  | { name: 'map.put'; field: string; value: Json }
  | { name: 'map.remove'; field: string }
  | { name: 'register.set'; value: Json; type?: RegisterType }
  | { name: 'list.insert'; index?: number; values: readonly Json[] }
  | { name: 'text.insert'; index?: number; text: string }
  | { name: 'list.delete' | 'text.delete'; index: number; length: number };

type Call = (EditCall | { name: 'object.get'; contextOnly?: boolean }) & {
  key: string;
  path?: readonly string[];
  context?: string;
};

/** Answers a read, or prepares an edit. */
export function prepareCall(replica: Replica, { name, input }: CallRequest): StateResult | Write | Refusal {
  if (!Object.hasOwn(API, name)) return new Refusal('unsupported');
  const call = { ...input, name } as Call;
  const { key, path = [] } = call;
  const refusal = checkKey(key) ?? checkNames([...path, input['field'], input['element']]);
  if (refusal !== null) return refusal;

  const { state, author, writers } = replica;
  const resultOf = (output: JsonObject, seen: Context): StateResult => {
    return { type: 'call', output: { ...output, context: encodeContext(seen, key, writers) } };
  };
  if (call.name === 'object.get') {
    const output = describeObject(state.node(key, path), call.contextOnly !== true);
    return output instanceof Refusal ? output : resultOf(output, captureContext(state, key, path));
  }

  const context = call.context === undefined ? null : decodeContext(call.context, key, writers);
  if (context instanceof Refusal) return context;
  const operation = operationOf({ state, author, key, path, context }, call);
  if (operation instanceof Refusal) return operation;
  return {
    needs: context?.needs,
    plan: () => withinQuota(replica, operation.plan()),
    result: (applied) => resultOf(operation.output?.() ?? {}, operation.contextAfter(applied)),
  };
}

function operationOf(subject: Subject, call: EditCall): Operation | Refusal {
  switch (call.name) {
    case 'object.repair':
      return repair(subject, call.keep);
    case 'counter.add':
      return counterAddition(subject, call.amount, call.type);
    case 'set.add':
      return mutationOf(subject, { type: 'or-set', action: 'add', element: call.element });
    case 'set.remove':
      return mutationOf(subject, { type: 'or-set', action: 'remove', element: call.element });
    case 'map.put':
      return withBytes([call.value], ([value]) => fieldWrite(subject, call.field, value!));
    case 'map.remove':
      return fieldRemoval(subject, call.field);
    case 'register.set':
      return withBytes([call.value], ([value]) => registerWrite(subject, value!, call.type));
    case 'list.insert':
      return withBytes(call.values, (values) => insertion(subject, call.index, values));
    case 'text.insert':
      if (!call.text.isWellFormed()) return new Refusal('invalid', 'The text contains half of a surrogate pair.');
      return withBytes([call.text], () => insertion(subject, call.index, call.text));
    case 'list.delete':
      return deletion(subject, 'list', call.index, call.length);
    case 'text.delete':
      return deletion(subject, 'text', call.index, call.length);
  }
}

function checkNames(names: readonly (Json | undefined)[]): Refusal | null {
  const isTooLong = names.some((name) => typeof name === 'string' && encodeUtf8(name).length > FIELD_BYTES);
  return isTooLong ? new Refusal('too-large', `A field or set element has at most ${FIELD_BYTES} bytes.`) : null;
}

function withBytes(json: readonly Json[], prepare: (values: Uint8Array[]) => Operation | Refusal): Operation | Refusal {
  const values = json.map(bytesFromJson);
  if (!values.every((value) => value !== null))
    return new Refusal('invalid', 'A value must be valid Unicode text, or {"base64": "..."}.');
  const bytes = values.reduce((sum, value) => sum + value.length, 0);
  return bytes > PAYLOAD_BYTES
    ? new Refusal('too-large', `One edit adds at most ${PAYLOAD_BYTES} bytes.`)
    : prepare(values);
}
