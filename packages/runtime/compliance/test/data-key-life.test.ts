import { codes } from '@hypersync/base';
import { describe, expect, it, vi } from 'vitest';
import type { PersonalDataService } from '../src/personal-data/index.ts';
import { KeyFile } from '../src/personal-data/key-file.ts';
import { ALICE, cluster, value } from './key-cluster.ts';

const BOB = { ...ALICE, subject: 'bob' };
const AT_RISK = { code: codes.dataKeysAtRisk, message: expect.stringContaining('personal data') };
const MISSING = { code: codes.dataKeysMissing };
/** The first byte of a request for the entries of a bucket. */
const BUCKET = 3;
const allow = async (): Promise<void> => {};

const change = (service: PersonalDataService | undefined, next: string, unreachable = '', waitMs = 0) =>
  service!.prepareMemberChange({ next: next.split(''), unreachable: unreachable.split(''), waitMs });

async function backupOf(service: PersonalDataService | undefined): Promise<Buffer> {
  return Buffer.concat((await service!.backups.read(0)).buckets);
}

describe('a change of members', () => {
  it.each([
    ['abc', 'a'],
    ['abc', 'ade'],
    ['abcde', 'abc'],
    ['a', 'abcde'],
  ])('from %s to %s is refused, because a key created meanwhile could miss the next majority', async (from, to) => {
    const { services } = await cluster(from.split(''));
    await expect(change(services['a'], to)).rejects.toMatchObject(AT_RISK);
  });

  it.each([
    ['a', 'ab'],
    ['a', 'abc'],
    ['ab', 'a'],
    ['abc', 'abd'],
    ['abc', 'abcde'],
  ])('from %s to %s is allowed', async (from, to) => {
    const { services, at } = await cluster(from.split(''));
    await at('a').put({ ...ALICE, value });
    await expect(change(services['a'], to)).resolves.toBeUndefined();
  });

  it('first copies keys and erasures to the members that stay', async () => {
    const { services, at, cut } = await cluster();
    await at('a').put({ ...ALICE, value });
    cut.add('c');
    await at('a').put({ ...BOB, value });
    await at('a').erase(ALICE);
    cut.clear();
    await change(services['b'], 'bc');
    expect(services['c']!.status).toMatchObject({ liveKeys: 1, destroyedKeys: 1 });
  });

  it('waits for a new member to copy the keys, and names it if it does not', async () => {
    const { ids, services, at, start } = await cluster(['a']);
    await at('a').put({ ...ALICE, value });
    await start('b');
    ids.push('b');
    const answer = services['a']!.answer.bind(services['a']);
    const withoutBuckets = vi
      .spyOn(services['a']!, 'answer')
      .mockImplementation((request) => (request[0] === BUCKET ? Promise.reject(new Error('Busy.')) : answer(request)));
    await expect(change(services['b'], 'b')).rejects.toThrow('Node "b": It is still copying');
    const waiting = change(services['b'], 'b', '', 20_000);
    withoutBuckets.mockRestore();
    await waiting;
    ids.shift();
    expect(await at('b').get(ALICE)).toMatchObject({ value });
  });

  it('does not count a member that cannot store the keys that it lacks', async () => {
    const { services, at, cut } = await cluster();
    cut.add('c');
    await at('a').put({ ...ALICE, value });
    cut.clear();
    using _full = vi.spyOn(KeyFile.prototype, 'write').mockRejectedValue(new Error('The disk is full.'));
    await expect(change(services['b'], 'bc')).rejects.toThrow('The disk is full.');
    await expect(change(services['b'], 'ab')).resolves.toBeUndefined();
  });

  it('removes a dead member, but no live one while another is dead', async () => {
    const { services, at, cut } = await cluster();
    await at('a').put({ ...ALICE, value });
    cut.add('c');
    await expect(change(services['a'], 'ac', 'c')).rejects.toMatchObject(AT_RISK);
    await services['b']!.prepareToJoin();
    await expect(change(services['a'], 'ab', 'c')).resolves.toBeUndefined();
  });
});

describe('a new cluster with the values of another', () => {
  async function restored() {
    const [old, fresh] = await Promise.all([cluster(['a']), cluster()]);
    await old.at('a').put({ ...ALICE, value });
    await old.at('a').put({ ...BOB, value, retainSeconds: 60 });
    const keys = await backupOf(old.services['a']);
    const restoreValues = (): void => old.store.all.forEach((record, key) => fresh.store.all.set(key, record));
    return { ...fresh, old, keys, restoreValues, backups: fresh.services['a']!.backups };
  }

  it('never answers that nothing is stored, and keeps the values until their keys arrive', async () => {
    const { at, keys, restoreValues, backups, maintain, services } = await restored();
    await at('a').put({ ...ALICE, subject: 'carol', value });
    await at('a').erase({ subject: 'carol' });
    restoreValues();
    await maintain();
    const retention = { ...ALICE, retainSeconds: 1 };
    for (const ask of ['get', 'list', 'delete', 'erase', 'setRetention'] as const)
      await expect(at('b')[ask](retention), ask).rejects.toMatchObject(MISSING);
    await at('a').put({ ...ALICE, value: Buffer.from('newer') });
    expect(await at('b').list(ALICE)).toMatchObject({ values: [{}], missingValues: 2 });
    expect(await services['c']!.report()).toMatchObject({ missingValues: 2 });

    expect(await backups.restore(keys, allow)).toEqual({ restored: 2, present: 0, erased: 0, expired: 0 });
    expect(await at('c').get(BOB)).toMatchObject({ value });
    expect(await at('c').list(ALICE)).toEqual({ values: [expect.anything()], next: null });
  });

  it('does not bring back a key that is erased or has expired', async () => {
    const { at, keys, restoreValues, backups, advance, maintain, store } = await restored();
    advance(60_000);
    expect(await backups.restore(keys, allow)).toMatchObject({ restored: 1, expired: 1 });
    await at('b').erase(ALICE);
    expect(await backups.restore(keys, allow)).toMatchObject({ restored: 0, erased: 2 });
    restoreValues();
    await maintain();
    expect([await at('c').get(ALICE), await at('c').get(BOB), store.all.size]).toEqual([undefined, undefined, 0]);
  });

  it('carries out the erasures of a later backup', async () => {
    const { at, old, keys, restoreValues, backups } = await restored();
    restoreValues();
    await backups.restore(keys, allow);
    await old.at('a').erase(ALICE);
    await backups.restore(await backupOf(old.services['a']), allow);
    expect(await at('b').get(ALICE)).toBeUndefined();
  });

  it('can give up the values, for good', async () => {
    const { at, keys, restoreValues, backups } = await restored();
    restoreValues();
    expect(await backups.discardMissing(allow)).toBe(2);
    await backups.restore(keys, allow);
    expect(await at('b').get(ALICE)).toBeUndefined();
  });

  it('refuses damaged keys, and changes nothing', async () => {
    const { keys, backups, services } = await restored();
    const code = codes.invalidPersonalDataRequest;
    for (const bad of [keys.subarray(0, -1), Buffer.from(keys).fill(7, 170, 175)])
      await expect(backups.restore(bad, allow)).rejects.toMatchObject({ code });
    expect(services['a']!.status.liveKeys).toBe(0);
  });
});

it('does not take a key for missing that only this member has missed', async () => {
  const { at, cut, services } = await cluster();
  cut.add('c');
  await at('a').put({ ...ALICE, value });
  cut.clear();
  expect(await services['c']!.report()).toMatchObject({ missingValues: 0 });
});
