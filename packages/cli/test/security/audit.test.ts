import { generateKeyPairSync } from 'node:crypto';
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { refusingWhenFull } from '@hypersync/compliance/audit';
import { openAuditLog } from '@hypersync/host';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { DEFAULT_POLICY, permissionsFor, type Action } from '@hypersync/access';
import { describe, expect, it, onTestFinished } from 'vitest';
import { nodeLogFiles } from '@hypersync/storage';
import { systemTime } from '../../../runtime/host/src/primitives/time.ts';
import { AuditKeeper } from '../../../runtime/server/src/audit/keeper.ts';
import { programWith } from '../program.ts';

const DAY_MS = 86_400_000;
const SIGNED = ['--checkpoints', 'vault/n1', '--public-key', 'audit.pub'];

function writeKeys(folder: string, name: string): void {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  writeFileSync(join(folder, `${name}.key`), privateKey.export({ type: 'pkcs8', format: 'pem' }));
  writeFileSync(join(folder, `${name}.pub`), publicKey.export({ type: 'spki', format: 'pem' }));
}

/** A maintained audit log with a retention of 30 days, on a clock and a disk that the test controls. */
async function maintained() {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync audit '));
  const [directory, disk, errors] = [join(folder, 'audit'), { isFull: false }, [] as unknown[]];
  let now = Date.parse('2030-01-01T00:00:00Z');
  const time = { ...systemTime, wall: () => ({ ...systemTime.wall(), at: now * 1000 }) };
  const open: typeof nodeLogFiles.open = async (path, which) => {
    const file = await nodeLogFiles.open(path, which);
    const full = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
    return {
      close: () => file.close(),
      write: (bytes, at) => (disk.isFull ? Promise.reject(full) : file.write(bytes, at)),
    };
  };
  const audit = await openAuditLog({ directory, node: 'n1', time, files: { ...nodeLogFiles, open } });
  onTestFinished(() => audit.close().finally(() => rmSync(folder, { recursive: true })));
  writeKeys(folder, 'audit');
  const checkpoints = { keyFile: join(folder, 'audit.key'), directory: join(folder, 'vault'), intervalMs: 600_000 };
  const log = { error: (facts: unknown) => void errors.push(facts) };
  const deps = { node: 'n1', directory, audit, log, clock: { now: () => now } };
  const keeper = new AuditKeeper({ retentionDays: 30, whenFull: 'continue', checkpoints }, deps);
  /** Lets days pass, with maintenance before and after one entry. */
  const pass = async (days: number, by = 'ops'): Promise<void> => {
    await audit.flush();
    now += days * DAY_MS;
    await keeper.maintain();
    await audit.record({ by, event: 'snapshot.taken' });
    now += 3_600_000;
    await keeper.maintain();
  };
  const run = async (action: string, ...args: string[]) => {
    const { code, out } = await programWith({ cwd: folder }, null, 'audit', action, '.', ...args, '--output', 'json');
    checkOutput(JSON.parse(out));
    return { code, ...JSON.parse(out) };
  };
  const files = () => readdirSync(directory).flatMap((name) => (name.endsWith('.ndjson') ? join(directory, name) : []));
  await pass(0);
  await pass(20, 'alice');
  return { folder, directory, audit, keeper, disk, errors, pass, run, files };
}

const failure = (code: string, text: string) => ({ error: { code, message: expect.stringContaining(text) } });

