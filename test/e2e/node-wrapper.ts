import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Installs a Node.js package under `root` whose binary is a script that runs `node`. A single-file installer that is
 * made from it has no 120 MB to compress and unpack. chain.test.ts checks one with the real binary.
 */
export function installNodeWrapper(root: string, platform: string, node: string): void {
  const folder = join(root, 'node_modules', `node-${platform}`, 'bin');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'node'), `#!/bin/sh\nexec '${node}' "$@"\n`, { mode: 0o755 });
  writeFileSync(join(folder, '../LICENSE'), 'The license of Node.js.\n');
  writeFileSync(join(folder, '../package.json'), JSON.stringify({ name: `node-${platform}`, version: '26.0.0' }));
}
