import { mkdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes, LIMITS } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { ALICE, cluster, value } from './key-cluster.ts';

describe('personal values', () => {
  it('are readable on every member, and the store sees no subject, purpose, name or value', async () => {
    const { at, store, file } = await cluster();
    await at('a').put({ ...ALICE, value });
    expect(await at('c').get(ALICE)).toMatchObject({ name: 'address', purpose: 'billing', value, expiresAt: null });
    const stored = [...store.all.values()].map((record) => record.key + Buffer.from(record.value).toString()).join();
    expect(stored).not.toMatch(/alice|billing|address|Harbour/);
    expect(statSync(file('a')).mode & 0o777).toBe(0o600);
    expect(await at('b').get({ ...ALICE, subject: 'bob' })).toBeUndefined();
    expect([await at('b').delete(ALICE), await at('b').delete(ALICE)]).toEqual([true, false]);
  });

  it.each(['a', 'abc'])('can be written to the new members %s before their first maintenance', async (members) => {
    const { ids, at, start } = await cluster([]);
    ids.push(...members.split(''));
    for (const id of ids) await start(id);
    await at('a').put({ ...ALICE, value });
    expect(await at(ids.at(-1)!).get(ALICE)).toMatchObject({ value });
  });

  it('are listed in pages, across purposes and only for their subject', async () => {
    const { at } = await cluster();
    const wanted = ['billing', 'support'].flatMap((purpose) => 'vwxyz'.split('').map((name) => ({ purpose, name })));
    for (const address of wanted) await at('a').put({ subject: 'alice', ...address, value });
    await at('a').put({ ...ALICE, subject: 'bob', value });
    const found: string[] = [];
    for (let after: string | null = ''; after !== null;) {
      const page = await at('b').list({ subject: 'alice', after });
      found.push(...page.values.map(({ purpose, name }) => `${purpose} ${name}`));
      after = page.next;
    }
    expect(found.sort()).toEqual(wanted.map(({ purpose, name }) => `${purpose} ${name}`));
  });

  it('survive concurrent first writes, whose keys are all erased', async () => {
    const { at, services, maintain } = await cluster();
    await Promise.all('abc'.split('').map((id) => at(id).put({ ...ALICE, name: id, value })));
    expect(services['a']!.status.liveKeys).toBeGreaterThan(1);
    for (const name of 'abc') {
      expect(await at('a').get({ ...ALICE, name })).toMatchObject({ value });
      await at('b').put({ ...ALICE, name, value: Buffer.from(name) });
      expect(await at('c').get({ ...ALICE, name })).toMatchObject({ value: Buffer.from(name) });
    }
    await at('a').erase({ subject: 'alice' });
    await maintain();
    expect(Object.values(services).map(({ status }) => status.liveKeys)).toEqual([0, 0, 0]);
  });

  it('cannot be moved to another name or forged', async () => {
    const { at, store } = await cluster();
    await at('a').put({ ...ALICE, value });
    await at('a').put({ ...ALICE, name: 'phone', value });
    const [first, second] = store.all.values();
    await store.put(first!.key, second!.value, []);
    await expect(at('a').get(ALICE)).rejects.toMatchObject({ code: codes.personalValueDamaged });
  });

  it.each([
    { subject: '' },
    { subject: 'é'.repeat(513) },
    { name: '\ud800' },
    { purpose: 'Billing' },
    { purpose: 'p'.repeat(41) },
    { value: new Uint8Array(LIMITS.personalValueBytes + 1) },
    { retainSeconds: 0 },
    { retainSeconds: 1.5 },
  ])('refuse bad input %#, and nothing changes', async (bad) => {
    const { at, store, services } = await cluster();
    const code = codes.invalidPersonalDataRequest;
    await expect(at('a').put({ ...ALICE, value, ...bad })).rejects.toMatchObject({ code });
    expect([store.all.size, services['a']!.status.liveKeys]).toEqual([0, 0]);
  });
});

