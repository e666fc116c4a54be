import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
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

it.each([
  [2, 0],
  [69, 69],
])("the script before a node's start turns the installer's exit code %i into %i", (code, expected) => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'install-'));
  const program = join(root.path, 'installer');
  writeFileSync(program, `#!/bin/sh\n[ "$1" != --tier ] || exit ${code}\n`, { mode: 0o755 });
  const env = {
    PATH: '/usr/bin:/bin',
    HYPERSYNC_INSTALLER_PROGRAM: program,
    HYPERSYNC_ROOT: root.path,
    HYPERSYNC_TIER: 'CORE',
    HYPERSYNC_REVISION: '1',
  };
  expect(spawnSync('sh', [join(PACKAGE_DIR, 'container/install.sh')], { env }).status).toBe(expected);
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
  expect(stdout).toBe('n1 true raft view\n\n');
});
