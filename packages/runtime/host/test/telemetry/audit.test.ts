// @module-tag slow
import { HyperSyncError } from '@hypersync/base';
import type { Decision } from '@hypersync/interface';
import { describe, expect, it, vi } from 'vitest';
import type { AuditLog } from '../../src/audit/audit-log.ts';
import { hashEntry, readEntry, type AuditEntry } from '../../src/audit/entry.ts';
import { openAuditLog } from '../../src/audit/open-audit-log.ts';
import { verifyAudit } from '../../src/audit/verify-audit.ts';
import { systemTime } from '../../src/primitives/time.ts';
import { FakeFiles } from '../../../storage/test/storage-fake.ts';

const directory = '/audit';
const FIRST = `${directory}/000000000001.ndjson`;

const open = (files: FakeFiles, node = 'n1'): Promise<AuditLog> => openAuditLog({ directory, node, files });
const act = (event: string) => ({ by: 'ops', event });
const decision = (index: number, value = 'v'): Decision => ({
  position: { class: 'total-order', epoch: 1, index },
  proposer: 'a',
  session: 7,
  sequence: index,
  key: '',
  value: new TextEncoder().encode(value),
  certificate: new Uint8Array(),
});

async function threeActs(): Promise<FakeFiles> {
  const files = new FakeFiles();
  const log = await open(files);
  for (const event of ['one', 'two', 'three']) await log.record(act(event));
  await log.close();
  return files;
}