describe('signed checkpoints', () => {
  it('detect truncation at either end with only the public key', async () => {
    const { run, files, folder } = await maintained();
    rmSync(join(folder, 'audit.key'));
    expect(await run('verify', ...SIGNED)).toMatchObject({ code: 0, checkpoints: { matched: 3, through: 3 } });
    const [first, last] = files() as [string, string];
    const kept = readFileSync(last);
    rmSync(last);
    expect(await run('verify')).toMatchObject({ code: 0 });
    expect(await run('verify', ...SIGNED)).toMatchObject(failure('HS-2081', 'truncated'));
    writeFileSync(last, kept);
    rmSync(first);
    expect(await run('verify', ...SIGNED)).toMatchObject(failure('HS-2081', 'Entries 1 to 2 are missing'));
    expect(await run('verify', ...SIGNED, '--archived')).toMatchObject({ code: 0 });
    expect(await run('verify')).toMatchObject(failure('HS-2081', 'Entries 1 to 2 are missing'));
    rmSync(last);
    expect((await run('verify')).code).not.toBe(0);
  });

  it('detect a log that was rewritten with a valid chain', async () => {
    const { run, directory } = await maintained();
    rmSync(directory, { recursive: true });
    const forged = await openAuditLog({ directory, node: 'n1' });
    for (let i = 0; i < 5; i++) forged.note({ by: 'ops', event: 'snapshot.taken' });
    await forged.close();
    expect(await run('verify', ...SIGNED)).toMatchObject(failure('HS-2081', 'rewritten'));
  });

  it('accept the record of a removal only if it is signed', async () => {
    const { run, audit, files } = await maintained();
    const { number: through, hash } = (await run('query')).entries[1];
    await audit.record({ by: 'node', event: 'audit.pruned', facts: { through, hash } });
    rmSync(files()[0]!);
    expect(await run('verify', ...SIGNED)).toMatchObject(failure('HS-2081', 'no checkpoint covers'));
  });

  it('can be made with the key of an auditor, and are refused if modified or of another key', async () => {
    const { run, folder } = await maintained();
    writeKeys(folder, 'auditor');
    expect(await run('checkpoint', '--key', 'auditor.pub', '--out', 'own')).toMatchObject(
      failure('HS-2620', 'private'),
    );
    const { file } = await run('checkpoint', '--key', 'auditor.key', '--out', 'own');
    const verify = (key: string) => run('verify', '--checkpoints', file, '--public-key', key);
    expect(await verify('auditor.pub')).toMatchObject({ code: 0 });
    expect(await verify('audit.pub')).toMatchObject(failure('HS-2621', 'another key'));
    writeFileSync(file, readFileSync(file, 'utf8').replace('"number":3', '"number":2'));
    expect(await verify('auditor.pub')).toMatchObject(failure('HS-2621', 'modified'));
  });
});