describe('erasure', () => {
  it('affects only the selected subject and purpose', async () => {
    const { at } = await cluster();
    const others = [
      { ...ALICE, purpose: 'support' },
      { ...ALICE, subject: 'bob' },
    ];
    for (const address of [ALICE, ...others]) await at('a').put({ ...address, value });
    expect(await at('b').erase(ALICE)).toEqual({ keyIds: [expect.any(String)], unconfirmed: [] });
    expect(await at('c').get(ALICE)).toBeUndefined();
    for (const address of others) expect(await at('c').get(address)).toMatchObject({ value });
  });

  it('holds on a member that missed it, also after an old backup is restored', async () => {
    const { at, store, cut, file, maintain } = await cluster();
    await at('c').put({ ...ALICE, value });
    const secret = readFileSync(file('c')).subarray(128 + 33, 128 + 65);
    const backup = new Map(store.all);
    cut.add('c');
    expect(await at('a').erase({ subject: 'alice' })).toMatchObject({ unconfirmed: ['c'] });
    expect('abc'.split('').map((id) => readFileSync(file(id)).includes(secret))).toEqual([false, false, true]);
    store.all = backup;
    await expect(at('c').get(ALICE)).rejects.toMatchObject({ code: codes.dataKeysUnavailable });
    cut.clear();
    expect(await at('c').get(ALICE)).toBeUndefined();
    await maintain();
    expect('abc'.split('').map((id) => readFileSync(file(id)).includes(secret))).toEqual([false, false, false]);
    expect(store.all.size).toBe(0);
  });

  it('is not undone by an old copy of a key file', async () => {
    const { at, file, start, maintain, services } = await cluster();
    await at('c').put({ ...ALICE, value });
    const copy = readFileSync(file('c'));
    await at('a').erase(ALICE);
    await start('c', () => writeFileSync(file('c'), copy));
    await maintain();
    expect(Object.values(services).map(({ status }) => status.liveKeys)).toEqual([0, 0, 0]);
  });

  it('destroys nothing if it cannot be recorded, or without a majority', async () => {
    const { at, cut } = await cluster();
    await at('a').put({ ...ALICE, value });
    await expect(at('a').erase(ALICE, () => Promise.reject(new Error('disk full')))).rejects.toThrow('disk full');
    cut.add('a');
    await expect(at('a').erase(ALICE)).rejects.toThrow(/need 2 of 3 members, but 1 answered.*"b".*"c"/);
    cut.clear();
    expect(await at('a').get(ALICE)).toMatchObject({ value });
  });
});

describe('retention', () => {
  it('destroys the key when the period ends, without a request', async () => {
    const { at, advance, maintain, expired, store } = await cluster();
    await at('a').put({ ...ALICE, value, retainSeconds: 60 });
    advance(59_999);
    await maintain();
    expect([expired.length, store.all.size]).toEqual([0, 1]);
    advance(1);
    await maintain();
    expect([expired.length, store.all.size]).toEqual([1, 0]);
  });

  it('is extended by a write, but never shortened', async () => {
    const { at } = await cluster();
    const put = async (retainSeconds: number) => (await at('a').put({ ...ALICE, value, retainSeconds })).expiresAt;
    expect([await put(60), await put(60), await put(90)]).toEqual([60, 60, 90].map((seconds) => 1e12 + 1000 * seconds));
    await expect(put(1)).rejects.toThrow('cannot shorten');
    await at('a').setRetention({ subject: 'alice', retainSeconds: null });
    await expect(put(90)).rejects.toThrow('cannot shorten');
  });

  it('does not end because of one wrong clock, or on a member that missed an extension', async () => {
    const { at, cut, clocks, advance, services } = await cluster();
    await at('c').put({ ...ALICE, value, retainSeconds: 60 });
    clocks['c']! += 1e9;
    await services['c']!.maintain();
    cut.add('c');
    const retention = await at('a').setRetention({ subject: 'alice', retainSeconds: null });
    expect(retention).toEqual([{ purpose: 'billing', expiresAt: null }]);
    cut.clear();
    advance(1e6);
    expect(await at('c').get(ALICE)).toMatchObject({ value, expiresAt: null });
  });
});

