import { expect, it } from 'vitest';
import { mayStop } from '../src/may-stop.ts';

it.each([
  ['the others are a quorum', 'abc', 'abc', false, true],
  ['another member is down', 'abc', 'ab', false, false],
  ['it is the one that is down', 'abc', 'bc', false, true],
  ['the quorum needs every member', 'ab', 'ab', false, false],
  ['the operator accepts the pause', 'ab', 'ab', true, true],
  ['the operator accepts a pause, but another member is down', 'abc', 'ab', true, false],
])('decides whether a member may stop when %s', (_, members, up, allowDowntime, expected) => {
  const isQuorum = (ids: readonly string[]) => 2 * ids.length > members.length;
  expect(mayStop('a', { members: members.split(''), up: up.split(''), isQuorum }, { allowDowntime })).toBe(expected);
});
