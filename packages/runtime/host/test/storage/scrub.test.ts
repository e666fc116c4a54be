// @module-tag slow
import {
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { encodeCheckpoint, refOf, type StateMachine } from '@hypersync/state';
import { openDisk, type Disk, type Finding, type Scrub } from '@hypersync/storage';
import { openAuditLog } from '../../src/audit/open-audit-log.ts';
import { auditScrub } from '../../src/audit/scrub-audit.ts';
import { verifyAudit } from '../../src/audit/verify-audit.ts';
import { claimForMachine, durableStorage } from '../../src/datadir/durable-storage.ts';
import type { EpochEntry } from '../../src/epoch/epoch.ts';

const SEGMENT = 'epochs/1/log/0000000001.log';
const WRITES = 6;
const ROOT = encodeCheckpoint({ epoch: 1, index: 5, head: refOf(Uint8Array.of(1)) });

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync scrub '));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

function entryWith(ids: readonly string[], number = 1): EpochEntry {
  const members = ids.map((id) => ({ id, address: '', weight: 1, publicKey: '' }));
  const epoch = { number, mechanism: 'raft', config: {}, members, featureVersion: 3 };
  return { genesis: { epoch, transferred: { kind: 'nothing' } }, offer: null };
}

async function put(disk: Disk, key: string, bytes = 10): Promise<void> {
  disk.write({ token: disk.newest + 1, sync: true, writes: [{ op: 'put', key, value: Buffer.alloc(bytes, key) }] });
  await disk.flush();
}

/** Opens a data directory as a node with a custom state machine does. */
async function start(directory: string, ids = ['a']) {
  const storage = await durableStorage(directory, 'a');
  const latest = await storage.latest();
  await claimForMachine(directory, {} as StateMachine, { isNew: latest === null });
  if (latest === null) await storage.begin(entryWith(ids));
  const disk = await storage.openDisk(latest?.genesis.epoch.number ?? 1);
  onTestFinished(() => disk.close());
  return { storage, disk, scrub: () => findingsOf((onFinding) => storage.scrub(onFinding)) };
}

async function finish(pass: AsyncIterable<number>): Promise<void> {
  for await (const bytes of pass) expect(bytes).toBeLessThanOrEqual(256 * 1024);
}

async function findingsOf(scrub: Scrub): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  await finish(scrub((finding) => findings.push(finding)));
  return findings;
}

/** Starts a node and writes to it. `older` is a copy of its directory from before the last changes. */
async function running(ids = ['a']) {
  const [directory, older] = [newFolder(), newFolder()];
  const node = await start(directory, ids);
  for (let i = 1; i < WRITES; i++) await put(node.disk, `k${i}`);
  await node.storage.blobs.list();
  await node.storage.blobs.writeRoot(ROOT);
  cpSync(directory, older, { recursive: true });
  await put(node.disk, 'last');
  node.storage.storageIds.setMarks(1, { b: { run: 1, records: 9 } });
  await node.storage.storageIds.flush();
  return { ...node, directory, older };
}

function edit(path: string, change: (bytes: Buffer) => void): void {
  const bytes = readFileSync(path);
  change(bytes);
  writeFileSync(path, bytes);
}

const DAMAGES = {
  'a flipped bit': (path: string) => edit(path, (bytes) => void (bytes[bytes.length > 512 ? 1050 : 30]! ^= 4)),
  'a zeroed page': (path: string) => edit(path, (bytes) => bytes.fill(0, 0, Math.min(4096, bytes.length))),
  truncation: (path: string) => truncateSync(path, path.endsWith('.log') ? 1024 : 100),
  deletion: (path: string) => rmSync(path),
  'an older copy': (path: string, older: string) => renameSync(older, path),
};
const EXPENDABLE = [
  'node',
  'application',
  'application.copy',
  'lives',
  'lives.copy',
  'epochs/1/used',
  'epochs/1/length',
];
const CHANGING = ['lives', 'lives.copy', 'epochs/1/length', SEGMENT];

function casesFor(files: readonly string[]): (readonly [string, keyof typeof DAMAGES])[] {
  const kinds = Object.keys(DAMAGES) as (keyof typeof DAMAGES)[];
  return files.flatMap((file) =>
    kinds.filter((kind) => kind !== 'an older copy' || CHANGING.includes(file)).map((kind) => [file, kind] as const),
  );
}

