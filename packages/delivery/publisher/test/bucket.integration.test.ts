import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { toUtf8 } from '@hypersync/base';
import { commitChange, inParallel, openStore, readObject, readVersion } from '@hypersync/object-store';
import type { ObjectStore } from '@hypersync/object-store';
import { memoryMetadataStore, openTrustedCatalog } from '@hypersync/trust';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { IS_LONG } from '../../../../test/strict.ts';
import { isHeadSwap, relay, startProxy } from '../../object-store/test/proxy.ts';
import { startSeaweed, type StoreServer } from '../../object-store/test/servers.ts';
import { readState, STATE_PATH } from '../src/tree/catalog-state.ts';
import { moveTree, publish, readKeys, rotateKeys } from '../src/index.ts';
import { anchorFrom } from '../src/publication/self-check.ts';
import { isInterrupted } from '../src/tree/tree-transaction.ts';
import { cloneOf } from './licenses/clones.ts';
import { entryName } from './licenses/entry-name.ts';
import { runCli, runSigning } from './run-cli.ts';
import { type VendorBox } from './test-vendor.ts';
import { deprecate, publishedVendor, workingCopy } from './published-vendor.ts';

const MAIN = fileURLToPath(new URL('../src/main.ts', import.meta.url));

/** Downloads a whole tree, which checks every object against the index. */
async function download(store: ObjectStore): Promise<Map<string, string>> {
  const files = new Map<string, string>();
  await inParallel((await readVersion(store)).files, async ([path, ref]) => {
    files.set(path, Buffer.from(await readObject(store, ref, path)).toString('latin1'));
  });
  return files;
}

/** Verifies the bucket's metadata as a new host would, and returns the number of its release. */
async function releaseIn(store: ObjectStore, { workspace, clock }: VendorBox): Promise<number> {
  const { files } = await readVersion(store);
  const fetch = async (path: string): Promise<Uint8Array | null> => {
    const ref = files.get(`tuf/${path}`);
    return ref === undefined ? null : readObject(store, ref, path);
  };
  const anchor = anchorFrom(workspace.paths.tree, workspace, 1, 0);
  const catalog = await openTrustedCatalog({ anchor, source: { fetch }, store: memoryMetadataStore(), clock });
  return (await catalog.tierManifest('core')).manifest.release;
}

interface Interruption {
  /** The number of requests that the publisher had sent. */
  readonly requests: number;
  /** Whether the head was replaced. */
  readonly hasSwapped: boolean;
}

/**
 * Runs `hyper-publish publish` as a process. Kills it once the store has carried out request number `fatal`, or the
 * last request, which replaces the head.
 */
async function publishUntil(fatal: number, vendor: VendorBox, server: StoreServer): Promise<Interruption> {
  let [requests, hasSwapped] = [0, false];
  await using proxy = await startProxy(server.endpoint, async (exchange) => {
    const number = ++requests;
    if (number > fatal) return;
    const answer = await exchange.forward();
    hasSwapped ||= isHeadSwap(exchange);
    if (number === fatal || hasSwapped) child.kill('SIGKILL');
    else answer();
  });
  const sameClock = `--import=data:text/javascript,Date.now=()=>${vendor.clock.now()}`;
  const args = [sameClock, MAIN, 'publish', '--workspace', vendor.workspace.directory, '--passphrase-stdin'];
  const cache = { NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] };
  const env = { ...server.env, ...cache, HYPERSYNC_STORE_ENDPOINT: proxy.endpoint };
  const child = spawn(process.execPath, args, { env, stdio: ['pipe', 'ignore', 'pipe'] });
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  child.stdin.end(vendor.passphrase.reveal());
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null];
  expect(signal ?? code, stderr).toBe('SIGKILL');
  return { requests, hasSwapped };
}

