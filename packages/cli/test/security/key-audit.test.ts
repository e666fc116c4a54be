// @module-tag slow
import { mkdtempDisposableSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { KeyAccessLog } from '@hypersync/compliance/audit';
import { applyRetention, nodeAuditPaths, openAuditLog, verifyAudit, type AuditEntry } from '@hypersync/host';
import { describe, expect, it } from 'vitest';
import { SecuredCluster } from './secured-cluster.ts';

const put = (key: string) => ({ type: 'put', key: toUtf8(key), value: toUtf8('the value') }) as const;

it('records reads and writes under the chosen prefixes with their client, and only the branch that ran', async () => {
  const cluster = new SecuredCluster();
  await cluster.form(['n1']);
  await cluster.succeed(cluster.on('n1'), 'access set --audit-writes pay/ --audit-reads pay/card/');
  const shop = cluster.connect('shop', 'n1');
  const compare = [{ key: toUtf8('pay/card/1'), target: 'version', operator: '>', operand: 0 }] as const;
  await shop.execute({ type: 'txn', compare, success: [put('pay/taken')], failure: [put('pay/card/1'), put('other')] });
  await shop.propose('pay/plain', 'the value');
  await shop.read('pay/plain');
  await shop.execute({ type: 'delete', key: toUtf8('a'), end: toUtf8('pay/a') });
  await cluster.connect('rival', 'n1').read('pay/card/1');
  await shop.execute({ type: 'grant', lease: 7, ttlSeconds: 60 });
  await shop.execute({ ...put('pay/leased'), lease: 7 });
  await shop.execute({ type: 'revoke', lease: 7 });
  await cluster.start('n1');

  const { entries } = await cluster.json('n1', 'audit query --event keys.*');
  const summary = entries.map(({ by, facts }: AuditEntry) =>
    [by, facts['operation'], facts['keys'] ?? facts['leases'], facts['ends'] ?? []].flat().map(String).join(' '),
  );
  expect(summary.sort()).toEqual([
    'rival read pay/card/1',
    'shop delete a pay/a',
    'shop put pay/card/1',
    'shop put pay/leased',
    'shop put pay/plain',
    'shop read pay/card/1',
    'shop revoke 7',
  ]);
  expect(JSON.stringify(entries)).not.toContain('the value');
  const selected = await cluster.json('n1', 'audit query --event keys.written --prefix pay/card/');
  expect(selected.entries).toMatchObject([{ facts: { address: '127.0.0.1', revisions: [2] } }]);
  const leased = await cluster.json('n1', 'audit query --prefix pay/leased');
  expect(leased.entries).toMatchObject([{ facts: { leases: [7] } }, { facts: { operation: 'revoke' } }]);
});

it('keeps every key of a large batch, also the longest and those that are not text', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'audit-'));
  const audit = await openAuditLog({ directory: folder.path, node: 'n1' });
  const log = new KeyAccessLog(audit, { reads: [], writes: [''] });
  const long = ['"', 'é', '\u0001'].map((letter) => Buffer.alloc(4096, letter));
  const keys = [
    ...long,
    ...long,
    ...long,
    Buffer.of(0xff),
    ...Array.from({ length: 2000 }, (_, i) => Buffer.from(`k${i}`)),
  ];
  const client = { name: 'shop', role: 'write', address: '::1' } as const;
  for (const key of keys) log.record(client, [{ operation: 'delete', keys: { key, end: key } }], { revision: 1 });
  log.close();
  await audit.close();
  const found: string[] = [];
  const collect = ({ facts }: AuditEntry) => {
    for (const key of facts['keys'] as string[])
      found.push(Buffer.from(key, facts['encoding'] as never).toString('hex'));
  };
  await verifyAudit(folder.path, { entry: collect });
  expect(found.sort()).toEqual(keys.map((key) => key.toString('hex')).sort());
});

describe('the inventory of the audit log', () => {
  const TAMPERINGS: Record<string, (files: string[]) => void> = {
    'the newest file is removed': (files) => rmSync(files[2]!),
    'an older file is removed': (files) => rmSync(files[0]!),
    'the directory is removed': (files) => rmSync(join(files[0]!, '..'), { recursive: true }),
    'the newest file loses an entry': (files) =>
      writeFileSync(files[2]!, readFileSync(files[2]!, 'utf8').replace(/[^\n]*\n$/, '')),
    'the newest file is overwritten at the same size': (files) =>
      writeFileSync(files[2]!, readFileSync(files[2]!, 'utf8').replaceAll('"n1"', '"n2"')),
  };

  async function logWithThreeFiles(dataDir: string) {
    const damaged: string[] = [];
    const paths = nodeAuditPaths(dataDir);
    const open = () => openAuditLog({ ...paths, node: 'n1', onDamage: (file) => void damaged.push(file) });
    const audit = await open();
    for (let i = 0; i < 6; i++) {
      if (i % 2 === 0) audit.rotate();
      await audit.record({ by: 'ops', event: 'earlier' });
    }
    const files = () =>
      readdirSync(paths.directory)
        .sort()
        .map((name) => join(paths.directory, name));
    return { audit, open, damaged, files, directory: paths.directory };
  }

  const cases = Object.keys(TAMPERINGS).flatMap((what) => [
    [what, 'open'],
    [what, 'closed'],
  ]);
  it.each(cases)('notices before the next action that %s while the log is %s', async (what, state) => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'audit-'));
    const { audit: first, open, damaged, files } = await logWithThreeFiles(folder.path);
    if (state === 'closed') await first.close();
    TAMPERINGS[what]!(files());
    const audit = state === 'closed' ? await open() : first;
    await audit.record({ by: 'ops', event: 'action' });
    await audit.close();
    const last = readFileSync(files().at(-1)!, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(last.slice(-2).map(({ event }) => event)).toEqual(['audit.damaged', 'action']);
    expect(last.at(-1).number).toBeGreaterThan(7);
    const reported = damaged.length;
    await (await open()).close();
    expect(damaged).toHaveLength(reported);
  });

  it('reports neither retention nor entries that were appended without it', async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'audit-'));
    const { audit, open, damaged, directory } = await logWithThreeFiles(folder.path);
    const now = Date.now() + 3 * 86_400_000;
    expect(await applyRetention(audit, { directory, retentionDays: 1, now, isHeld: () => false })).toBe(2);
    await audit.close();
    const older = await openAuditLog({ directory, node: 'n1' });
    await older.record({ by: 'ops', event: 'by an earlier release' });
    await older.close();
    await (await open()).close();
    expect(damaged).toEqual([]);
  });

  it('makes status and verify report a log that was removed while the node was stopped', async () => {
    const cluster = new SecuredCluster();
    await cluster.form(['n1']);
    await cluster.nodes.get('n1')!.stop();
    rmSync(join(cluster.folder, 'cluster/n1/data/audit'), { recursive: true });
    await cluster.start('n1');
    expect((await cluster.succeed(cluster.on('n1'), 'status --wait 60')).out).toContain('It was removed.');
    expect((await cluster.run(cluster.on('n1'), 'audit verify')).err).toContain('HS-2081');
    await cluster.succeed(cluster.on('n1'), 'audit verify --archived');
    expect((await cluster.run(cluster.on('n1'), 'audit query')).err).toMatch(/HS-2081.*Entries 1 to \d+ are missing/s);
    await cluster.succeed(cluster.on('n1'), 'audit query --archived');
  });
});
