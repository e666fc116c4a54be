import { expect, it } from 'vitest';
import { describeDuplicate, type Duplicate } from '../../../network/src/peer/duplicate.ts';
import { maySign } from '../../src/lifecycle/duplicates.ts';
import { CLUSTER_ID, epochOf, memberIn } from './machine.ts';

const refusal = (peer: string, duplicate: Duplicate): string => `HS-2216: ${describeDuplicate(peer, 'a', duplicate)}`;

it('one faulty member cannot stop an honest one by calling it a duplicate', () => {
  const node = memberIn(epochOf(2, 'abcd'));
  node.link('b', refusal('b', 'proven'));
  node.passes(60);
  expect(maySign(node.state)).toBe(true);

  node.link('c', 'the connection timed out');
  expect(maySign(node.state)).toBe(false);
  node.link('c', null);
  expect(maySign(node.state)).toBe(true);
});

it('a process gives up its votes only on proof from more than a third of the weight', () => {
  const node = memberIn(epochOf(2, 'abcd'));
  for (const id of 'bcd') node.link(id, refusal(id, 'unproven'));
  node.link('b', refusal('b', 'proven'));
  node.passes(60);
  expect(node.state.phase.kind).toBe('voting');
  node.link('c', refusal('c', 'proven'));
  expect(node.state.phase.kind).toBe('withdrawing');
});

it('under crash faults, the original ignores a restarted peer that has met the copy first', () => {
  const epoch = epochOf(2, 'abc', { mechanism: 'raft' });
  const [original, copy] = [memberIn(epoch), memberIn(epoch)];
  original.hears('b', { t: 'handshake', epoch: 2, record: 'r2', introduction: `${'b'.repeat(32)}@${CLUSTER_ID}` });
  for (const node of [original, copy]) node.link('b', refusal('b', 'proven'));
  expect([original.state.phase.kind, copy.state.phase.kind]).toEqual(['voting', 'withdrawing']);
  original.link('c', refusal('c', 'proven'));
  expect(original.state.phase.kind).toBe('withdrawing');
});