describe('a tree on SeaweedFS', () => {
  let server: StoreServer;
  beforeAll(async () => void (server = await startSeaweed()));
  afterAll(() => server[Symbol.asyncDispose]());

  async function movedVendor(location = server.newLocation()) {
    const vendor = await publishedVendor(server.env);
    await moveTree(vendor.workspace, { location });
    return { vendor, location, store: await openStore({ location, env: server.env }) };
  }

  it('is moved by one command, after which only the credentials are needed', async () => {
    const { HYPERSYNC_STORE_ENDPOINT: endpoint = '', ...credentials } = server.env;
    const vendor = await publishedVendor(credentials);
    const location = server.newLocation();
    const moved = await runCli(vendor, ['tree', 'move', '--to', location, '--endpoint', endpoint, '--output', 'json']);
    expect(moved.json()).toMatchObject({ location, endpoint, files: workingCopy(vendor).size });
    await vendor.build('1.0.1', ['gossip']);
    expect((await runSigning(vendor, 'publish')).code).toBe(0);
    const store = await openStore({ location, env: server.env });
    expect(await download(store)).toEqual(workingCopy(vendor));
    expect(await releaseIn(store, vendor)).toBe(2);
  });

  it('holds no object with the successor of a revoked license', async () => {
    const { vendor, store } = await movedVendor();
    const license = async (command: string): Promise<void> =>
      expect(await runSigning(vendor, 'license', ...command.split(' '))).toMatchObject({ code: 0 });
    await license('issue --customer Globex --tier basic --serial L-1');
    for (const n of [1, 2, 3]) await license(`renew L-${n} --serial L-${n + 1}`);
    const objectsFor = async (serial: string): Promise<number> => {
      const name = entryName(vendor, serial);
      const objects = await Promise.all((await store.list('objects/')).map(({ key, size }) => store.get(key, size)));
      return objects.filter((object) => Buffer.from(object?.bytes ?? []).includes(name)).length;
    };
    await license('revoke L-1');
    expect([await objectsFor('L-1'), await objectsFor('L-2')]).toEqual([0, 1]);
    expect(await download(store)).toEqual(workingCopy(vendor));
  });

  it('refuses a clone that lacks the license of an uncommitted job, until it recovers', async () => {
    const { vendor } = await movedVendor();
    const issue = ['license', 'issue', '--customer', 'Globex', '--tier', 'basic'];
    expect((await runSigning(cloneOf(vendor), ...issue)).code).toBe(0);
    const second = cloneOf(vendor);
    for (const args of [issue, ['publish']]) expect((await runSigning(second, ...args)).stderr).toContain('HS-1824');
    expect((await runSigning(second, 'recover')).code).toBe(0);
    expect((await runSigning(second, ...issue, '--output', 'json')).json()).toMatchObject({ sequence: 2 });
  });

  it('issues a license without credentials only outside Git, and syncs it later', async () => {
    const { vendor } = await movedVendor();
    const env = { ...server.env, AWS_SECRET_ACCESS_KEY: 'expired' };
    const locked = { ...vendor, workspace: { ...vendor.workspace, env } };
    const issue = ['license', 'issue', '--customer', 'Globex', '--tier', 'basic', '--serial', 'L-1'];
    expect(await runSigning(locked, ...issue)).toMatchObject({ code: 0, stderr: expect.stringContaining('sync') });
    expect((await runSigning(cloneOf(locked), ...issue)).stderr).toContain('error HS-182');
    expect((await runCli(vendor, ['license', 'sync', '--output', 'json'])).json()).toMatchObject({ added: ['L-1'] });
  });

  it('holds the old or the new release if the publisher is killed at any request, and a rerun completes it', async () => {
    const { vendor, store } = await movedVendor();
    const { workspace, passphrase } = vendor;
    let release = 1;
    const killAndRerun = async (fatal: number): Promise<Interruption> => {
      release++;
      await vendor.build(`1.0.${10 + release}`, ['gossip']);
      const before = await readVersion(store);
      const { requests, hasSwapped } = await publishUntil(fatal, vendor, server);
      if (hasSwapped) expect(await releaseIn(store, vendor)).toBe(release);
      else expect(await readVersion(store)).toEqual(before);
      expect(await publish(workspace, passphrase)).toMatchObject({ recovered: hasSwapped, written: !hasSwapped });
      expect(await releaseIn(store, vendor)).toBe(release);
      return { requests, hasSwapped };
    };
    const { requests } = await killAndRerun(Infinity);
    expect(requests).toBeGreaterThan(10);
    // The publisher reads, uploads the files, uploads their index and replaces the head. The sample has one of each.
    const everyEarlier = Array.from({ length: requests - 1 }, (_, index) => index + 1);
    for (const fatal of IS_LONG ? everyEarlier : [1, Math.floor(requests / 2), requests - 1])
      expect(await killAndRerun(fatal)).toMatchObject({ hasSwapped: false });
    expect(await download(store)).toEqual(workingCopy(vendor));
    expect(isInterrupted(workspace.paths.tree)).toBe(false);
  }, 600_000);

  it('accepts one of two racing publishers, and the other changes nothing', async () => {
    const { vendor, location, store } = await movedVendor();
    const bothReady = Promise.withResolvers<void>();
    let swaps = 0;
    await using proxy = await startProxy(server.endpoint, async (exchange) => {
      if (isHeadSwap(exchange) && ++swaps === 2) bothReady.resolve();
      if (isHeadSwap(exchange)) await bothReady.promise;
      await relay(exchange);
    });
    const env = { ...server.env, HYPERSYNC_STORE_ENDPOINT: proxy.endpoint };
    const copies = [vendor, (await movedVendor(location)).vendor].map((copy) => ({
      ...copy,
      workspace: { ...copy.workspace, env },
    }));
    const before = workingCopy(vendor);
    const results = await Promise.allSettled(copies.map((copy, number) => deprecate(copy, `reason ${number}`)));
    const lost = results.findIndex(({ status }) => status === 'rejected');
    const [loser, winner] = [copies[lost], copies[1 - lost]] as [VendorBox, VendorBox];
    const message = expect.stringContaining('Nothing was published') as unknown;
    expect(results[lost]).toMatchObject({ reason: { code: 'HS-1824', message } });
    expect([workingCopy(loser), isInterrupted(loser.workspace.paths.tree)]).toEqual([before, false]);
    await expect(deprecate(loser, 'again')).rejects.toMatchObject({ code: 'HS-1824' });
    await expect(moveTree(loser.workspace, { location })).rejects.toMatchObject({ code: 'HS-1826' });
    expect(await download(store)).toEqual(workingCopy(winner));
  });

  it('is refused after a change that the workspace did not make, until it is replaced', async () => {
    const { vendor, location, store } = await movedVendor();
    const fileOf = (path: string, text = '{}') => ({ path, read: () => toUtf8(text) });
    const timestamp = 'tuf/metadata/timestamp.json';
    const older = workingCopy(vendor).get(timestamp);
    await deprecate(vendor, 'first');
    const before = workingCopy(vendor);
    for (const change of [
      { write: [fileOf(STATE_PATH)] },
      { write: [fileOf(timestamp, older)] },
      { write: [fileOf('tuf/metadata/2.root.json')] },
      { write: [], remove: ['tuf/metadata/1.root.json'] },
    ]) {
      await commitChange(store, await readVersion(store), change);
      const hint = expect.stringContaining(`tree move --to ${location} --replace`) as unknown;
      await expect(deprecate(vendor, 'second')).rejects.toMatchObject({ code: 'HS-1824', hint });
      expect(workingCopy(vendor)).toEqual(before);
      await moveTree(vendor.workspace, { location, replace: true });
    }
    await deprecate(vendor, 'second');
    expect(await download(store)).toEqual(workingCopy(vendor));
  });

  it('is adopted by a restored workspace, which can neither publish nor replace it before', async () => {
    const { vendor, location, store } = await movedVendor();
    const { directory } = vendor.workspace;
    const backup = join(vendor.box, 'backup');
    cpSync(directory, backup, { recursive: true });
    await deprecate(vendor, 'first');
    await rotateKeys(vendor.workspace, vendor.passphrase, { role: 'timestamp' });
    rmSync(directory, { recursive: true });
    renameSync(backup, directory);
    const hint = expect.stringContaining('hyper-publish recover') as unknown;
    await expect(deprecate(vendor, 'second')).rejects.toMatchObject({ code: 'HS-1824', hint });
    await expect(moveTree(vendor.workspace, { location, replace: true })).rejects.toMatchObject({ code: 'HS-1745' });
    expect((await runSigning(vendor, 'recover', '--output', 'json')).json()).toMatchObject({
      replacedKeys: ['timestamp-2'],
    });
    await deprecate(vendor, 'second');
    expect(await download(store)).toEqual(workingCopy(vendor));
    expect(await releaseIn(store, vendor)).toBe(1);
  });

  it('is rebuilt under higher numbers if it was lost together with the workspace', async () => {
    const { vendor } = await movedVendor();
    const { directory, paths } = vendor.workspace;
    const [backup, seen] = [join(vendor.box, 'backup'), join(vendor.box, 'seen')];
    cpSync(directory, backup, { recursive: true });
    await rotateKeys(vendor.workspace, vendor.passphrase, { role: 'timestamp' });
    renameSync(paths.tree, seen);
    rmSync(directory, { recursive: true });
    renameSync(backup, directory);
    const location = server.newLocation();
    await moveTree(vendor.workspace, { location });
    expect(await runSigning(vendor, 'recover', '--lost', '--seen', seen)).toMatchObject({ code: 0 });
    expect(await releaseIn(await openStore({ location, env: server.env }), vendor)).toBe(1002);
  });

  it('is accepted after pruning', async () => {
    const { vendor, store } = await movedVendor();
    await deprecate(vendor, 'first');
    const base = await readVersion(store);
    const remove = [...base.files.keys()].filter((path) => path.startsWith('tuf/metadata/1.snapshot'));
    expect(remove).toHaveLength(1);
    await commitChange(store, base, { write: [], remove });
    await deprecate(vendor, 'second');
    expect(await releaseIn(store, vendor)).toBe(readState(vendor.workspace.paths.tree, 'Acme').release);
  });

  it('keeps a key rotation that reached only the bucket, even if the tree is moved next', async () => {
    const { vendor } = await movedVendor();
    const { workspace, passphrase } = vendor;
    const onStep = (step: string): void => {
      if (step === 'clear') throw new Error('stopped');
    };
    const rotation = rotateKeys(workspace, passphrase, { role: 'timestamp', revoke: [] }, { onStep });
    await expect(rotation).rejects.toThrow('stopped');
    expect(isInterrupted(workspace.paths.tree)).toBe(true);
    const store = await openStore({ location: server.newLocation(), env: server.env });
    await moveTree(workspace, { location: store.location });
    await deprecate(vendor, 'old');
    expect(readKeys(workspace)).toContainEqual(expect.objectContaining({ id: 'timestamp-2', state: 'active' }));
    expect((await download(store)).has('tuf/metadata/2.root.json')).toBe(true);
    expect(await releaseIn(store, vendor)).toBe(readState(workspace.paths.tree, 'Acme').release);
  });
});
