import { StableOutput } from '@hypersync/consensus-kit';
import { expect, it } from 'vitest';
import { eventKey } from '../src/image.ts';
import { ImageWriter } from '../src/image-writer.ts';

it('deletes a few stable events one by one, because a range would visit every key of a large store', () => {
  const position = { class: 'causal', epoch: 1, dot: { node: 'a', counter: 0 }, context: {} } as const;
  const output = new StableOutput<'causal'>(position);
  new ImageWriter(output).forget({ before: [5, 0, 3], after: [7, 900, 3] }, 1000);
  expect(output.take(position).persist[0]?.writes).toEqual([
    { op: 'delete', key: eventKey(0, 7) },
    { op: 'delete', key: eventKey(0, 6) },
    { op: 'delete-range', from: eventKey(1, 0), to: eventKey(1, 901) },
  ]);
});
