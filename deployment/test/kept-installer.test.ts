// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';

const scripts = fileURLToPath(new URL('..', import.meta.url));
let box = '';
beforeEach(() => {
  box = mkdtempSync(join(tmpdir(), 'hypersync kept '));
});
afterEach(() => rmSync(box, { recursive: true }));

/** Writes an installer that prints its name. The installation's copy is not executable, as on a noexec mount. */
function installer(name: 'kept' | 'path', exitCode = 0): void {
  const path = join(box, name === 'kept' ? 'root/bin' : 'tools', 'hyper-install');
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `#!/bin/sh\necho ${name}\nexit ${exitCode}\n`, { mode: name === 'kept' ? 0o644 : 0o755 });
}

/** Runs a script without --installer, and returns the name of the installer that it used, or its exit code. */
function used(script: string, ...argv: string[]): string | number | null {
  const env = {
    PATH: `${box}/tools:/usr/bin:/bin`,
    HYPERSYNC_ROOT: `${box}/root`,
    HYPERSYNC_CONFIG_DIR: `${box}/none`,
  };
  const { status, stdout } = spawnSync('sh', [join(scripts, script), '--dry-run', ...argv], { env, encoding: 'utf8' });
  return status === 0 ? stdout.trim() : status;
}
const all = () => [used('validate.sh'), used('rollback.sh'), used('deploy.sh', '--tier', 'CORE')];

it("the scripts use the installation's own installer, except that deploy.sh prefers one on the PATH", () => {
  expect(all()).toEqual([78, 78, 78]);
  installer('kept');
  expect(all()).toEqual(['kept', 'kept', 'kept']);
  installer('path');
  expect(all()).toEqual(['kept', 'kept', 'path']);
});

it("the scripts fall back to the PATH if the installation's installer does not start", () => {
  installer('kept', 78);
  installer('path');
  expect(all()).toEqual(['path', 'path', 'path']);
});
