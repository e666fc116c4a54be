// @module-tag slow
import { execFileSync, spawnSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { systemClock } from '@hypersync/base';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { nodeFileSystem, openStore, RUNTIME_VARIABLE } from '../src/index.ts';

let box = '';
let root = '';
beforeEach(() => {
  box = mkdtempSync(join(tmpdir(), "hypersync's launcher "));
  root = join(box, 'root');
});
afterEach(() => rmSync(box, { recursive: true }));

const launcher = (): string => join(root, 'bin/hypersync');
const keep = (node: string, keepNode = false, link: string | null = null) =>
  openStore({ root, fs: nodeFileSystem, clock: systemClock }).write('install', (session) =>
    session.keepLauncher({ node, keepNode, link, entry: 'runtime.mjs' }),
  );

function install(): void {
  mkdirSync(join(root, 'current/runtime'), { recursive: true });
  writeFileSync(join(root, 'current/runtime/runtime.mjs'), 'console.log(process.argv.slice(2).join("|"));');
}

it('starts the current generation with unchanged arguments, also through a link', async () => {
  await keep(process.execPath);
  install();
  expect(execFileSync(launcher(), ['run', 'a b', '$HOME'], { encoding: 'utf8' })).toBe('run|a b|$HOME\n');
  symlinkSync(launcher(), join(box, 'hypersync'));
  expect(execFileSync(join(box, 'hypersync'), ['list'], { encoding: 'utf8' })).toBe('list\n');
});

it('falls back to the Node.js in PATH, and gives a hint if there is none', async () => {
  await keep(join(box, 'gone'));
  install();
  // A machine with the two programs that the script needs, and nothing else.
  const bin = join(box, 'bin');
  mkdirSync(bin);
  for (const name of ['dirname', 'readlink'])
    symlinkSync(execFileSync('/bin/sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim(), join(bin, name));
  const start = () => spawnSync(launcher(), ['list'], { env: { PATH: bin }, encoding: 'utf8' });
  expect(start()).toMatchObject({ status: 78, stderr: expect.stringContaining('Node.js was not found') });
  symlinkSync(process.execPath, join(bin, 'node'));
  expect(start()).toMatchObject({ status: 0, stdout: 'list\n' });
});

it('follows the link to a Node.js whose directory is gone, also after a rewrite that names no link', async () => {
  const link = join(box, 'node');
  symlinkSync(process.execPath, link);
  await keep(join(box, 'v1/node'), false, link);
  await keep(join(box, 'v2/node'));
  install();
  expect(execFileSync(launcher(), ['list'], { env: { PATH: '/nowhere' }, encoding: 'utf8' })).toBe('list\n');
});

it.each(['memory', 'balanced', 'throughput'])('starts a Node.js that has lost any one flag of %s', async (choice) => {
  const node = join(box, 'node');
  // It gives the lost flag a prefix, so that the real Node.js refuses it in its own words.
  const rename = 'for word; do shift; [ "$word" != "$LOST" ] || word=--lost$word; set -- "$@" "$word"; done';
  writeFileSync(node, `#!/bin/sh\n${rename}\nexec '${process.execPath}' "$@"\n`, { mode: 0o755 });
  await keep(node);
  install();
  writeFileSync(join(root, 'current/runtime/runtime.mjs'), 'process.stdout.write(process.execArgv.join(" "))');
  const start = (lost: string) =>
    spawnSync(launcher(), { env: { HYPERSYNC_OPTIMIZE: choice, LOST: lost }, encoding: 'utf8' });
  const flags = start('').stdout.split(' ');
  expect(flags).toContain('--no-parallel-scavenge');
  for (const lost of flags) {
    const { status, stdout, stderr } = start(lost);
    expect([status, stderr], lost).toEqual([0, '']);
    expect(stdout.split(' ')).toEqual(flags.filter((flag) => flag !== lost));
  }
});

it('starts the runtime that the installer names, and does not pass that choice on', async () => {
  await keep(process.execPath);
  const file = join(box, 'prepared.mjs');
  writeFileSync(file, `console.log('prepared', process.env.${RUNTIME_VARIABLE})`);
  const env = { [RUNTIME_VARIABLE]: file };
  expect(execFileSync(launcher(), { env, encoding: 'utf8' })).toBe('prepared undefined\n');
});

it('uses its copy of the Node.js of the installer after the original is removed', async () => {
  const brought = join(box, 'node');
  writeFileSync(brought, `#!/bin/sh\necho brought\nexec '${process.execPath}' "$@"\n`);
  await keep(brought, true);
  install();
  rmSync(brought);
  expect(execFileSync(launcher(), ['list'], { encoding: 'utf8' })).toBe('brought\nlist\n');
  await keep(process.execPath);
  expect(execFileSync(launcher(), ['list'], { encoding: 'utf8' })).toBe('list\n');
  expect(readdirSync(join(root, 'bin'))).toEqual(['hypersync']);
});

it('gives the node a larger heap if asked to, and refuses an unknown choice', async () => {
  await keep(process.execPath);
  install();
  const script = 'console.log(process.env.MALLOC_MMAP_THRESHOLD_, process.execArgv[0])';
  writeFileSync(join(root, 'current/runtime/runtime.mjs'), script);
  const start = (choice: string) => spawnSync(launcher(), { env: { HYPERSYNC_OPTIMIZE: choice }, encoding: 'utf8' });
  expect(start('').stdout).toBe('131072 --max-semi-space-size=2\n');
  expect(start('balanced').stdout).toBe('8388608 --max-semi-space-size=8\n');
  expect(start('throughput').stdout).toBe('8388608 --max-semi-space-size=8\n');
  expect(start('fast')).toMatchObject({ status: 78, stderr: expect.stringContaining('memory or throughput') });
});

const HEAP_FLAGS: Record<string, string> = {
  memory: '--max-semi-space-size=2 ',
  balanced: '--initial-old-space-size=72 ',
  throughput: '--initial-old-space-size=128 ',
};

const CGROUPS = 'sys/fs/cgroup';

it.each([
  { what: 'no limit', heap: 'balanced', files: { [`${CGROUPS}/a/b/memory.max`]: 'max' } },
  { what: 'a high limit', heap: 'balanced', files: { [`${CGROUPS}/memory.max`]: 2 ** 30 } },
  { what: "a container's low limit", heap: 'memory', files: { [`${CGROUPS}/memory.max`]: 2 ** 29 } },
  { what: "a service's low limit", heap: 'memory', files: { [`${CGROUPS}/a/b/memory.max`]: 2 ** 29 } },
  { what: "a slice's low limit", heap: 'memory', files: { [`${CGROUPS}/a/memory.high`]: 2 ** 29 } },
  {
    what: 'a low limit of cgroup v1',
    heap: 'memory',
    files: { [`${CGROUPS}/memory/c/memory.limit_in_bytes`]: 2 ** 29 },
  },
  { what: 'a small machine', heap: 'memory', files: { 'proc/meminfo': 'MemTotal:   500000 kB' } },
  { what: 'a low variable', heap: 'memory', env: { HYPERSYNC_MEMORY_LIMIT: '512 MiB' } },
  { what: 'a high variable', heap: 'balanced', env: { HYPERSYNC_MEMORY_LIMIT: '1GiB' } },
  { what: 'a choice', heap: 'throughput', env: { HYPERSYNC_MEMORY_LIMIT: '512MiB', HYPERSYNC_OPTIMIZE: 'throughput' } },
  { what: 'a choice', heap: 'memory', env: { HYPERSYNC_OPTIMIZE: 'memory' } },
  { what: 'another command than serve', heap: 'memory', command: 'status' },
])('selects the $heap heap for $what', async (row) => {
  await keep('/bin/echo');
  install();
  const files = { 'proc/self/cgroup': '4:memory:/c\n0::/a/b', 'proc/meminfo': 'MemTotal: 8000000 kB', ...row.files };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${text}\n`);
  }
  writeFileSync(launcher(), readFileSync(launcher(), 'utf8').replaceAll(/<(?=\/(proc|sys)\/)/g, '<"$root"'));
  const { stdout, stderr } = spawnSync(launcher(), [row.command ?? 'serve'], { env: row.env ?? {}, encoding: 'utf8' });
  expect(stdout).toContain(HEAP_FLAGS[row.heap]);
  expect(stderr).toBe('');
});

it('reports that no generation is installed', async () => {
  await keep(process.execPath);
  const { status, stderr } = spawnSync(launcher(), ['list'], { encoding: 'utf8' });
  expect([status, stderr]).toEqual([78, expect.stringContaining('no generation is active')]);
});

it('is rewritten only if its content changes', async () => {
  await keep('/usr/bin/node');
  const { ino, mode } = statSync(launcher());
  expect(mode & 0o777).toBe(0o755);
  await keep('/usr/bin/node');
  expect(statSync(launcher()).ino).toBe(ino);
  await keep('/opt/node');
  expect(statSync(launcher()).ino).not.toBe(ino);
  expect(readdirSync(join(root, 'bin'))).toEqual(['hypersync']);
});
