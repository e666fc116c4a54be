import type { PeerState } from '@hypersync/network';
import { expect, it } from 'vitest';
import { isPresumedRemoved } from '../src/lifecycle/peers.ts';

const members = ['a', 'b', 'c', 'd'].map((id) => ({ id, address: '', weight: 1, publicKey: '' }));
const epoch = { number: 1, mechanism: 'raft', config: {}, members };
const memberOf = (faults: object) => ({ genesis: { epoch }, descriptor: { faults } }) as never;
const crash = memberOf({ model: 'crash', safety: { numerator: 1, denominator: 2 } });
const byzantine = memberOf({ model: 'byzantine', safety: { numerator: 1, denominator: 3 } });
const peer = (id: string, problem: string | null): PeerState => {
  return {
    id,
    address: '',
    connected: problem === null,
    phi: 0,
    suspected: false,
    roundTrip: null,
    queued: 0,
    dropped: 0,
    problem,
  };
};
const REFUSAL = 'HS-2205: b knows no member a';

it('a node is presumed removed when no peer is connected and more members refuse it than may be Byzantine', () => {
  expect(isPresumedRemoved(crash, [peer('b', REFUSAL), peer('c', 'ECONNREFUSED')])).toBe(true);
  expect(isPresumedRemoved(crash, [peer('b', REFUSAL), peer('c', null)])).toBe(false);
  expect(isPresumedRemoved(crash, [peer('b', 'ECONNREFUSED')])).toBe(false);
  expect(isPresumedRemoved(byzantine, [peer('b', REFUSAL), peer('c', 'ECONNREFUSED')])).toBe(false);
  expect(isPresumedRemoved(byzantine, [peer('b', REFUSAL), peer('c', REFUSAL)])).toBe(true);
});
