import { toUtf8 } from '@hypersync/base';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { IS_STRICT } from '../../../test/strict.ts';
import { commitChange, findGarbage, openStore, readObject, readVersion, storeTree } from '../src/index.ts';
import type { ObjectStore } from '../src/index.ts';
import { startAzurite, startSeaweed, type StoreServer } from './servers.ts';

const file = (path: string, text: string) => ({ path, read: () => toUtf8(text) });

async function contentOf(store: ObjectStore): Promise<Record<string, string>> {
  const content: Record<string, string> = {};
  for (const [path, ref] of (await readVersion(store)).files)
    content[path] = Buffer.from(await readObject(store, ref, path)).toString();
  return content;
}

describe.runIf(IS_STRICT).each([
  ['SeaweedFS', startSeaweed],
  ['Azurite', startAzurite],
])('%s (needs HYPERSYNC_STRICT=1)', (_name, start) => {
  let server: StoreServer;
  beforeAll(async () => void (server = await start()));
  afterAll(() => server[Symbol.asyncDispose]());
  const open = (env = {}) => openStore({ location: server.newLocation(), env: { ...server.env, ...env } });

  it('stores, lists, signs and deletes an object', async () => {
    const store = await open();
    await store.put('a/b', toUtf8('text'));
    expect(await store.list('a/')).toEqual([{ key: 'a/b', size: 4 }]);
    await expect(store.get('a/b', 3)).rejects.toMatchObject({ code: 'HS-1008' });
    const url = await store.signedUrl('a/b', 60);
    expect(await (await fetch(url)).text()).toBe('text');
    expect((await fetch(url.replace('a/b', 'a/c'))).status).toBe(403);
    await store.delete('a/b');
    expect(await store.get('a/b', 4)).toBeNull();
  });

  it('reports wrong credentials without printing them', async () => {
    const store = await open({ AWS_SECRET_ACCESS_KEY: 'd3Jvbmc=', AZURE_STORAGE_KEY: 'd3Jvbmc=' });
    const message = expect.not.stringContaining('d3Jvbmc') as unknown;
    await expect(store.get('a', 1)).rejects.toMatchObject({ code: 'HS-1822', message });
  });

  it('keeps the old tree if a commit stops at any step, and a rerun survives pruning', async () => {
    const store = await open();
    await storeTree(store, [file('a', 'old')], { replace: false });
    const base = await readVersion(store);
    const write = [file('a', 'new'), file('b', 'added')];
    for (const fatal of ['upload b', 'upload the index', 'swap the head']) {
      const onStep = (step: string): void => {
        if (step === fatal) throw new Error(step);
      };
      await expect(commitChange(store, base, { write, onStep })).rejects.toThrow(fatal);
      expect(await findGarbage(store)).toEqual([]);
      expect(await contentOf(store)).toEqual({ a: 'old' });
    }
    await commitChange(store, base, { write });
    await expect(commitChange(store, base, { write: [file('a', 'late')] })).rejects.toMatchObject({ code: 'HS-1824' });
    const garbage = await findGarbage(store);
    expect(garbage).toHaveLength(4);
    for (const { key } of garbage) await store.delete(key);
    expect(await contentOf(store)).toEqual({ a: 'new', b: 'added' });
  });
});
