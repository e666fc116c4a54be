import { hash } from 'node:crypto';
import type { KeyRecord } from '@hypersync/base/key-records';
import { expect, it } from 'vitest';
import { isKeyRecordFull, keyRecordsOf, revokedKeysOf, withCredentials } from '../../host/src/epoch/credentials.ts';
import type { Epoch } from '../../host/src/epoch/epoch.ts';
import { unrecordedKeys } from '../src/unrecorded.ts';

const NOW = Date.UTC(2030, 0);
const YEAR = 365 * 86_400_000;
const MEMBERS = [{ id: 'a', address: '', weight: 1, publicKey: hash('sha256', 'a') }];

function client(name: string, more: Partial<KeyRecord> = {}): KeyRecord {
  const sha256 = hash('sha256', name);
  return { sha256, name, role: 'read', authority: 'a'.repeat(16), issued: NOW, expires: NOW + YEAR, ...more };
}

/** An issuer's copy with 20,000 valid clients, and the record that a real cluster makes of the issuer's requests. */
function crowded(lifetimeOf: (i: number) => number) {
  const own = Array.from({ length: 20_000 }, (_, i) => client(`app-${i}`, { expires: NOW + lifetimeOf(i) }));
  let epoch: Epoch = { number: 1, mechanism: 'raft', config: {}, featureVersion: 6, members: MEMBERS };
  const sync = (): readonly KeyRecord[] => {
    const record = { keys: keyRecordsOf(epoch), isFull: isKeyRecordFull(epoch), revoked: [] };
    const view = { epoch: 1, mechanism: 'raft', members: MEMBERS, up: ['a'], hasQuorum: true, ...record };
    const sent = unrecordedKeys(own, view, [], NOW);
    epoch = withCredentials(epoch, epoch, sent);
    return sent;
  };
  return { own, sync, revoked: () => revokedKeysOf(epoch).map(({ name }) => name) };
}

it.for([
  ['the same', () => YEAR],
  ['different', (i: number) => YEAR + i],
] as const)('one bounded request records 20,000 clients with %s lifetimes as far as they fit', ([, lifetimeOf]) => {
  const { own, sync } = crowded(lifetimeOf);
  expect([sync().length, sync().length]).toEqual([1000, 0]);

  const [lasting, brief] = [client('lasting', { expires: NOW + 2 * YEAR }), client('brief', { expires: NOW + 1 })];
  own.push(lasting, brief);
  expect([sync(), sync()]).toEqual([[lasting], []]);
});

it('a full record still gets the revocation of a client that it has dropped', () => {
  const { own, sync, revoked } = crowded((i) => YEAR + i);
  sync();
  own[0] = { ...own[0]!, isRevoked: true };
  expect([sync(), sync(), revoked()]).toEqual([[own[0]], [], ['app-0']]);
});

it('a former member of a retired CA, which a full record drops first, is not sent again and again', () => {
  const { own, sync } = crowded(() => YEAR);
  const authority = 'b'.repeat(16);
  own.push(
    client('ca', { role: 'authority', sha256: 'b'.repeat(64), authority, isRevoked: true }),
    client('former', { role: 'member', authority, isRevoked: true }),
  );
  sync();
  expect(sync()).toEqual([]);
});
