import { Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { expect, it } from 'vitest';
import { sliceWrites } from '../../src/memory/slice-writes.ts';

function sink(failsAt = Infinity) {
  const writes: string[] = [];
  const stream = new Writable({
    decodeStrings: false,
    writev(chunks, done) {
      writes.push(chunks.map(({ chunk }) => String(chunk)).join(''));
      setImmediate(done, writes.length === failsAt ? new Error('reset') : null);
    },
  });
  sliceWrites(stream, 4);
  return { stream, writes };
}

it('passes on single and gathered writes in order, in slices', async () => {
  const { stream, writes } = sink();
  for (const chunk of ['abcdef', Buffer.from('g'), 'hi', Buffer.from('jklmno')]) stream.write(chunk);
  await finished(stream.end());
  expect(writes).toEqual(['abcd', 'ef', 'ghij', 'klmn', 'o']);
});

it('stops at the first slice that fails', async () => {
  const { stream, writes } = sink(2);
  await expect(finished(stream.end('abcdefghijkl'))).rejects.toThrow('reset');
  expect(writes).toEqual(['abcd', 'efgh']);
});
