// @module-tag linux
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { CHART } from '../programs.ts';

const SCRIPT = join(CHART, 'files/copy-identity.sh');
const FILES = ['policy.yaml', 'node.crt', 'node.key', 'ca.crt', 'signing.key'];
const env = { PATH: process.env['PATH'], POD_NAME: 'hs-1' };

let box = '';
beforeEach(() => {
  box = mkdtempSync(join(tmpdir(), 'copy identity '));
  for (const name of ['identities', 'certificates', 'target']) mkdirSync(join(box, name));
});
afterEach(() => rmSync(box, { recursive: true }));

/** Updates a volume as the kubelet does. Each file contains its name and the version. */
function publish(volume: string, version: string, files: readonly string[]): void {
  const directory = mkdtempSync(join(box, volume, '..'));
  const names = ['api.tokens', ...['hs-0', 'hs-1', 'hs-10'].flatMap((pod) => files.map((file) => `${pod}.${file}`))];
  for (const name of names) writeFileSync(join(directory, name), `${name} ${version}`);
  symlinkSync(directory, join(box, volume, '..next'));
  renameSync(join(box, volume, '..next'), join(box, volume, '..data'));
}

const copied = (file: string): string => readFileSync(join(box, 'target', file), 'utf8');
const copyOnce = (certificates = '') =>
  spawnSync('sh', [SCRIPT, 'identities', certificates, 'target'], { cwd: box, env }).status;

it('copies the files of its own pod, except the configuration', () => {
  publish('identities', '1', [...FILES, 'node.yaml']);
  expect(copyOnce()).toBe(0);
  const names = readdirSync(join(box, 'target/..data'));
  expect(names.map(copied).sort()).toEqual(['api.tokens 1', ...FILES.map((file) => `hs-1.${file} 1`)].sort());
});

it('prefers what cert-manager issued, and waits for it', () => {
  publish('identities', 'own', FILES);
  expect(copyOnce('certificates')).toBe(1);
  publish('certificates', 'issued', ['node.crt', 'node.key']);
  expect(copyOnce('certificates')).toBe(0);
  expect(['node.crt', 'ca.crt'].map(copied)).toEqual(['hs-1.node.crt issued', 'hs-1.ca.crt own']);
  publish('certificates', 'issued', ['node.crt', 'node.key', 'ca.crt']);
  expect(copyOnce('certificates')).toBe(0);
  expect(copied('ca.crt')).toBe('hs-1.ca.crt issued');
});

it('follows changes, keeps the last complete set, and stops on SIGTERM', async () => {
  publish('identities', '1', FILES);
  const child = spawn('sh', [SCRIPT, 'identities', '', 'target', '0.05'], { cwd: box, env });
  const exited = once(child, 'exit');
  let errors = '';
  child.stderr.on('data', (text) => (errors += text));
  try {
    await vi.waitFor(() => expect(copied('api.tokens')).toBe('api.tokens 1'), 10_000);
    publish('identities', '2', FILES);
    await vi.waitFor(() => expect(copied('node.key')).toBe('hs-1.node.key 2'), 10_000);
    publish('identities', '3', ['node.yaml', 'signing.key', 'node.crt']);
    await vi.waitFor(() => expect(errors).toContain('incomplete'), 10_000);
    expect(['node.crt', 'node.key'].map(copied)).toEqual(['hs-1.node.crt 2', 'hs-1.node.key 2']);
  } finally {
    child.kill();
  }
  expect(await exited).toEqual([0, null]);
});

it('keeps a revocation that a restored Secret lacks', () => {
  for (const tokens of ['none revoked 1\n', 'write shop 1\n', 'write shop 1\n']) {
    publish('identities', '1', FILES);
    for (const file of ['api.tokens', 'client-keys']) writeFileSync(join(box, 'identities/..data', file), tokens);
    expect(copyOnce()).toBe(0);
  }
  expect(copied('api.tokens')).toBe('write shop 1\nnone revoked 1\n');
});
