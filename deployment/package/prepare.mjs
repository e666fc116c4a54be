// The "prepare" script, which npm runs before it packs this repository or installs it from a git URL. This is plain
// JavaScript because it runs on the system's Node.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { pinnedNode } from './pinned-node.mjs';

const pathOf = (relative) => fileURLToPath(new URL(relative, import.meta.url));

/** npm passes its flags to scripts. These describe the outer command, and would break a nested `npm ci`. */
const OUTER_FLAGS = /^npm_config_(global|location|prefix|dry_run|omit|include|production|json|os|cpu|libc)$/i;

function run(node, script) {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !OUTER_FLAGS.test(name)));
  // Standard output belongs to npm, which prints the name of the tarball there.
  const { status } = spawnSync(node, [pathOf(script)], { env, stdio: ['ignore', process.stderr, 'inherit'] });
  if (status !== 0) process.exit(status ?? 1);
}

// npm prepares a git dependency with a nested `npm install`, which sets this variable. That command inherits --global,
// and then replaces the directory that the outer one is filling with a link to a temporary clone.
if (process.env._PACOTE_NO_PREPARE_ !== undefined && process.env.npm_config_global === 'true') {
  process.stderr.write(
    'npm cannot install this repository globally from a git URL. Run "npm pack" with the same URL, and then ' +
      '"npm install --global" with the tarball that it writes.\n',
  );
  process.exit(78);
}

// A tarball must contain the locked dependencies. An installation has usually just put them in place.
const isPacking = ['pack', 'publish'].includes(process.env.npm_command);
if (isPacking || !existsSync(pathOf('../../node_modules/rolldown'))) run(process.execPath, '../setup.mjs');
else run(pinnedNode(), '../generate.ts');
run(pinnedNode(), 'pack.ts');
