import { expect, it } from 'vitest';
import type { Epoch, Genesis } from '../../src/epoch/epoch.ts';
import { extendHistory } from '../../src/epoch/epoch-history.ts';
import { recoveredMembers, type MemberChoice } from '../../src/recovery/recovered-members.ts';

type Past = Pick<Genesis, 'epoch' | 'history'>;

/** Returns the last of several epochs, each of which has one member for each letter. */
function pastOf(...lists: string[]): Past {
  const epochs = lists.map((ids, i): Epoch => {
    const members = ids.split('').map((id) => ({ id, address: `recorded-${id}`, weight: 2, publicKey: `key-${id}` }));
    return { number: i + 1, mechanism: 'raft', config: {}, featureVersion: 4, members };
  });
  const extend = (past: Past, epoch: Epoch): Past => ({ epoch, history: extendHistory(past, epoch) });
  return epochs.slice(1).reduce(extend, { epoch: epochs[0]! });
}

const optionsOf = (peers: string) => ({
  nodeId: 'a',
  peers: peers.split('').map((id) => ({ id, address: `configured-${id}` })),
});

it.each<[string, string[], string, MemberChoice, string]>([
  ['a founder keeps the members that joined later', ['a', 'ab', 'abc'], '', 'last-epoch', 'abc'],
  ['a later member keeps those that joined after it', ['b', 'ab', 'abc'], 'b', 'last-epoch', 'abc'],
  ['peers that were written before others joined are not edited', ['b', 'bc', 'abc'], 'b', 'last-epoch', 'abc'],
  ['removed members do not come back from the configuration', ['abc', 'ade'], 'bc', 'last-epoch', 'ade'],
  ['peers from which the operator has deleted a host apply', ['abc', 'abcd'], 'b', 'last-epoch', 'ab'],
  ['peers to which the operator has added a host apply', ['abc'], 'bcz', 'last-epoch', 'abcz'],
  ['a program gets the peers that it passes', ['a', 'abc'], '', 'peers', 'a'],
  ['names come from the last epoch or the peers, and include the survivor', ['abc'], 'z', ['z', 'c'], 'acz'],
])('%s', (_, epochs, peers, choice, expected) => {
  const members = recoveredMembers(pastOf(...epochs), optionsOf(peers), choice);
  expect(members.map(({ id }) => id).join('')).toBe(expected);
});

it('a member keeps its recorded key and weight, and its recorded address unless one is configured', () => {
  expect(recoveredMembers(pastOf('ab', 'abc'), optionsOf('b'), 'last-epoch')).toEqual([
    { id: 'a', address: 'recorded-a', weight: 2, publicKey: 'key-a' },
    { id: 'b', address: 'configured-b', weight: 2, publicKey: 'key-b' },
    { id: 'c', address: 'recorded-c', weight: 2, publicKey: 'key-c' },
  ]);
});

it('peers that nobody maintains give neither members nor addresses', () => {
  const [past, options] = [pastOf('abc'), { ...optionsOf('bz'), hasStalePeers: true }];
  expect(recoveredMembers(past, options, 'last-epoch')).toEqual(past.epoch.members);
  expect(() => recoveredMembers(past, options, ['z'])).toThrow('not a member of the last epoch');
});
