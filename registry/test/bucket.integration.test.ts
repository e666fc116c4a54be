import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fixedClock, sha512Hex, toUtf8 } from '@hypersync/base';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { keyOf, openStore, readVersion } from '@hypersync/object-store';
import { writeVendorTree } from '@hypersync/testkit';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { refuse, relay, startProxy } from '../../packages/delivery/object-store/test/proxy.ts';
import { startAzurite, startSeaweed, type StoreServer } from '../../packages/delivery/object-store/test/servers.ts';
import { artifactory } from '../../test/clients/proxy-stand-ins.ts';
import { IS_LONG } from '../../test/strict.ts';
import { createRegistryServer, runProgram } from '../src/index.ts';
import { makeTree, vendorWithRevokedLicense } from './fixture.ts';
import { startNginx } from './nginx.ts';

const RAFT = '/@hypersync/mechanism-raft/-/mechanism-raft-1.0.0.tgz';
const TUF = '/-/hypersync/tuf';

describe.each([
  ['SeaweedFS', startSeaweed],
  ['Azurite', startAzurite],
])('a tree in %s', (_name, start) => {
  let service: StoreServer;
  beforeAll(async () => void (service = await start()));
  afterAll(() => service[Symbol.asyncDispose]());

  /** Uploads a vendor's tree to a new location. */
  async function uploaded() {
    const { vendor, tree } = await makeTree(await vendorWithRevokedLicense());
    const scratch = mkdtempSync(join(tmpdir(), 'bucket-'));
    onTestFinished(() => [tree, scratch].forEach((path) => rmSync(path, { recursive: true })));
    const [location, clock, { env }] = [service.newLocation(), fixedClock(vendor.now), service];
    const run = async (...args: string[]) => {
      let out = '';
      const argv = [...args, '--tree', location, '--output', 'json'];
      const [stdout, stderr] = [{ write: (text: string) => (out += text) }, { write: () => {} }];
      const code = await runProgram({ argv, stdout, stderr, clock, env, stop: async () => {} });
      const json = JSON.parse(out);
      checkOutput(json);
      return { code, json };
    };
    const serve = async (signedUrlSeconds = 120) => {
      const server = await createRegistryServer({ tree: location, store: { location, env }, clock, signedUrlSeconds });
      onTestFinished(() => server.close());
      return server.listen();
    };
    const publish = async () => {
      vendor.publish();
      await writeVendorTree(vendor, tree);
      expect((await run('restore', '--from', tree, '--replace')).code).toBe(0);
    };
    expect((await run('restore', '--from', tree)).json).toMatchObject({ kind: 'tree-restore' });
    const headers = { authorization: `Bearer ${await vendor.license('pro')}` };
    return { tree, scratch, run, serve, publish, headers, store: await openStore({ location, env }) };
  }

  it('redirects only a licensed client, to a URL that expires', async () => {
    const { serve, headers, store } = await uploaded();
    const url = await serve(3);
    expect((await fetch(url + RAFT, { redirect: 'manual' })).status).toBe(401);
    const redirect = await fetch(url + RAFT, { headers, redirect: 'manual' });
    expect([redirect.status, redirect.headers.get('cache-control')]).toEqual([307, 'no-store']);
    const signed = redirect.headers.get('location')!;
    const bytes = await (await fetch(signed)).bytes();
    expect(sha512Hex(bytes)).toBe((await readVersion(store)).files.get(`packages${RAFT}`)!.sha512);
    expect((await fetch(signed.split('?')[0]!)).ok).toBe(false);
    await expect.poll(async () => (await fetch(signed)).status, { interval: 500 }).toBe(403);
  });

  it('serves a tarball to a proxy that asks with HEAD first, as Artifactory does', async () => {
    const { serve, headers, store } = await uploaded();
    const url = await serve();
    const { status, body } = await artifactory(headers.authorization.replace('Bearer ', ''))(url + RAFT);
    expect([status, sha512Hex(body)]).toEqual([200, (await readVersion(store)).files.get(`packages${RAFT}`)!.sha512]);
    expect((await fetch(url + RAFT, { method: 'HEAD' })).status).toBe(401);
  });

  // The remaining tests need nothing from a store beyond its contract, which object-store checks for each driver.
  if (start === startAzurite && !IS_LONG) return;

  it('is served in its newest version by every server at once, and a cache keeps only what is public', async () => {
    const { serve, publish, headers, tree } = await uploaded();
    const servers = [await serve(), await serve()];
    await using cache = await startNginx(servers);
    const timestamp = async (url: string) => (await fetch(`${url}${TUF}/metadata/timestamp.json`)).text();
    const before = await timestamp(cache.url);
    await publish();
    const after = await Promise.all([...servers, cache.url].map(timestamp));
    expect(after).toEqual([after[0], after[0], after[0]]);
    expect(after[0]).not.toBe(before);

    const licensed = [
      RAFT,
      '/@hypersync%2fmechanism-raft',
      '/-/hypersync/bundles/mechanism-raft-1.0.0.sigstore.json',
      '/-/npm/v1/attestations/@hypersync%2fmechanism-raft@1.0.0',
      `${TUF}/targets/pro/${readdirSync(join(tree, 'tuf/targets/pro'))[0]}`,
    ];
    for (const path of licensed) {
      for (const _ of [1, 2]) expect((await fetch(cache.url + path, { headers })).status, path).toBe(200);
      expect((await fetch(cache.url + path, { redirect: 'manual' })).status, path).toBe(401);
    }
    const root = async () => (await fetch(`${cache.url}${TUF}/metadata/1.root.json`)).headers.get('x-cache');
    expect([await root(), await root()]).toEqual(['MISS', 'HIT']);
  });

  it('is checked, backed up and repaired from the backup', async () => {
    const { run, scratch, store, publish } = await uploaded();
    const backup = join(scratch, 'tree.tar');
    expect(await run('backup', '--to', backup)).toMatchObject({ code: 0, json: { check: { ok: true } } });
    await store.put(keyOf((await readVersion(store)).files.get(`packages${RAFT}`)!), toUtf8('damaged'));
    expect(await run('verify')).toMatchObject({
      code: 65,
      json: { faults: [{ kind: 'changed', path: `packages${RAFT}` }] },
    });
    expect((await run('backup', '--to', join(scratch, 'second'))).json.error.code).toBe('HS-1823');
    expect((await run('restore', '--from', backup)).code).toBe(0);
    expect((await run('verify')).code).toBe(0);

    await publish();
    expect((await run('restore', '--from', backup)).json.error.code).toBe('HS-1826');
    expect((await run('restore', '--from', scratch, '--replace')).json.error.code).toBe('HS-1809');
    expect((await run('verify')).code).toBe(0);
  });

  it('loses only old metadata versions when it is pruned', async () => {
    const { run, publish, store } = await uploaded();
    for (const _ of [1, 2, 3]) await publish();
    const paths = async () => [...(await readVersion(store)).files.keys()];
    const before = await paths();
    const planned = (await run('prune', '--keep', '2', '--dry-run')).json;
    expect(await paths()).toEqual(before);
    const { json } = await run('prune', '--keep', '2');
    expect(json).toMatchObject({ files: planned.files, dryRun: false });
    expect(json.files.filter((path: string) => !path.startsWith('tuf/') || path.includes('.root.'))).toEqual([]);
    expect((await paths()).filter((path) => path.endsWith('.snapshot.json'))).toHaveLength(2);
    expect((await run('verify')).code).toBe(0);
    expect((await run('prune', '--keep', '2')).json).toMatchObject({ files: [], objects: 0 });
  });

  it('is pruned as far as a lock allows, and completely after the lock has ended', async () => {
    const { run, publish } = await uploaded();
    await publish();
    await using locking = await startProxy(service.endpoint, async (exchange) =>
      exchange.request.method === 'DELETE' ? refuse(exchange, 409, 'BlobImmutableDueToLegalHold') : relay(exchange),
    );
    const { code, json } = await run('prune', '--endpoint', locking.endpoint);
    expect([code, json.objects, json.locked > 0]).toEqual([0, 0, true]);
    expect((await run('prune')).json.objects).toBe(json.locked);
  });

  it('keeps serving the last release while the store has no readable tree', async () => {
    const { serve, store, headers } = await uploaded();
    const url = await serve();
    await store.put('head.json', toUtf8('damaged'));
    expect((await fetch(`${url}/@hypersync%2fmechanism-raft`, { headers })).status).toBe(200);
    expect(await (await fetch(`${url}/-/health`)).json()).toMatchObject({ reloadFailed: true });
  });
});
