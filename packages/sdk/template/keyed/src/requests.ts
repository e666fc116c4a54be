import { bytesFromJson, bytesToJson, ByteWriter, scanKeys, toBase64, writeEntries } from '@hypersync/consensus-kit';
import type { CallRequest, KeyedValues, StateRequest, StateResult, TypedValue } from '@hypersync/interface';
import { entriesOf, keysFrom, valuesOf, type State } from './state.ts';

/** A request's result, and the keys that it replaces. */
export interface Plan {
  readonly result: StateResult;
  readonly entries?: readonly KeyedValues[];
}

/** Works out what a request does. Returns null if it is invalid. */
export function planRequest(state: State, request: StateRequest): Plan | null {
  const typedValues = (key: string): TypedValue[] => valuesOf(state, key).map((value) => ({ value }));
  switch (request.type) {
    case 'get':
      return { result: { type: 'get', values: typedValues(request.key) } };
    case 'scan':
      return { result: scanKeys({ from: (first) => keysFrom(state, first) }, request, typedValues) };
    case 'delete': {
      const { key } = request;
      return { result: { type: 'delete', deleted: state.keys.has(key) }, entries: [{ key, values: [] }] };
    }
    case 'import': {
      const entries = request.entries.map(({ key, values }) => ({ key, values: values.map(({ value }) => value) }));
      return { result: { type: 'import' }, entries };
    }
    case 'digest': {
      const writer = new ByteWriter();
      writeEntries(writer, entriesOf(state));
      return { result: { type: 'digest', digest: toBase64(writer.hash()) } };
    }
    case 'call':
      return request.name === 'values.add' ? planAdd(state, request.input) : null;
  }
}

/** Plans `values.add`. The host has checked the input against the schema, and the caller's right to write `key`. */
function planAdd(state: State, input: CallRequest['input']): Plan | null {
  const key = input['key'] as string;
  const value = bytesFromJson(input['value']);
  if (value === null) return null;
  const values = [...valuesOf(state, key), value];
  return { result: { type: 'call', output: { values: values.map(bytesToJson) } }, entries: [{ key, values }] };
}
