// @module-tag slow
import { globSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { pathOf } from '../../src/commands/backups/backup.ts';
import { FolderDestination } from '../../src/commands/backups/folder.ts';
import { Remote } from '../../src/remote/remote.ts';
import { quickScrypt } from '../security/quick-scrypt.ts';
import { configureMembers, startMember, type Listed, type Member } from './member.ts';

const HOUR_MS = 3_600_000;

async function metricsOf({ folder }: Member): Promise<Readonly<Record<string, number>>> {
  const [, address] = /api_address: (.+)/.exec(readFileSync(join(folder, 'node.yaml'), 'utf8')) ?? [];
  const text = await (await fetch(`http://${address}/metrics`)).text();
  return Object.fromEntries(
    [...text.matchAll(/^hypersync_backup_(\w+) (.+)$/gm)].map(([, name, value]) => [name, Number(value)]),
  );
}

describe('the schedule', () => {
  it('replaces a recent backup that has been deleted from its folder', async () => {
    const member = await startMember();
    await member.json('backups run --if-due');
    for (const file of globSync(join(member.folder, 'backups/*/a/*.snapshot'))) rmSync(file);
    expect(await member.json('backups run --if-due')).toMatchObject({ backup: { entries: 1 } });
  });

  it('takes a private backup at once and then daily, without any setting', async () => {
    const member = await startMember();
    expect(await metricsOf(member)).toEqual({});
    expect(await member.backups()).toEqual([]);
    expect(await member.json('backups run --if-due')).toMatchObject({ backup: { number: 1, entries: 1 } });
    const [file = ''] = globSync(join(member.folder, 'backups/*/a/*.snapshot'));
    expect([file, join(file, '..')].map((path) => statSync(path).mode & 0o077)).toEqual([0, 0]);
    expect(await member.succeed(`snapshot verify ${file}`)).toContain('is intact');

    member.clockOffsetMs = 23 * HOUR_MS;
    expect(await member.succeed('backups run --if-due')).toBe('');
    expect(await member.succeed('status')).toMatch(/The last backup in \S+ is 23 hours old\.\n/);
    member.clockOffsetMs = 72 * HOUR_MS;
    expect(await member.succeed('status')).toContain('is 3 days old. One is due every day');
    expect(await member.json('backups run --if-due')).toMatchObject({ backup: { number: 2 } });
    expect(await metricsOf(member)).toEqual({
      last_success_timestamp_seconds: Date.parse((await member.backups())[1]!.at) / 1000,
      interval_seconds: 86_400,
      failing: 0,
    });
  });

  it('stops reporting a missing volume as soon as it is back', async () => {
    const member = await startMember();
    const volume = join(member.workspace.folder, 'volume');
    await member.succeed(`backups schedule --to ${volume}`);
    await member.succeed('backups run');
    renameSync(volume, `${volume}.unmounted`);
    await member.run('backups run --if-due');
    expect(await metricsOf(member)).toMatchObject({ failing: 1 });

    renameSync(`${volume}.unmounted`, volume);
    expect(await member.json('backups run --if-due')).toMatchObject({ backup: null });
    expect(await metricsOf(member)).toMatchObject({ failing: 0 });
  });

  it('reports failures for an unchecked destination, instead of using the default one', async () => {
    const member = await startMember();
    await member.succeed(`backups schedule --to ${join(member.workspace.folder, 'absent')} --unchecked`);
    await member.run('backups run');
    expect(await metricsOf(member)).toMatchObject({ failing: 1 });
  });

  it('does not wait for a backup that is dated in the future', async () => {
    const member = await startMember();
    await member.succeed('backups run');
    member.clockOffsetMs = -1000 * HOUR_MS;
    expect(await member.succeed('status')).toContain('which is in the future');
    expect(await member.json('backups run --if-due')).toMatchObject({ backup: { number: 2 } });
  });

  it('takes no further backups while its status cannot be written', async () => {
    const member = await startMember();
    await member.succeed('backups schedule --keep 1');
    await member.succeed('backups run');
    const status = join(member.folder, 'backups/status.json');
    rmSync(status);
    mkdirSync(status);
    expect((await member.run('status')).err).toContain('status.json is unreadable or damaged');
    expect(await member.run('backups run --if-due')).toMatchObject({ err: expect.stringContaining('Cannot write') });
    rmSync(status, { recursive: true });
    await member.succeed('backups run --if-due');
    expect(await member.numbers()).toEqual([1]);
    expect(await member.json('status')).toMatchObject({ backups: { lastAt: expect.any(String), failure: null } });
  });

  it('can be turned off, which ends the interval metric and leaves the command', async () => {
    const member = await startMember();
    expect(await member.json('backups schedule --every off')).toMatchObject({ intervalSeconds: null, keep: 7 });
    expect(await member.json('backups run --if-due')).toMatchObject({ backup: null });
    expect(await metricsOf(member)).not.toHaveProperty('interval_seconds');
    expect(await member.json('backups run')).toMatchObject({ backup: { number: 1 } });
  });

  it("refuses bad settings without a change, and never touches the node's file", async () => {
    const [member] = (await configureMembers(['a'])) as [Member];
    const nodeFile = readFileSync(join(member.folder, 'node.yaml'));
    const before = await member.json('backups schedule --to kept --every 6h --at 02:30 --keep 3');
    const bad = [
      '--every 1m',
      '--every 6M',
      '--every 400d',
      '--at 24:00',
      '--every 7h',
      '--keep 0',
      '--keep 1e3',
      '--to ftp://host/x',
      '--to a\nb',
    ];
    for (const flags of [...bad, '--endpoint https://s3.example', '--keep 9 --to cluster/a/node.yaml/x'])
      expect(await member.json(`backups schedule ${flags}`), flags).toMatchObject({ kind: 'error' });
    expect(await member.json('backups schedule')).toEqual({ ...before, changed: false });
    expect(await member.json('backups schedule --keep 4 --dry-run')).toMatchObject({ changed: true, keep: 4 });
    expect(await member.json('backups schedule --keep 3')).toMatchObject({ changed: false, keep: 3 });
    expect(readFileSync(join(member.folder, 'node.yaml'))).toEqual(nodeFile);

    writeFileSync(join(member.folder, 'backups.json'), '{"secret": hunter2');
    const { err } = await member.run('backups run --verbose');
    expect(err).toContain('HS-2940');
    expect(err).not.toContain('hunter2');
  });
});

describe('retention', () => {
  it('deletes nothing after a backup that was cut off, and reports the failure until one succeeds', async () => {
    const member = await startMember();
    await member.succeed('backups schedule --keep 1');
    await member.succeed('backups run');
    const { lines } = Remote.prototype;
    const cut = vi.spyOn(Remote.prototype, 'lines').mockImplementationOnce(async function* (this: Remote) {
      for await (const line of lines.call(this, 'getSnapshot')) if (!line.includes('"sha256"')) yield line;
    });
    onTestFinished(() => cut.mockRestore());

    expect(await member.json('backups run')).toMatchObject({ error: { code: 'HS-2029' } });
    expect(globSync(join(member.folder, 'backups/*/a/*'))).toEqual([expect.stringContaining('/000001-')]);
    expect(await member.succeed('status')).toContain('The last attempt at a backup failed. HS-2029');
    expect(await metricsOf(member)).toMatchObject({ failing: 1 });
    expect(await member.json('backups run')).toMatchObject({ deleted: [expect.stringMatching(/\/a\/1$/)] });
    expect(await metricsOf(member)).toMatchObject({ failing: 0 });
  });

  it("leaves an earlier cluster's backups to a rebuilt one, which restores them by name unless they are outdated", async () => {
    const member = await startMember();
    await member.succeed('backups schedule --keep 1');
    await member.succeed('backups run');
    const [old] = await member.backups();
    await member.rebuild();

    expect(await member.json('backups run --if-due')).toMatchObject({ backup: { number: 1, entries: 0 } });
    expect(await member.run('backups restore latest --exact')).toMatchObject({
      code: 65,
      err: expect.stringContaining(old!.name),
    });
    await member.succeed('propose color red');
    await member.succeed('backups run');
    expect(await member.succeed(`backups restore ${old!.cluster.slice(0, 8)} --exact`)).toContain(
      `Backup ${old!.name} was restored`,
    );
    expect(await member.succeed('read color')).toMatch(/^blue/);

    const second = (await member.backups()).find(({ cluster, entries }) => cluster !== old!.cluster && entries > 0)!;
    const later = { ...second, at: '2100-01-01T00:00:00Z' };
    renameSync(join(member.folder, 'backups', pathOf(second)), join(member.folder, 'backups', pathOf(later)));
    await member.succeed(`backups restore ${old!.name} --exact`);
    await member.rebuild();
    expect(await member.run(`backups restore ${old!.name} --exact`)).toMatchObject({
      code: 78,
      err: expect.stringContaining(`newer backup ${second.name}`),
    });
    await member.succeed(`backups restore ${old!.name} --exact --force`);
  });
});

describe('no backup is taken', () => {
  it('before the cluster is founded, or without a quorum', async () => {
    const [a, b] = (await configureMembers(['a', 'b'])) as [Member, Member];
    expect(await a.json('backups run --if-due --wait 0')).toMatchObject({ error: { code: 'HS-2945' } });
    const starting = a.start();
    expect(await a.json('backups run --if-due --wait 2')).toMatchObject({ error: { code: 'HS-2945' } });
    await Promise.all([starting, b.start()]);
    await a.succeed('backups run --if-due --wait 60');

    await b.stop();
    await expect.poll(async () => (await a.run('status')).code).not.toBe(0);
    expect(await a.json('backups run --if-due')).toMatchObject({ backup: null });
    expect(await a.json('backups run --wait 0')).toMatchObject({ error: { code: 'HS-2945' } });
    expect(await a.numbers()).toEqual([1]);
  });

  it('into the mount point of a missing volume, which is not reported as empty either', async () => {
    const member = await startMember();
    const volume = join(member.workspace.folder, 'volume');
    await member.succeed(`backups schedule --to ${volume}`);
    expect(await member.backups()).toEqual([]);
    renameSync(volume, `${volume}.unmounted`);
    mkdirSync(volume);
    const error = { code: 'HS-2941', message: expect.stringContaining('not mounted') };
    const reading = ['list', `list --from ${volume}`, 'verify latest', 'restore latest'];
    for (const command of [...reading, `schedule --to ${volume}`, 'run --if-due'])
      expect(await member.json(`backups ${command}`), command).toMatchObject({ error });
    expect(readdirSync(volume)).toEqual([]);
    expect(await metricsOf(member)).toMatchObject({ last_success_timestamp_seconds: 0, failing: 1 });

    writeFileSync(join(volume, '.hypersync-backups'), '');
    expect(await member.json('backups run --if-due')).toMatchObject({ backup: { number: 1 } });
  });
});

describe('a restore', () => {
  it('refuses a backup that was damaged in its folder, and changes nothing', async () => {
    const member = await startMember();
    await member.succeed('backups run');
    expect(await member.json('backups verify latest')).toMatchObject({ action: 'verify', entries: 1 });
    const file = join(member.folder, 'backups', pathOf((await member.backups())[0]!));
    writeFileSync(file, readFileSync(file, 'utf8').replace('color', 'colon'));
    await member.succeed('propose color red');
    expect(await member.json('backups restore latest --exact')).toMatchObject({ error: { code: 'HS-2029' } });
    expect(await member.succeed('read color')).toMatch(/^red/);
  });
});

it('a backup of personal data fails without a passphrase, and with one brings back what is not erased', async () => {
  onTestFinished(quickScrypt());
  const member = await startMember();
  await member.succeed('access set --personal-data on --yes');
  for (const subject of ['alice', 'bob']) await member.succeed(`personal-data put ${subject} billing city Trieste`);
  for (const line of ['backups run', 'backups run --if-due'])
    expect(await member.json(line)).toMatchObject({ error: { code: 'HS-2948' } });
  expect(await member.json('status')).toMatchObject({ backups: { lacksDataKeys: true } });

  const passphrase = join(member.workspace.folder, 'passphrase');
  writeFileSync(passphrase, 'a long enough passphrase');
  await member.succeed(`backups schedule --passphrase-file ${passphrase}`);
  await member.succeed('backups run --if-due');
  expect(await member.json('status')).toMatchObject({ backups: { lacksDataKeys: false, failure: null } });
  expect((await member.run('personal-data erase bob --yes')).code).toBe(75);
  expect(await member.json('backups run --if-due')).toMatchObject({ backup: null });
  expect((await member.run('personal-data erase bob --yes')).code).toBe(66);

  const [{ name }] = (await member.backups()) as [Listed];
  await member.rebuild();
  expect((await member.run(`backups restore ${name} --exact --keys-from elsewhere`)).code).toBe(65);
  await member.succeed(`backups restore ${name} --exact`);
  expect(await member.succeed('personal-data get alice billing city')).toContain('Trieste');
  expect((await member.run('personal-data get bob billing city')).code).toBe(66);
});

describe('the last good backup', () => {
  /** Returns a member with four backups, of which the newest is damaged. */
  async function withDamagedBackup(): Promise<Member> {
    const member = await startMember();
    for (let i = 0; i < 4; i++) await member.succeed('backups run');
    const file = join(member.folder, 'backups', pathOf((await member.backups())[3]!));
    writeFileSync(file, readFileSync(file).subarray(0, -20));
    return member;
  }

  it('stays on a full volume, where the others are deleted only if that makes enough room', async () => {
    const member = await withDamagedBackup();
    const { bytes } = (await member.backups())[0]!;
    onTestFinished(() => void vi.restoreAllMocks());
    const runWithRoom = (room: number) => {
      vi.spyOn(FolderDestination.prototype, 'store').mockRejectedValueOnce(new HyperSyncError(codes.noSpace, 'Full.'));
      vi.spyOn(FolderDestination.prototype, 'room').mockResolvedValue(room);
      return member.run('backups run');
    };

    expect((await runWithRoom(-2.5 * bytes)).err).toMatch(/HS-2942[^]*a\/3, which must stay[^]*backups delete/);
    expect(await member.numbers()).toEqual([1, 2, 3, 4]);
    expect((await runWithRoom(-1.5 * bytes)).code).toBe(0);
    expect(await member.numbers()).toEqual([3, 5]);
  });

  it('is named when a newer one turns out to be damaged', async () => {
    const member = await withDamagedBackup();
    expect((await member.run('backups verify latest')).err).toMatch(/HS-2029[^]*newest intact one .* \w+\/a\/3,/);
  });

  it('outlasts a delete that a lock stops halfway, which exits with the code of the refusal', async () => {
    const member = await withDamagedBackup();
    const [first, second] = (await member.backups()).map(({ name }) => name);
    const locked = new HyperSyncError(codes.clientForbidden, 'It is locked.', { details: { isLocked: true } });
    using _ = vi.spyOn(FolderDestination.prototype, 'remove').mockRejectedValueOnce(locked);
    expect(await member.run(`backups delete ${first} ${second}`)).toMatchObject({
      code: 77,
      err: expect.stringContaining(`${second} was deleted`),
    });
    expect(await member.numbers()).toEqual([1, 3, 4]);
  });

  it('is deleted only with --force', async () => {
    const member = await withDamagedBackup();
    const [first, second, third] = (await member.backups()).map(({ name }) => name);
    expect(await member.json(`backups delete ${first} ${second}`)).toMatchObject({ deleted: [first, second] });
    expect((await member.run(`backups delete ${first}`)).err).toContain('HS-2943');
    expect((await member.run(`backups delete ${third}`)).err).toContain('is the last good one');
    await member.succeed(`backups delete ${third!.slice(0, 12)} --force`);
    expect(await member.numbers()).toEqual([]);
    expect((await member.run('status')).out).toContain('This member has no backup');
  });
});