describe('the audit log', () => {
  it('continues the chain after reopening', async () => {
    const files = await threeActs();
    const again = await open(files);
    await again.record(act('four'));
    await again.close();
    const summary = await verifyAudit(directory, { files, known: again.head });
    expect(summary).toMatchObject({ entries: 4, head: again.head, events: { one: 1, four: 1 }, torn: 0 });
  });

  it.each<[string, (lines: string[]) => string[]]>([
    ['changed', ([a, b, ...rest]) => [a!, b!.replace('"ops"', '"bob"'), ...rest]],
    ['removed', ([a, , ...rest]) => [a!, ...rest]],
    ['removed from the beginning', ([, ...rest]) => rest],
    ['inserted twice', ([a, b, ...rest]) => [a!, b!, b!, ...rest]],
    ['swapped', ([a, b, ...rest]) => [b!, a!, ...rest]],
  ])('detects an entry that was %s', async (_what, change) => {
    const files = await threeActs();
    files.damage(FIRST, (bytes) => Buffer.from(change(bytes.toString().split('\n')).join('\n')));
    await expect(verifyAudit(directory, { files })).rejects.toMatchObject({ code: 'HS-2081' });
  });

  it('detects truncation, given a known head', async () => {
    const files = await threeActs();
    const { head: known } = await verifyAudit(directory, { files });
    files.damage(FIRST, (bytes) => bytes.subarray(0, bytes.lastIndexOf(10, bytes.length - 2) + 1));
    expect((await verifyAudit(directory, { files })).entries).toBe(2);
    await expect(verifyAudit(directory, { files, known })).rejects.toMatchObject({ code: 'HS-2081' });
  });

  it('survives a power loss during an entry, whichever part reached the disk', async () => {
    for (const tear of [(i: number) => i < 40, (i: number) => i >= 40, (i: number) => i % 80 < 40]) {
      const files = await threeActs();
      const log = await open(files);
      void log.record(act('lost'));
      await new Promise((resolve) => setImmediate(resolve));
      const after = files.afterPowerCut(tear, true);
      const again = await open(after);
      await again.record(act('next'));
      await again.close();
      const summary = await verifyAudit(directory, { files: after });
      expect(summary).toMatchObject({ torn: 1, events: { one: 1, two: 1, three: 1, next: 1 } });
      expect(summary.entries).toBe(4);
    }
  });

  it('does not treat a hole far from the end as a torn write', async () => {
    const files = new FakeFiles();
    const log = await open(files);
    for (let i = 0; i < 1000; i++) log.note(act('noise'));
    await log.close();
    files.damage(FIRST, (bytes) => bytes.fill(0, 512, 1024));
    await expect(verifyAudit(directory, { files })).rejects.toMatchObject({ code: 'HS-2081' });
    await (await open(files)).close();
    files.damage(FIRST, () => Buffer.alloc(0));
    expect(await verifyAudit(directory, { files })).toMatchObject({ entries: 1, events: { 'audit.damaged': 1 } });
  });

  it('survives a power loss while many entries are buffered', async () => {
    const files = await threeActs();
    const log = await open(files);
    for (let i = 0; i < 1000; i++) log.note(act('lost'));
    await new Promise((resolve) => setImmediate(resolve));
    const after = files.afterPowerCut((i) => i >= 40, true);
    expect(await verifyAudit(directory, { files: after })).toMatchObject({ entries: 3, torn: 1 });
  });

  it('never overwrites a file, even one without a readable entry', async () => {
    const files = await threeActs();
    files.damage(FIRST, (bytes) => bytes.fill(0, 5, 6));
    const damaged = Buffer.from(files.content(FIRST));
    const log = await open(files);
    await log.record(act('four'));
    expect((await files.list(directory)).some((name) => damaged.equals(files.content(`${directory}/${name}`)))).toBe(
      true,
    );
  });

  it('resumes after a full disk, and logs how many entries were skipped', async () => {
    const files = new FakeFiles();
    const log = await open(files);
    const full = vi.spyOn(files, 'open').mockRejectedValue(Object.assign(new Error('full'), { code: 'ENOSPC' }));
    for (let i = 0; i < 10_004; i++) log.note(act('noise'));
    await expect(log.record(act('refused'))).rejects.toMatchObject({ code: 'HS-2027' });
    full.mockRestore();
    await log.record(act('done'));
    const told: unknown[] = [];
    await verifyAudit(directory, { files, entry: ({ event, facts }) => told.push([event, facts]) });
    expect(told.slice(10_000)).toEqual([
      ['audit.skipped', { entries: 5 }],
      ['done', {}],
    ]);
  });

  it('reports a failed write, and writes the entry once the disk recovers', async () => {
    const files = new FakeFiles();
    const log = await open(files);
    await log.record(act('one'));
    const second = await open(files.afterExit({ at: 1, kind: 'ENOSPC' }));
    await expect(second.record(act('two'))).rejects.toMatchObject({ code: 'HS-2027' });
    expect(second.problem).toBeInstanceOf(HyperSyncError);
    await second.record(act('three'));
    expect(second.problem).toBeNull();
  });

  it('writes buffered entries on close if the disk has recovered', async () => {
    const files = new FakeFiles({ at: 3, kind: 'ENOSPC' });
    const log = await open(files);
    await expect(log.record(act('one'))).rejects.toMatchObject({ code: 'HS-2027' });
    await log.close();
    expect(await verifyAudit(directory, { files })).toMatchObject({ entries: 1 });
  });

  it('rotates files at the size limit, however many entries were buffered', async () => {
    const files = new FakeFiles();
    const log = await open(files);
    const long = { ...act('long'), facts: { words: 'x'.repeat(30_000) } };
    for (let i = 0; i < 1200; i++) log.note(long);
    await log.close();
    const summary = await verifyAudit(directory, { files });
    expect([summary.entries, (await files.list(directory)).length]).toEqual([1200, 3]);
  });

  it('does not report a skipped entry as durable', async () => {
    const log = await open(new FakeFiles());
    for (let i = 0; i < 10_001; i++) log.note(act('noise'));
    await expect(log.record(act('important'))).rejects.toMatchObject({ code: 'HS-2027' });
  });

  it('digests decisions in batches that are the same on every member', async () => {
    const digests = await Promise.all(
      ['n1', 'n2', 'faulty'].map(async (node) => {
        const files = new FakeFiles();
        const log = await open(files, node);
        // A batch ends at index 65,536.
        for (let index = 60_001; index <= 70_000; index++)
          log.witness({
            type: 'decision',
            node,
            applied: true,
            decision: decision(index, node === 'faulty' && index === 60_009 ? 'x' : 'v'),
          });
        await log.close();
        const found: unknown[] = [];
        const summary = await verifyAudit(directory, { files, entry: ({ facts }) => found.push(facts['digest']) });
        expect(summary).toMatchObject({ decisions: 10_000, events: { decisions: 2 } });
        return found;
      }),
    );
    expect(digests[0]).toEqual(digests[1]);
    expect(digests[2]![0]).not.toBe(digests[0]![0]);
    expect(digests[2]![1]).toBe(digests[0]![1]);
  });

  it('writes the digest of a partial batch after a delay', async () => {
    let wake = (): void => undefined;
    const time = { ...systemTime, wake: (_at: number, callback: () => void) => ((wake = callback), () => undefined) };
    const files = new FakeFiles();
    const log = await openAuditLog({ directory, node: 'n1', files, time });
    log.witness({ type: 'decision', node: 'n1', decision: decision(1), applied: true });
    expect(log.head.number).toBe(0);
    wake();
    expect(log.head.number).toBe(1);
    await log.close();
  });
});

it('refuses an audit entry that lacks a field, even if its hash matches', () => {
  const { line } = hashEntry({ number: 1 } as AuditEntry);
  expect(() => readEntry(Buffer.from(line), 'audit:1')).toThrow('a field is missing or malformed');
});
