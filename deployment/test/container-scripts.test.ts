import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { PACKAGE_DIR } from './programs.ts';

it.each([
  '--helm hs --compose .',
  '--helm hs --license x',
  '--compose . --values x',
  '--revision 2',
  '--helm hs --revision 1,a=b',
  '--helm hs --release 1,a=b',
  '--compose . --channel $HOME',
])('deploy.sh refuses %s', (words) => {
  const args = [join(PACKAGE_DIR, 'deploy.sh'), '--tier', 'CORE', ...words.split(' ')];
  expect(spawnSync('sh', args, { env: { PATH: '/usr/bin:/bin' } }).status).toBe(64);
});
