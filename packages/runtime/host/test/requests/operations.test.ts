import { describe, expect, it } from 'vitest';
import { toUtf8 } from '@hypersync/base';
import type { Decision, Descriptor } from '@hypersync/interface';
import { encodeWrite } from '@hypersync/kv-model';
import { proposed, toOp } from '@hypersync/state';
import { SEQUENCER_DESCRIPTOR } from '../sequencer.ts';

const decisionOf = ({ guarantee }: Descriptor, value: Uint8Array, key = ''): Decision =>
  ({ position: { class: guarantee }, key, value }) as Decision;

describe('proposed()', () => {
  const mutating = {
    ...SEQUENCER_DESCRIPTOR,
    guarantee: 'convergent',
    operations: ['mutate'],
  } as unknown as Descriptor;
  const ordering = SEQUENCER_DESCRIPTOR as unknown as Descriptor;
  it.each([
    ['a value under total order', ordering, 'hello', { key: '', value: 'hello' }],
    ['a keyed value under total order', ordering, { key: 'k', value: 'hello' }, { key: 'k', value: 'hello' }],
    ['a keyed value as a mutation', mutating, { key: 'k', value: 'hello' }, { key: 'k', value: 'hello' }],
    ['a value as a mutation', mutating, 'hello', { key: 'value', value: 'hello' }],
  ])('recovers %s from the decision', (_, descriptor, proposal, expected) => {
    const op = toOp(descriptor, proposal) as { key?: string; value: Uint8Array };
    const { key, value } = proposed(descriptor, decisionOf(descriptor, op.value, op.key));
    expect({ key, value: Buffer.from(value ?? []).toString() }).toEqual(expected);
  });

  it('leaves a value unchanged that only resembles an encoded write', () => {
    for (const bytes of [Uint8Array.of(0xff, 0x7f), Uint8Array.of(2, 1, 9)]) {
      expect(proposed(ordering, decisionOf(ordering, bytes)).value).toEqual(bytes);
      expect(proposed(mutating, decisionOf(mutating, bytes)).value).toEqual(bytes);
    }
  });
});

describe('a key', () => {
  const ordering = SEQUENCER_DESCRIPTOR as unknown as Descriptor;
  it('has the same length limit under every mechanism', () => {
    expect(toOp(ordering, { key: 'ü'.repeat(120), value: 'x' })).toMatchObject({ kind: 'append' });
    const long = { key: 'ü'.repeat(121), value: toUtf8('x') };
    const tooLong = expect.objectContaining({ code: 'HS-1008' });
    expect(() => toOp(ordering, long)).toThrow(tooLong);
    expect(() => toOp(ordering, encodeWrite(long))).toThrow(tooLong);
    // An existing key can be deleted, and a decided write stays valid.
    expect(toOp(ordering, { ...long, value: null })).toMatchObject({ kind: 'append' });
    expect(proposed(ordering, decisionOf(ordering, encodeWrite(long)))).toMatchObject({ key: long.key });
  });
});

describe('points, for approximate agreement', () => {
  const descriptor = { id: 'x', guarantee: 'approximate', operations: ['input'], reads: [] } as unknown as Descriptor;
  it.each([
    ['[0.5, 2]', [0.5, 2]],
    ['0.5,2', [0.5, 2]],
    ['-1e-3', [-0.001]],
  ])('parses %s, as text or bytes', (text, value) => {
    expect(toOp(descriptor, text)).toEqual({ kind: 'input', value });
    expect(toOp(descriptor, Buffer.from(text))).toEqual({ kind: 'input', value });
  });

  it.each(['', '[]', '1,,2', 'here', '[1, NaN]', '[Infinity]'])('rejects "%s": HS-2019', (text) =>
    expect(() => toOp(descriptor, text)).toThrow(expect.objectContaining({ code: 'HS-2019' })),
  );

  it('formats an agreed point as text', () => {
    const value = new Uint8Array(16);
    new DataView(value.buffer).setFloat64(8, 2.5);
    expect(Buffer.from(proposed(descriptor, decisionOf(descriptor, value)).value ?? []).toString()).toBe('[0, 2.5]');
  });
});
