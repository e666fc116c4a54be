import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const PIN = 'pin-271828';

/** Creates a SoftHSM2 token in a folder. The module finds it through `env`, which the process must have. */
export function makeToken(folder: string): { uri: string; env: { SOFTHSM2_CONF: string } } {
  const env = { SOFTHSM2_CONF: join(folder, 'softhsm.conf') };
  mkdirSync(join(folder, 'tokens'));
  writeFileSync(env.SOFTHSM2_CONF, `directories.tokendir = ${join(folder, 'tokens')}\n`);
  addToken(env, 'acme');
  return { uri: 'pkcs11:token=acme?module-path=/usr/lib/softhsm/libsofthsm2.so', env };
}

/** Initializes a further token, and returns its slot ID. */
export function addToken(env: { SOFTHSM2_CONF: string }, label: string): string {
  const args = ['--init-token', '--free', '--label', label, '--pin', PIN, '--so-pin', '314159'];
  const output = execFileSync('softhsm2-util', args, { env: { ...process.env, ...env }, encoding: 'utf8' });
  return /reassigned to slot (\d+)/.exec(output)?.[1] ?? '';
}