describe('an export', () => {
  /** Exports a log of five entries. `read` runs a command on a file with this content, after the log is gone. */
  async function exported(...filters: string[]) {
    const { run, pass, folder, directory } = await maintained();
    for (const by of ['bob', 'alice']) await pass(1, by);
    const { head } = await run('export', '--out', 'audit.jsonl', ...filters);
    rmSync(directory, { recursive: true });
    const text = readFileSync(join(folder, 'audit.jsonl'), 'utf8');
    const command = (...args: string[]) => programWith({ cwd: folder }, null, 'audit', ...args);
    const read = async (action: string, content: string | Uint8Array, ...args: string[]) => {
      writeFileSync(join(folder, 'copy.jsonl'), content);
      const { code, out } = await command(action, 'copy.jsonl', ...args, '--output', 'json');
      checkOutput(JSON.parse(out));
      return { code, ...JSON.parse(out) };
    };
    const lines = (...numbers: number[]) => numbers.map((number) => `${text.split('\n')[number - 1]}\n`).join('');
    return { text, lines, read, command, head: ['--head', `${head.number}:${head.hash}`] };
  }

  it('is verified and queried without its node, however an editor has saved it', async () => {
    const { text, read } = await exported();
    const windows = `\uFEFF${text.replaceAll('\n', '\r\n')}\r\n`;
    for (const content of [text, text.trimEnd(), windows, Buffer.from(windows, 'utf16le')]) {
      expect(await read('verify', content)).toMatchObject({ code: 0, entries: 5, missing: 0, provenThrough: 0 });
      expect(await read('query', content, '--by', 'alice')).toMatchObject({ code: 0, matched: 2 });
    }
    expect(await read('verify', gzipSync(text))).toMatchObject(failure('HS-1004', 'not valid UTF-8'));
  });

  it('is refused if an entry was changed, removed, repeated, reordered or cut', async () => {
    const { text, lines, read, command } = await exported();
    for (const [content, cause] of [
      [text.replace('"bob"', '"eve"'), 'copy.jsonl:4 was modified'],
      [lines(1, 2, 4, 5), 'follows entry 2'],
      [lines(1, 2, 2, 3), 'follows entry 2'],
      [lines(2, 1, 3), 'follows entry 2'],
      [lines(2, 3, 4, 5), 'Entries 1 to 1 are missing'],
      [text.slice(0, -20), 'cut off'],
      ['', 'no audit entries'],
    ] as const)
      for (const action of ['verify', 'query'])
        expect(await read(action, content)).toMatchObject(failure('HS-2081', cause));
    expect((await command('query', 'misspelled.jsonl')).err).toContain('does not exist');
    expect((await command('holds', 'audit.jsonl')).err).toContain('data directory');
  });

  it('is proven complete only by a head or a checkpoint, and the result says so', async () => {
    const { text, lines, read, command, head } = await exported();
    expect((await command('verify', 'audit.jsonl')).out).toContain('Not proven: that the file was not cut off');
    for (const proof of [head, SIGNED]) {
      expect(await read('verify', text, ...proof)).toMatchObject({ code: 0, provenThrough: 5 });
      expect(await read('verify', lines(1, 2, 3, 4), ...proof)).toMatchObject(failure('HS-2081', 'truncated'));
    }
  });

  it('that was made with a filter needs --filtered, which still finds a changed or reordered entry', async () => {
    const { text, lines, read, head } = await exported('--by', 'alice');
    expect((await read('verify', text)).error.hint).toContain('--filtered');
    expect(await read('verify', text, '--filtered')).toMatchObject({ code: 0, entries: 2, missing: 1 });
    expect(await read('query', text, '--filtered')).toMatchObject({ code: 0, matched: 2 });
    for (const content of [lines(2, 1), text.replace('alice', 'eve')])
      expect(await read('verify', content, '--filtered')).toMatchObject({ error: { code: 'HS-2081' } });
    expect((await read('verify', text, '--filtered', ...head)).error.message).toContain('unbroken chain');
  });
});

describe('retention', () => {
  it('removes only expired files, records that, and leaves a verifiable chain', async () => {
    const { run, pass } = await maintained();
    expect(await run('verify')).toMatchObject({ first: 1 });
    await pass(15);
    expect(await run('verify', ...SIGNED)).toMatchObject({ code: 0, first: 3, prunedBy: 4, checkpoints: { older: 2 } });
  });

  it('removes nothing under a legal hold, and audits the hold', async () => {
    const { run, pass } = await maintained();
    const hold = ['--name', 'case-17', '--reason', 'An order'];
    expect(await run('hold', ...hold)).toMatchObject({ holds: [{ name: 'case-17' }] });
    expect(await run('hold', ...hold)).toMatchObject(failure('HS-2622', 'already'));
    await pass(15);
    expect(await run('verify')).toMatchObject({ first: 1, events: { 'audit.hold-placed': 1 } });
    expect(await run('release', ...hold)).toMatchObject({ holds: [] });
    await pass(1);
    expect(await run('verify')).toMatchObject({
      first: 3,
      events: { 'audit.hold-placed': 1, 'audit.hold-released': 1 },
    });
  });

  it('does not take a log that cannot be read for a missing one', async () => {
    const { run, directory } = await maintained();
    rmSync(directory, { recursive: true });
    symlinkSync(directory, directory);
    expect(await run('holds')).toMatchObject(failure('HS-1004', 'ELOOP'));
  });

  it.each(['damaged', 'deleted'])('removes nothing if the file of holds is %s', async (fate) => {
    const { run, pass, directory, errors } = await maintained();
    await run('hold', '--name', 'a', '--reason', 'b');
    await pass(0);
    if (fate === 'deleted') rmSync(join(directory, 'holds.jsonl'));
    else appendFileSync(join(directory, 'holds.jsonl'), '{"change"');
    await pass(15);
    expect(await run('verify')).toMatchObject({ first: 1 });
    expect(errors).toMatchObject([{ code: 'HS-2623' }, { code: 'HS-2623' }]);
  });

  it('keeps an expired file that was modified', async () => {
    const { pass, files, errors } = await maintained();
    const [first] = files() as [string];
    writeFileSync(first, readFileSync(first, 'utf8').replace('"continue"', '"modified"'));
    await pass(15);
    expect([existsSync(first), errors]).toMatchObject([true, [{ task: 'retention', code: 'HS-2081' }]]);
  });
});

