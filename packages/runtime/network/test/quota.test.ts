import { expect, it } from 'vitest';
import { Quota } from '../src/rpc-server/quota.ts';

const LIMITS = { requests: 10, requestBytes: 10, answerBytes: 10 };

it('disconnects the slowest reader when a client exceeds its limit', () => {
  const share = new Quota(LIMITS);
  const away: string[] = [];
  const readers = ['a', 'b', 'c'].map((name) => {
    const reader = { unread: 0, disconnect: () => (away.push(name), (reader.unread = 0)) };
    const grow = (unread: number): void => {
      reader.unread = unread;
      share.onReply(reader);
    };
    return { reader, grow };
  });
  const [a, b, c] = readers as [(typeof readers)[0], (typeof readers)[0], (typeof readers)[0]];
  a.grow(3);
  b.grow(6);
  expect(away).toEqual([]);
  c.grow(2);
  expect(away).toEqual(['b']);
  share.remove(b.reader);
  // Replies that have been read since no longer count.
  a.reader.unread = 0;
  c.grow(10);
  expect(away).toEqual(['b']);
  a.grow(1);
  expect(away).toEqual(['b', 'c']);
});
