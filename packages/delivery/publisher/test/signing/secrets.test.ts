import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { listLicenses } from '../../src/index.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { vendorThat, type VendorBox } from '../test-vendor.ts';

let vendor: VendorBox;
beforeEach(async () => {
  vendor = await vendorThat('published');
});
afterEach(() => vendor.remove());

const ISSUE = ['license', 'issue', '--customer', 'Globex', '--tier', 'PRO'];
const inWorkspace = (name: string): string => join(vendor.workspace.directory, name);

describe('.gitignore', () => {
  it('keeps keys, licenses and a passphrase from being staged', async () => {
    await runSigning(vendor, ...ISSUE, '--out', inWorkspace('globex.jwt'));
    writeFileSync(inWorkspace('pass'), vendor.passphrase.reveal());
    const env = { PATH: process.env['PATH'] };
    const git = (...args: string[]): string => execFileSync('git', args, { cwd: vendor.box, env, encoding: 'utf8' });
    git('init', '--quiet', '--initial-branch', 'main');
    const staged = git('add', '--all', '--dry-run');
    expect(staged).toContain('vendor/vendor.json');
    expect(staged).not.toMatch(/\.pem|\.jwt|vendor\/pass/);
  });

  it.for([['publish'], ISSUE, ['keys', 'rotate', '--role', 'npm']])(
    'is added to an older workspace by %s',
    async (args) => {
      rmSync(inWorkspace('.gitignore'));
      await runCli(vendor, ['publish', '--dry-run']);
      await runCli(vendor, ['keys', 'list']);
      expect(existsSync(inWorkspace('.gitignore'))).toBe(false);
      await runSigning(vendor, ...args);
      expect(readFileSync(inWorkspace('.gitignore'), 'utf8')).toContain('\n/keys/\n');
    },
  );

  it('keeps existing lines, and is extended only once', async () => {
    writeFileSync(inWorkspace('.gitignore'), '*.jwt\r\ndist');
    await runSigning(vendor, 'publish');
    const text = readFileSync(inWorkspace('.gitignore'), 'utf8');
    expect(text).toMatch(/^\*\.jwt\r\ndist\n#.*\n\/keys\/\n/);
    await runSigning(vendor, 'publish');
    expect(readFileSync(inWorkspace('.gitignore'), 'utf8')).toBe(text);
  });

  it('does not stop a metadata renewal if it cannot be written', async () => {
    rmSync(inWorkspace('.gitignore'));
    mkdirSync(inWorkspace('.gitignore'));
    const renewal = await runSigning(vendor, 'publish', '--renew');
    expect(renewal).toMatchObject({ code: 0, stderr: expect.stringMatching(/warning: .*\.gitignore/) });
  });
});

describe('license issue --out', () => {
  it('does not overwrite another license, and then issues none', async () => {
    const out = join(vendor.box, 'globex.jwt');
    await runSigning(vendor, ...ISSUE, '--out', out);
    const first = readFileSync(out, 'utf8');
    expect(await runSigning(vendor, ...ISSUE, '--out', out)).toMatchObject({
      code: 64,
      stderr: expect.stringContaining('HS-1730'),
    });
    expect(readFileSync(out, 'utf8')).toBe(first);
    expect(listLicenses(vendor.workspace)).toHaveLength(1);
  });

  it('fills an empty file and makes it private', async () => {
    const out = join(vendor.box, 'empty');
    writeFileSync(out, '');
    expect((await runSigning(vendor, ...ISSUE, '--out', out)).code).toBe(0);
    expect(statSync(out).mode & 0o777).toBe(0o600);
  });

  it('says where the token is if the copy cannot be written', async () => {
    const { stderr } = await runSigning(vendor, ...ISSUE, '--out', inWorkspace('vendor.json/globex.jwt'));
    expect(stderr).toContain(`Copy its token from ${listLicenses(vendor.workspace)[0]?.file}`);
  });
});

describe('a secret on the command line', () => {
  const SECRET = 'hunter2hunter2';
  const TOKEN = `eyJhbGciOiJFZERTQSJ9.${SECRET}.c2lnbmF0dXJl`;

  it.for([
    ['publish', '--passphrase-file', SECRET],
    ['publish', '--passphrase-file', `a/${SECRET}`],
    ['publish', `--passphrase=${SECRET}`],
    ['status', '--passphrase-stdin', SECRET],
    ['license', 'show', TOKEN],
    ['license', TOKEN],
    ['publish', '--tier=all', '--to-npm', 'http://127.0.0.1:1', '--token-file', TOKEN],
    ['publish', '--tier=all', '--to-npm', 'http://127.0.0.1:1', '--token-file', `npm_${SECRET}`],
    ['publish', '--tier=all', '--to-npm', `http://ci:${SECRET}@127.0.0.1:1`, '--dry-run'],
    ['publish', '--tier=all', '--to-npm', `http://ci:a/b@${SECRET}@127.0.0.1:1`, '--dry-run', '--output', 'json'],
  ])('is not printed (%#)', async (args) => {
    const { stdout, stderr } = await runCli(vendor, args);
    expect(stdout + stderr).not.toBe('');
    expect(stdout + stderr).not.toContain(SECRET);
  });

  it.for([
    ['--registry', `https://ci:${SECRET}@registry.example`],
    ['--registry', `https://:${SECRET}@registry.example`],
    ['--source', `https://${SECRET}@git.example/acme.git`],
    ['--builder', `https://ci:${SECRET}@ci.example`],
  ])('is refused in the URL of init %s before any key is made', async (flag) => {
    const directory = join(vendor.box, 'other');
    const registry = flag[0] === '--registry' ? [] : ['--registry', 'https://registry.example'];
    const init = ['init', '-w', directory, '--vendor', 'Acme', ...registry, ...flag];
    const { code, stdout, stderr } = await runSigning(vendor, ...init);
    expect([code, stderr]).toEqual([78, expect.stringContaining('contains credentials')]);
    expect(stdout + stderr).not.toContain(SECRET);
    expect(existsSync(directory)).toBe(false);
  });
});