describe('queries', () => {
  it('select entries by event, actor and time', async () => {
    const { run } = await maintained();
    const numbers = async (...args: string[]) =>
      (await run('query', ...args)).entries.map((e: { number: number }) => e.number);
    expect(await numbers('--event', 'snapshot.*')).toEqual([2, 3]);
    expect(await numbers('--by', 'alice')).toEqual([3]);
    expect(await numbers('--since', '2030-01-02')).toEqual([3]);
    expect(await numbers('--until', '2030-01-02T00:00:00+01:00', '--after', '1')).toEqual([2]);
    expect(await run('query', '--limit', '1')).toMatchObject({ matched: 3, entries: [{ number: 1 }] });
  });

  it('export JSON Lines that equal the log, and nothing from a modified log', async () => {
    const { run, files, folder } = await maintained();
    expect(await run('export', '--out', 'all.jsonl')).toMatchObject({ entries: 3 });
    const stored = files().map((path) => readFileSync(path, 'utf8'));
    expect(readFileSync(join(folder, 'all.jsonl'), 'utf8')).toBe(stored.join(''));
    writeFileSync(files()[1]!, stored[1]!.replace('alice', 'carol'));
    expect(await run('export', '--out', 'bad.jsonl')).toMatchObject(failure('HS-2081', 'modified'));
    expect(readdirSync(folder).filter((name) => name.startsWith('bad'))).toEqual([]);
  });

  it.each([
    'query --event acess.denied',
    'query --since 2030-02-30',
    'export',
    'export --out audit.pub',
    'verify --checkpoints vault/n1',
    'hold --name ../a --reason b',
    'release --name a --reason b',
  ])('refuse audit %s', async (line) => {
    const { run, directory } = await maintained();
    const [action, ...args] = line.split(' ');
    expect(await run(action!, ...args)).toMatchObject({ code: 64 });
    expect(existsSync(join(directory, 'holds.jsonl'))).toBe(false);
  });
});

it('refuses the actions that the full-disk policy selects until the disk recovers', async () => {
  const { audit, disk, keeper, errors } = await maintained();
  const refused = (whenFull: Parameters<typeof refusingWhenFull>[2]): Action[] =>
    (['keys:write', 'keys:read', 'metrics:read'] as const).filter((action) => {
      const policy = refusingWhenFull(DEFAULT_POLICY, audit, whenFull);
      try {
        return policy.decide({ name: 'ops', role: 'admin', address: '::1' }, permissionsFor(action)) !== null;
      } catch (error) {
        return (error as { code: string }).code === 'HS-2624';
      }
    });
  disk.isFull = true;
  await expect(audit.record({ by: 'ops', event: 'snapshot.taken' })).rejects.toMatchObject({ code: 'HS-2027' });
  await keeper.maintain();
  expect(errors).toMatchObject([{ task: 'write' }]);
  expect(refused('continue')).toEqual([]);
  expect(refused('refuse-writes')).toEqual(['keys:write']);
  expect(refused('refuse-all')).toEqual(['keys:write', 'keys:read']);
  await audit.flush().catch(() => undefined);
  disk.isFull = false;
  await keeper.maintain();
  expect(refused('refuse-all')).toEqual([]);
});