describe('a member whose key file is lost or damaged', () => {
  it.each([
    ['lost', (path: string) => rmSync(path)],
    ['damaged', (path: string) => writeFileSync(path, readFileSync(path).fill(7, 170, 171))],
    ['with a damaged header', (path: string) => writeFileSync(path, readFileSync(path).fill(7, 3, 4))],
    ['with a zeroed entry', (path: string) => writeFileSync(path, readFileSync(path).fill(0, 128))],
    ['truncated after its header', (path: string) => truncateSync(path, 128)],
  ])('does not count until it has copied the keys: %s', async (_how, harm) => {
    const { at, cut, file, start, services } = await cluster();
    cut.add('c');
    await at('a').put({ ...ALICE, value });
    await start('b', () => harm(file('b')));
    cut.clear();
    cut.add('a');
    await services['b']!.maintain();
    // Otherwise b and c would be a majority that knows nothing of the subject, and the erasure would seem complete.
    await expect(at('c').erase(ALICE)).rejects.toMatchObject({ code: codes.dataKeysUnavailable });
    cut.clear();
    await services['b']!.maintain();
    cut.add('a');
    expect(await at('c').get(ALICE)).toMatchObject({ value });
  });

  it('does not count with a copy of the file from before an erasure', async () => {
    const { at, cut, file, start } = await cluster();
    await at('a').put({ ...ALICE, value });
    await at('b').get(ALICE);
    const older = readFileSync(file('b'));
    cut.add('c');
    await at('a').erase(ALICE);
    await start('b', () => writeFileSync(file('b'), older));
    cut.clear();
    cut.add('a');
    await expect(at('c').get(ALICE)).rejects.toMatchObject({ code: codes.dataKeysUnavailable });
  });

  it('reports the loss if it is the only member, until the operator accepts it', async () => {
    const { at, file, start, maintain } = await cluster(['a']);
    await at('a').put({ ...ALICE, value });
    for (const harm of [() => truncateSync(file('a'), 128), () => {}]) {
      await start('a', harm);
      await expect(maintain()).rejects.toMatchObject({ code: codes.keyFileUnusable });
      await expect(at('a').get(ALICE)).rejects.toThrow('has lost entries');
    }
    await start('a', () => rmSync(join(file('a'), '../tally')));
    await maintain();
    await expect(at('a').get(ALICE)).rejects.toMatchObject({ code: codes.dataKeysMissing });
  });

  it('refuses to start if the tally is unreadable, because a loss would go unnoticed', async () => {
    const { file, start } = await cluster(['a']);
    const tally = join(file('a'), '../tally');
    const makeUnreadable = (): void => {
      rmSync(tally);
      mkdirSync(tally);
    };
    await expect(start('a', makeUnreadable)).rejects.toMatchObject({ code: codes.keyFileUnusable });
  });

  it.each([
    ['lost', (path: string) => rmSync(path)],
    ['zeroed', (path: string) => writeFileSync(path, readFileSync(path).fill(0, 128))],
  ])('rewrites it from memory while it runs: %s', async (_how, harm) => {
    const { at, file, start, maintain } = await cluster(['a']);
    await at('a').put({ ...ALICE, value });
    harm(file('a'));
    await maintain();
    await start('a');
    expect(await at('a').get(ALICE)).toMatchObject({ value });
  });

  it('refuses an unrelated file, and leaves it unchanged', async () => {
    const { file, start, services } = await cluster();
    await expect(start('a', () => writeFileSync(file('a'), 'notes'))).rejects.toMatchObject({
      code: codes.keyFileUnusable,
    });
    delete services['a'];
    expect(readFileSync(file('a'), 'utf8')).toBe('notes');
  });
});
