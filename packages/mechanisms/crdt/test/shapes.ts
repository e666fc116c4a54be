import type { ConvergentOp } from '@hypersync/interface';
import { encodeMutation, type Mutation } from '../src/index.ts';

const mutate = (key: string, mutation: Mutation): ConvergentOp => ({
  kind: 'mutate',
  key,
  value: encodeMutation(mutation),
});
const put = (key: string, size: number): ConvergentOp =>
  mutate(key, { type: 'lww-register', action: 'set', value: new Uint8Array(size) });
const type = (key: string, text: string): ConvergentOp =>
  mutate(key, { type: 'text', action: 'insert', index: 0, text });
const SAMPLE = Uint8Array.of(200, 201, 202, 203);
const SAMPLES = mutate('list', {
  type: 'list',
  action: 'insert',
  index: 0,
  values: Array.from({ length: 16_384 }, () => SAMPLE),
});

/** Ways to fill a state. Each returns the write with the given number. */
export const SHAPES: Readonly<Record<string, (i: number) => ConvergentOp>> = {
  'tiny keys': (i) => put(`k${i}`, 1),
  '100-byte values': (i) => put(`sensor/reading/${i}`, 100),
  'large values': (i) => put(`k${i}`, 1_000_000),
  'set elements': (i) => mutate('set', { type: 'or-set', action: 'add', element: `${i}` }),
  'small maps': (i) => mutate(`k${i}`, { type: 'or-map', action: 'put', field: 'f', value: SAMPLE }),
  'list elements': () => SAMPLES,
  'one-character runs': () => type('text', 'x'),
  'short texts': (i) => type(`k${i}`, 'x'),
  'one long text': () => type('text', 'abcdefghi€'.repeat(10_000)),
};