describe('while the node runs', () => {
  it.for(casesFor([...EXPENDABLE, 'checkpointed', 'epochs/1/begin', SEGMENT]))(
    '%s is rewritten after %s',
    async ([file, kind]) => {
      const { directory, older, disk, storage, scrub } = await running();
      expect(await scrub()).toEqual([]);
      DAMAGES[kind](join(directory, file), join(older, file));
      await put(disk, 'after the damage');
      // The write replaces the length, unless the node has lost hold of the file.
      const isOverwritten = file.endsWith('length') && !['deletion', 'an older copy'].includes(kind);
      expect(await scrub()).toMatchObject(isOverwritten ? [] : [{ file: join(directory, file), isRepaired: true }]);
      await put(disk, 'after the repair');
      expect(await scrub()).toEqual([]);
      await disk.close();

      const again = await start(directory);
      expect([again.disk.image().size, again.disk.records]).toEqual([WRITES + 2, WRITES + 2]);
      expect(again.storage.storageIds.identity.storageId).toBe(storage.storageIds.identity.storageId);
      expect(await again.scrub()).toEqual([]);
    },
  );

  it('a scrub finds nothing in a log that grows and is compacted between its steps', async () => {
    const disk = await openDisk({ directory: newFolder(), segmentBytes: 2048 });
    onTestFinished(() => disk.close());
    const findings: Finding[] = [];
    for (let pass = 0; pass < 8; pass++) {
      let writes = 0;
      for await (const bytes of disk.scrub!((finding) => findings.push(finding))) {
        expect(bytes).toBeGreaterThan(0);
        for (let i = 0; i < pass && writes++ < 20; i++) await put(disk, `k${i}`, 300 * i);
      }
    }
    expect([findings, disk.records! > 50]).toEqual([[], true]);
  });

  it('every file of a compacted log is replaced if it is damaged', async () => {
    const directory = newFolder();
    const open = (): Promise<Disk> => openDisk({ directory, segmentBytes: 2048 });
    const filled = await open();
    for (let i = 0; i < 17; i++) await put(filled, `k${i % 3}`, 20 + i);
    await filled.close();
    const names = readdirSync(directory).filter((name) => name !== 'lock');
    expect(names.map((name) => name.split('.')[1]!).sort()).toEqual(['image', 'log', 'log']);
    const intact = newFolder();
    cpSync(directory, intact, { recursive: true });
    for (const name of names) {
      rmSync(directory, { recursive: true });
      cpSync(intact, directory, { recursive: true });
      const disk = await open();
      truncateSync(join(directory, name), 1024);
      expect(await findingsOf((onFinding) => disk.scrub!(onFinding))).toMatchObject([
        { file: join(directory, name), isRepaired: true },
      ]);
      await disk.close();
      const again = await open();
      expect(again.image()).toEqual(filled.image());
      await again.close();
    }
  });

  it('a scrub does not bring back an epoch that is retired between its steps', async () => {
    const { directory, disk, storage } = await running();
    const findings: Finding[] = [];
    const pass = storage.scrub((finding) => findings.push(finding));
    for (let step = 0; step < 5; step++) await pass.next();
    await storage.begin(entryWith(['a'], 2));
    await disk.close();
    await storage.retire(2);
    await finish(pass);
    expect([findings, readdirSync(join(directory, 'epochs'))]).toEqual([[], ['2']]);
  });
});

