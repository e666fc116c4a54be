import { expect, it } from 'vitest';
import {
  AbiWriter,
  decodeEffects,
  decodeInit,
  decodeInputs,
  encodeEffects,
  encodeInit,
  encodeInputs,
  extendLineage,
  noEffects,
  startLineage,
  type StateRequest,
  type StateResult,
} from '../src/index.ts';

const values = [{ value: new Uint8Array() }, { type: 'counter', value: Uint8Array.of(1), saved: Uint8Array.of(2) }];
const entries = [{ key: 'é', values }];
const json = { list: [1.5, null, { nested: true }], text: '' };
const most = Number.MAX_SAFE_INTEGER;

function encoded(write: (writer: AbiWriter) => void): Uint8Array {
  const writer = new AbiWriter(4096);
  write(writer);
  return writer.written();
}

it.each<StateRequest>([
  { type: 'get', key: 'k', level: 'causal' },
  { type: 'scan', from: '', to: null, limit: most, maxBytes: most, form: 'saved', level: 'eventual' },
  { type: 'scan', from: 'a', to: '', limit: 1, maxBytes: 2, form: 'keys', level: 'linearizable' },
  { type: 'delete', key: 'k' },
  { type: 'delete', key: 'k', context: { 'a@2': 3 } },
  { type: 'import', entries },
  { type: 'digest' },
  { type: 'call', name: 'counter.add', input: json },
])('a $type request crosses the ABI unchanged, and is refused if truncated', (request) => {
  const step = {
    now: 1,
    inputs: [{ t: 'request', ticket: 2, request, session: 3, sequence: 4, after: { a: 5 } } as const],
  };
  const bytes = encoded((writer) => encodeInputs(writer, step));
  expect(decodeInputs(bytes)).toEqual(step);
  expect(() => decodeInputs(bytes.subarray(0, -1))).toThrow(RangeError);
});

it.each<StateResult>([
  { type: 'get', values },
  { type: 'scan', entries, more: true },
  { type: 'delete', deleted: true },
  { type: 'import' },
  { type: 'digest', digest: 'ab' },
  { type: 'call', output: json },
])('a $type result crosses the ABI unchanged', (result) => {
  const position = { class: 'convergent', epoch: 1, frontier: { a: 1 }, root: '' } as const;
  const effects = { ...noEffects(), resolve: [{ ticket: 1, outcome: { kind: 'result', position, result } } as const] };
  const bytes = encoded((writer) => encodeEffects(writer, { effects, deadline: null, status: null }));
  expect(decodeEffects(bytes).effects).toEqual(effects);
});

it('a lineage crosses the ABI unchanged, and stays absent if there is none', () => {
  const first = { self: 'b', members: [{ id: 'b', weight: 1 }], epoch: 3, seed: 1, now: 0, config: {}, applied: 0 };
  const lineage = extendLineage(startLineage(2, ['a']), 3, ['b']);
  for (const init of [first, { ...first, featureVersion: 4, lineage }])
    expect(decodeInit(encoded((writer) => encodeInit(writer, init, new Map()))).init).toEqual(init);
});

it('sizes the buffer for a step that persists a whole state, instead of doubling it', () => {
  const value = new Uint8Array(500_000);
  const writes = Array.from({ length: 17 }, (_, i) => ({ op: 'put' as const, key: `k${i}`, value }));
  const effects = { ...noEffects(), persist: [{ token: 1, sync: true, writes }] };
  // The estimate exceeds the second limit, but the effects do not.
  for (const limit of [2 ** 30, 8_501_000]) {
    const writer = new AbiWriter(limit);
    encodeEffects(writer, { deadline: null, status: null, effects });
    expect(writer.buffer.byteLength).toBeLessThan(1.2 * writer.length);
  }
});
