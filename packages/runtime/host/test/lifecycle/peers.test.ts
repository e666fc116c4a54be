import type { HyperSyncError } from '@hypersync/base';
import type { PeerState } from '@hypersync/network';
import { expect, it } from 'vitest';
import { isPresumedRemoved, presumedRemovedError, removedError } from '../../src/lifecycle/peers.ts';
import { describeEvent } from '../../src/telemetry/event-texts.ts';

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

it('a removal is an error if it is only presumed, or follows a conviction in the last epoch of the node', () => {
  const levelOf = (error: HyperSyncError): string => describeEvent({ type: 'node-failed', node: 'e', error }).level;
  const convictions = [{ member: 'e', offence: 'double-vote', publicKey: '', epoch: 2, index: 7 }];
  const genesis = { epoch: { ...epoch, number: 5 }, transferred: { kind: 'nothing' }, convictions } as const;
  expect(levelOf(presumedRemovedError('e'))).toBe('error');
  expect(levelOf(removedError('e', 2, genesis))).toBe('error');
  expect(levelOf(removedError('e', 4, genesis))).toBe('info');
});
