// These tests open no store, so they ask no metadata service.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { bucketEnvironment, readCredentials } from '../../src/commands/backups/credentials.ts';
import type { Context } from '../../src/context.ts';

const AMAZON = { service: 's3', endpoint: 'https://s3.eu-west-1.amazonaws.com' } as const;
const KEYS = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' };

function hostWith(backupEnv: string, env: Readonly<Record<string, string>> = {}): Context {
  const systemRoot = mkdtempSync(join(tmpdir(), 'hs-host-'));
  onTestFinished(() => rmSync(systemRoot, { recursive: true }));
  mkdirSync(join(systemRoot, 'etc/hypersync'), { recursive: true });
  writeFileSync(join(systemRoot, 'etc/hypersync/backup.env'), backupEnv);
  return { environment: { env, cwd: '/', systemRoot } } as Context;
}

it("opens a bucket with the timer's variables below those of the shell, and with none of the shell's keys", () => {
  const file = '; the proxy\nHTTPS_PROXY="http://user:a#b@proxy:3128"\n#AZURE_CLIENT_ID=old\nNO_PROXY=file\n';
  const context = hostWith(file, { NO_PROXY: 'shell', AWS_SESSION_TOKEN: 'for another purpose' });
  expect(bucketEnvironment(context, KEYS)).toEqual({
    ...KEYS,
    HTTPS_PROXY: 'http://user:a#b@proxy:3128',
    NO_PROXY: 'shell',
  });
});

it('gives up stored keys for an identity if the credentials file is empty', async () => {
  expect(await readCredentials(hostWith('', KEYS), '/dev/null', AMAZON, KEYS)).toEqual({});
});

it.each([
  ['half a pair of keys', AMAZON, { AWS_ACCESS_KEY_ID: 'id' }],
  ["no keys for another provider's store", { ...AMAZON, endpoint: 'https://s3.example' }, {}],
])('does not take %s for an identity', async (_, service, env) => {
  await expect(readCredentials(hostWith('', env), undefined, service, null)).rejects.toThrow('AWS_SECRET_ACCESS_KEY');
});

it("reads the timer's variables itself, because systemd would log a line that it cannot parse", () => {
  const unit = new URL('../../../../deployment/systemd/hypersync-backup@.service', import.meta.url);
  expect(readFileSync(unit, 'utf8')).not.toContain('EnvironmentFile');
  expect(bucketEnvironment(hostWith('export HTTPS_PROXY=proxy\n'), {})).toEqual({ HTTPS_PROXY: 'proxy' });
  expect(() => bucketEnvironment(hostWith('HTTPS_PROXY hunter2\n'), {})).toThrow(/^Line 1 of \S+ is not of the form/);
});
