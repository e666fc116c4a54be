import { hash } from 'node:crypto';
import type { KeyRecord } from '@hypersync/base/key-records';
import { expect, it } from 'vitest';
import { isKeyRecordFull, memberKeysOf, revokedKeysOf, withCredentials } from '../src/epoch/credentials.ts';
import { decodeEpoch, encodeEpoch, type Epoch } from '../src/epoch/epoch.ts';

const NOW = Date.UTC(2030, 0);
const YEAR = 365 * 86_400_000;
const digest = (text: string) => hash('sha256', text);
const member = (id: string, host = id) => ({ id, address: '', weight: 1, publicKey: digest(`signing ${host}`) });
const client = (name: string, more: Partial<KeyRecord> = {}): KeyRecord => ({
  sha256: digest(name),
  name,
  role: 'write',
  authority: 'a'.repeat(16),
  issued: NOW,
  expires: NOW + YEAR,
  ...more,
});
const keyOf = (id: string, host = id) =>
  client(host, { name: id, role: 'member', signingKey: member(id, host).publicKey, invitation: '0a1b2c3d' });
const many = (length: number, prefix: string, more = {}) =>
  Array.from({ length }, (_, i) => client(`${prefix}-${1000 + i}`, more));

const bare: Epoch = {
  number: 1,
  mechanism: 'raft',
  config: {},
  featureVersion: 5,
  members: [member('a'), member('b')],
};
const first = withCredentials(bare, bare, [keyOf('a'), keyOf('b'), client('shop', { isTemporary: true })]);
const revokedIn = (epoch: Epoch) => revokedKeysOf(epoch).map(({ name }) => name);

it('an epoch record keeps its key records, and only from feature version 5 on', () => {
  expect(decodeEpoch(encodeEpoch(first), 'test').credentials).toEqual(first.credentials);
  expect(() => decodeEpoch(encodeEpoch({ ...first, featureVersion: 4 }), 'test')).toThrow('valid epoch record');
  const damaged = Buffer.from(encodeEpoch(first)).toString().replace('"credentials":["', '"credentials":["A');
  expect(() => decodeEpoch(Buffer.from(damaged), 'test')).toThrow('valid epoch record');
});

it('a member that was removed, even by a recovery, cannot be added with its keys again', () => {
  const recovered = { ...first, members: [member('a')] };
  expect(revokedIn(recovered)).toEqual(['b']);
  expect(() => withCredentials(bare, recovered)).toThrow('are revoked');
});

it('a replacement revokes the old key, and an old record does not undo that', () => {
  const next = { ...bare, members: [member('a'), member('b', 'new')] };
  const later = withCredentials(next, withCredentials(next, first, [keyOf('b', 'new')]), [keyOf('b')]);
  expect([revokedIn(later), memberKeysOf(later, 'b')]).toEqual([['b'], [digest('new')]]);
});

it('a full record drops expired keys first, then valid clients, and never a member or a live revocation', () => {
  const expired = many(300, 'expired', { isRevoked: true, issued: 0, expires: NOW - YEAR });
  const crowded = withCredentials(bare, first, [...expired, ...many(600, 'client')]);
  expect(crowded.credentials!.filter(({ name }) => name.startsWith('client'))).toHaveLength(600);

  const full = decodeEpoch(
    encodeEpoch(withCredentials(bare, crowded, many(500, 'leaked', { isRevoked: true }))),
    'test',
  );
  expect([revokedIn(full).length, memberKeysOf(full, 'a').length]).toEqual([500, 1]);
  expect(() => withCredentials(bare, full, many(500, 'more', { isRevoked: true }))).toThrow('do not fit');
});

it('a record is full once it may have dropped a valid client, and not because of expired keys', () => {
  const isFullWith = (keys: readonly KeyRecord[]) => isKeyRecordFull(withCredentials(bare, first, keys));
  const expired = many(1000, 'expired', { issued: 0, expires: NOW - YEAR });
  expect([many(500, 'client'), many(1000, 'client'), expired].map(isFullWith)).toEqual([false, true, false]);
});
