import { describe, expect, it } from 'vitest';
import { toUtf8 } from '@hypersync/base';
import type { Decision, Descriptor } from '@hypersync/interface';
import { encodeWrite } from '@hypersync/network';
import { proposed, toOp } from '../src/state/operations.ts';
import { SEQUENCER_DESCRIPTOR } from './sequencer.ts';

const decisionOf = ({ guarantee }: Descriptor, value: Uint8Array, key = ''): Decision =>
  ({ position: { class: guarantee }, key, value }) as Decision;

describe('what was proposed', () => {
  const mutating = {
    ...SEQUENCER_DESCRIPTOR,
    guarantee: 'convergent',
    operations: ['mutate'],
  } as unknown as Descriptor;
  const ordering = SEQUENCER_DESCRIPTOR as unknown as Descriptor;
  it.each([
    ['a value in order', ordering, 'hello', { key: '', value: 'hello' }],
    ['a keyed value in order', ordering, { key: 'k', value: 'hello' }, { key: 'k', value: 'hello' }],
    ['a keyed value as a mutation', mutating, { key: 'k', value: 'hello' }, { key: 'k', value: 'hello' }],
    ['a value as a mutation', mutating, 'hello', { key: 'value', value: 'hello' }],
  ])('%s is found again in the decision', (_, descriptor, proposal, expected) => {
    const op = toOp(descriptor, proposal) as { key?: string; value: Uint8Array };
    const { key, value } = proposed(descriptor, decisionOf(descriptor, op.value, op.key));
    expect({ key, value: Buffer.from(value ?? []).toString() }).toEqual(expected);
  });

  it('a value that only looks like one of ours stays as it is', () => {
    for (const bytes of [Uint8Array.of(0xff, 0x7f), Uint8Array.of(2, 1, 9)]) {
      expect(proposed(ordering, decisionOf(ordering, bytes)).value).toEqual(bytes);
      expect(proposed(mutating, decisionOf(mutating, bytes)).value).toEqual(bytes);
    }
  });
});

describe('a key', () => {
  const ordering = SEQUENCER_DESCRIPTOR as unknown as Descriptor;
  it('is as long as every mechanism takes it, also where this one would take more', () => {
    expect(toOp(ordering, { key: 'ü'.repeat(120), value: 'x' })).toMatchObject({ kind: 'append' });
    const long = { key: 'ü'.repeat(121), value: toUtf8('x') };
    const tooLong = expect.objectContaining({ code: 'HS-1008' });
    expect(() => toOp(ordering, long)).toThrow(tooLong);
    expect(() => toOp(ordering, encodeWrite(long))).toThrow(tooLong);
    // What is there can be taken away, and what was decided counts.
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
  ])('%s is one, also as bytes', (text, value) => {
    expect(toOp(descriptor, text)).toEqual({ kind: 'input', value });
    expect(toOp(descriptor, Buffer.from(text))).toEqual({ kind: 'input', value });
  });

  it.each(['', '[]', '1,,2', 'here', '[1, NaN]', '[Infinity]'])('"%s" is none: HS-2019', (text) =>
    expect(() => toOp(descriptor, text)).toThrow(expect.objectContaining({ code: 'HS-2019' })),
  );

  it('what was agreed on is shown as one', () => {
    const value = new Uint8Array(16);
    new DataView(value.buffer).setFloat64(8, 2.5);
    expect(Buffer.from(proposed(descriptor, decisionOf(descriptor, value)).value ?? []).toString()).toBe('[0, 2.5]');
  });
});
