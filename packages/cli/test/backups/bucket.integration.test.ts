import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import { openStore } from '@hypersync/object-store';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { refuse, relay, startProxy } from '../../../delivery/object-store/test/proxy.ts';
import { startAzurite, startSeaweed, type StoreServer } from '../../../delivery/object-store/test/servers.ts';
import { pathOf } from '../../src/commands/backups/backup.ts';
import { BucketDestination } from '../../src/commands/backups/bucket.ts';
import { startMember } from './member.ts';

describe.each([
  ['SeaweedFS', startSeaweed],
  ['Azurite', startAzurite],
])('scheduled backups in %s', (_, start) => {
  let server: StoreServer;
  let credentials: string;
  let secret: string;
  beforeAll(async () => {
    server = await start();
    credentials = Object.entries(server.env)
      .map(([name, value]) => `export ${name}="${value}"\r\n`)
      .join('');
    secret = server.env['AWS_SECRET_ACCESS_KEY'] ?? server.env['AZURE_STORAGE_KEY']!;
  });
  afterAll(() => server[Symbol.asyncDispose]());

  const scheduleIn = (location: string): string =>
    `backups schedule --to ${location} --endpoint ${server.endpoint} --keep 1 --credentials -`;

  it('are kept apart for two clusters, and one command restores a large one into the other cluster', async () => {
    const [first, second, location] = [await startMember(), await startMember(), server.newLocation()];
    for (const member of [first, second]) await member.succeed(scheduleIn(location), credentials);
    const large = randomBytes(450_000).toString('hex');
    for (let key = 0; key < 8; key++) await first.succeed(`propose large${key} -`, large);
    for (const member of [first, first, second]) await member.succeed('backups run');

    const stored = await second.backups();
    expect(stored.map(({ number, entries }) => [number, entries]).toSorted(([a], [b]) => a! - b!)).toEqual([
      [1, 1],
      [2, 9],
    ]);
    const wanted = stored.find(({ entries }) => entries === 9)!;
    expect(wanted.bytes).toBeGreaterThan(LIMITS.backupPartBytes);
    const store = await openStore({ location, env: server.env });
    expect(await store.list(wanted.cluster)).toHaveLength(3);

    await second.succeed('backups schedule --to elsewhere');
    const source = `--from ${location} --endpoint ${server.endpoint} --credentials -`;
    await second.succeed(`backups restore ${wanted.name} --exact ${source}`, credentials);
    expect((await second.succeed('read large7')).trim() === large).toBe(true);
    expect(readdirSync(join(second.folder, 'backups')).toSorted()).toEqual(['lock', 'status.json']);

    await store.delete(`${pathOf(wanted)}.part-000001`);
    expect((await first.run(`backups verify ${wanted.name}`)).err).toContain('HS-2029');
    await first.succeed(`backups delete ${wanted.name}`);
    expect(await store.list(wanted.cluster)).toEqual([]);
  });

  it('do not count an upload that was cut off, and remove what a killed upload or download has left', async () => {
    const [member, location] = [await startMember(), server.newLocation()];
    await member.succeed(scheduleIn(location), credentials);
    await member.succeed('backups run');
    const [good] = await member.backups();
    const store = await openStore({ location, env: server.env });
    const orphan = `${pathOf({ ...good!, number: 2, entries: 77 })}.part-000001`;
    const foreign = `${pathOf({ ...good!, member: 'b' })}.part-000001`;
    for (const key of [orphan, foreign]) await store.put(key, toUtf8('a part'));
    expect(await member.backups()).toEqual([good]);
    const downloads = ['abandoned', 'in-use'].map((name) => join(member.folder, 'backups', `download-${name}`));
    for (const folder of downloads) mkdirSync(folder);
    utimesSync(downloads[0]!, 0, 0);

    await member.succeed('backups run');
    const keys = (await store.list('')).map(({ key }) => key);
    expect(keys).toContain(foreign);
    expect(keys).not.toContain(orphan);
    expect(downloads.map((folder) => existsSync(folder))).toEqual([false, true]);
  });

  it('are replaced early if they were deleted, and do not fail for an outage between two of them', async () => {
    const [member, location] = [await startMember(), server.newLocation()];
    await member.succeed(scheduleIn(location), credentials);
    await member.succeed('backups run');
    expect(await member.json('backups run --if-due')).toMatchObject({ backup: null });
    const store = await openStore({ location, env: server.env });
    for (const { key } of await store.list('')) await store.delete(key);
    expect(await member.json('backups run --if-due')).toMatchObject({ backup: { entries: 1 } });

    using list = vi.spyOn(BucketDestination.prototype, 'list');
    list.mockRejectedValue(new HyperSyncError(codes.connectionLost, 'The bucket is down.'));
    expect(await member.run('backups run --if-due')).toMatchObject({
      code: 0,
      err: expect.stringContaining('is down'),
    });
    expect(await member.json('status')).toMatchObject({ backups: { failure: null } });
  });

  it('go on while a lock refuses deletions, and expire after it has ended', async () => {
    let isLocked = true;
    await using proxy = await startProxy(server.endpoint, async (exchange) => {
      if (!isLocked || exchange.request.method !== 'DELETE') return relay(exchange);
      refuse(exchange, 409, 'BlobImmutableDueToPolicy', 'It is immutable.');
    });
    const member = await startMember();
    await member.succeed(scheduleIn(server.newLocation()).replace(server.endpoint, proxy.endpoint), credentials);
    await member.succeed('backups run');
    const second = await member.run('backups run');
    expect(second).toMatchObject({ code: 0, err: expect.stringContaining('A lock still protects 1 of') });
    expect(second.out).not.toContain('deleted');
    const [oldest] = await member.backups();
    const refused = await member.run(`backups delete ${oldest!.name}`);
    expect(refused).toMatchObject({ code: 77, err: expect.stringContaining('It is immutable') });
    await member.succeed(`backups verify ${oldest!.name}`);

    isLocked = false;
    await member.succeed('backups run');
    expect(await member.numbers()).toEqual([3]);
  });

  it('go on if the identity may delete neither expired backups nor the parts of a failed one', async () => {
    let denied: RegExp | null = null;
    await using proxy = await startProxy(server.endpoint, async (exchange) => {
      const { method, url } = exchange.request;
      return denied?.test(`${method} ${url}`) ? refuse(exchange, 403, 'AccessDenied') : relay(exchange);
    });
    const member = await startMember();
    await member.succeed(scheduleIn(server.newLocation()).replace(server.endpoint, proxy.endpoint), credentials);
    denied = /^DELETE|^PUT.*complete/;
    expect(await member.run('backups run')).toMatchObject({ code: 77 });
    denied = /^DELETE/;
    // A backup that is taken in the same second would replace the parts.
    member.clockOffsetMs = 5000;
    await member.succeed('backups run');
    const second = await member.run('backups run');
    expect(second).toMatchObject({ code: 77, err: expect.stringContaining('/2 was saved and verified, but') });
    expect(await member.numbers()).toEqual([1, 2]);
  });

  it("are not downloaded beside a staged one if both exceed a pod's ephemeral storage", async () => {
    const member = await startMember();
    await member.succeed(scheduleIn(server.newLocation()), credentials);
    await member.succeed('backups run');
    const { bytes } = (await member.backups())[0]!;
    vi.stubEnv('HYPERSYNC_EPHEMERAL_STORAGE', String(2 * bytes));
    onTestFinished(() => void vi.unstubAllEnvs());
    writeFileSync(join(member.folder, 'backups', 'outgoing.partial'), Buffer.alloc(bytes));
    expect((await member.run('backups verify latest')).err).toContain("of the pod's ephemeral storage");
  });

  it('are not deleted for room in a full bucket with versioning', async () => {
    let isFull = false;
    await using proxy = await startProxy(server.endpoint, async (exchange) => {
      for (const name of ['x-amz-version-id', 'x-ms-version-id']) exchange.response.setHeader(name, '1');
      return isFull && exchange.request.method === 'PUT' ? refuse(exchange, 403, 'QuotaExceeded') : relay(exchange);
    });
    const member = await startMember();
    const schedule = scheduleIn(server.newLocation()).replace(server.endpoint, proxy.endpoint);
    await member.succeed(schedule.replace('--keep 1', '--keep 5'), credentials);
    for (const _ of [1, 2]) await member.succeed('backups run');
    isFull = true;
    expect((await member.run('backups run')).err).toContain('deleting a backup would free no space');
    expect(await member.numbers()).toEqual([1, 2]);
  });

  it('refuse wrong credentials without a change, and never print or share the right ones', async () => {
    const [member, location] = [await startMember(), server.newLocation()];
    const wrong = randomBytes(32).toString('base64');
    const refused = await member.run(`${scheduleIn(location)} --verbose`, credentials.replace(secret, wrong));
    expect(refused.err).toContain('HS-1822');
    expect(await member.json('backups schedule')).toMatchObject({ endpoint: null, keep: 7 });

    writeFileSync(join(member.workspace.folder, 'bucket.env'), credentials);
    const results = [
      refused,
      await member.run(scheduleIn(location), `${secret} is no assignment`),
      await member.run(scheduleIn(location).replace(/-$/, 'bucket.env')),
      await member.run('backups run'),
      await member.run('backups schedule --output json'),
      await member.run('status --output json'),
      // The stored credentials must not go to another service.
      await member.run('backups list --endpoint http://127.0.0.1:1'),
    ];
    expect(results.slice(1).map(({ code }) => code)).toEqual([64, 0, 0, 0, 0, 64]);
    expect([secret, wrong].filter((text) => JSON.stringify(results).includes(text))).toEqual([]);
    expect(statSync(join(member.folder, 'backups.json')).mode & 0o777).toBe(0o600);
  });
});