describe('while the node is stopped', () => {
  it.for(casesFor(EXPENDABLE))('%s is restored after %s', async ([file, kind]) => {
    const { directory, older, disk, storage } = await running();
    await disk.close();
    const intact = readFileSync(join(directory, file));
    DAMAGES[kind](join(directory, file), join(older, file));
    const again = await start(directory);
    // A crash or an upgrade leaves these states too.
    const isExpected = /copy|length/.test(file) && ['deletion', 'an older copy'].includes(kind);
    expect(await again.scrub()).toMatchObject(isExpected ? [] : [{ file: join(directory, file), isRepaired: true }]);
    expect(readFileSync(join(directory, file))).toEqual(intact);
    expect([again.disk.image().size, again.storage.storageIds.identity.storageId]).toEqual([
      WRITES,
      storage.storageIds.identity.storageId,
    ]);
  });

  it.for(casesFor(['epochs/1/begin', SEGMENT]))(
    '%s keeps a single node from starting after %s',
    async ([file, kind]) => {
      const { directory, older, disk } = await running();
      await disk.close();
      DAMAGES[kind](join(directory, file), join(older, file));
      await expect(start(directory)).rejects.toMatchObject({
        code: 'HS-2024',
        hint: expect.stringContaining('hypersync snapshot restore'),
      });
    },
  );

  it('a log that has lost its last record is left unchanged, and the steps depend on the members', async () => {
    const refusal = async (ids: string[]) => {
      const { directory, disk } = await running(ids);
      await disk.close();
      edit(join(directory, SEGMENT), (bytes) => bytes.fill(0, WRITES * 512 + 256));
      const damaged = readFileSync(join(directory, SEGMENT));
      const { message, hint } = (await start(directory).catch((error: unknown) => error)) as Error & { hint: string };
      expect(message).toContain(`ends after record ${WRITES - 1}, but ${WRITES} records were acknowledged`);
      expect(readFileSync(join(directory, SEGMENT)).equals(damaged)).toBe(true);
      return { directory, hint };
    };
    expect((await refusal(['a', 'b', 'c'])).hint).toMatch(/^Do not repair(?!.*(restore|delete)).*members remove/);
    const { directory, hint } = await refusal(['a']);
    rmSync(/delete (.*) and start the node/.exec(hint)![1]!);
    expect((await start(directory)).disk.image().size).toBe(WRITES - 1);
  });

  it('a log that is behind the checkpoint is refused, even if its length is as old', async () => {
    const { directory, older, disk, storage } = await running();
    await storage.blobs.writeRoot(ROOT);
    await disk.close();
    cpSync(join(older, 'epochs'), join(directory, 'epochs'), { recursive: true });
    await expect(start(directory)).rejects.toThrow('is behind the checkpoint');
    rmSync(join(directory, 'epochs'), { recursive: true });
    await expect(start(directory)).rejects.toThrow('is missing or incomplete');
  });

  it('a node does not return to an earlier epoch if the genesis of its own is lost or misplaced', async () => {
    const { directory, disk, storage } = await running();
    await disk.close();
    const next = await storage.openDisk(2);
    expect((await (await durableStorage(directory, 'a')).latest())?.genesis.epoch.number).toBe(1);
    await storage.begin(entryWith(['a'], 2));
    await put(next, 'vote');
    await next.close();
    rmSync(join(directory, 'epochs/2/begin'));
    await expect(start(directory)).rejects.toMatchObject({ code: 'HS-2024' });
    cpSync(join(directory, 'epochs/1/begin'), join(directory, 'epochs/2/begin'));
    await expect(start(directory)).rejects.toThrow('it belongs to epoch 1');
  });

  it('a directory that has lost both markers of its state machine can be marked as the error says', async () => {
    const { directory, disk } = await running();
    await disk.close();
    for (const name of ['application', 'application.copy']) rmSync(join(directory, name));
    await expect(start(directory)).rejects.toMatchObject({ hint: expect.stringContaining('create it empty') });
    writeFileSync(join(directory, 'application'), '');
    expect((await start(directory)).disk.image().size).toBe(WRITES);
  });
});

describe('the audit log', () => {
  async function logWithEntries() {
    const directory = newFolder();
    const open = () => openAuditLog({ directory, node: 'a' });
    const log = await open();
    for (const event of ['one', 'two', 'three']) await log.record({ by: 'ops', event });
    const scrub = async () => (await findingsOf(auditScrub(directory))).map(({ file }) => relative(directory, file));
    return { directory, open, log, scrub, first: join(directory, '000000000001.ndjson') };
  }

  it('continues in a new file after its last entry was damaged, and keeps the evidence', async () => {
    const { directory, open, log, scrub, first } = await logWithEntries();
    await log.close();
    expect(await scrub()).toEqual([]);
    edit(first, (bytes) => void (bytes[bytes.length - 20]! ^= 1));
    const again = await open();
    await again.record({ by: 'ops', event: 'four' });
    await again.close();
    expect(await scrub()).toEqual(['000000000001.ndjson']);
    await expect(verifyAudit(directory)).rejects.toMatchObject({ code: 'HS-2081' });
    rmSync(first);
    const { events, first: number } = await verifyAudit(directory);
    expect([events, number > 3]).toEqual([{ 'audit.damaged': 1, four: 1 }, true]);
  });

  it.for(['truncation', 'deletion'] as const)('loses no later entry after the %s of its open file', async (kind) => {
    const { directory, log, first } = await logWithEntries();
    DAMAGES[kind](first);
    await log.record({ by: 'ops', event: 'four' });
    await log.close();
    expect((await verifyAudit(directory)).events).toEqual({ four: 1, 'audit.damaged': 1 });
  });
});
