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

it('does not take an error that Docker prints to stdout for the answer of a node', () => {
  const script = `
    docker() {
      case $* in
        ps*=n1*) echo running ;;
        exec*running*) echo true raft view ;;
        exec*) echo 'OCI runtime exec failed: cannot exec in a stopped container'; return 126 ;;
        inspect*) echo CORE ;;
      esac
    }
    engine=docker here=.
    . ./compose-nodes.sh
    views_of n1 n2
    combination_of n2`;
  const { stdout } = spawnSync('sh', ['-c', script], { cwd: PACKAGE_DIR, encoding: 'utf8' });
  expect(stdout).toBe('n1 true raft view\nCORE\n');
});
