// @module-tag slow
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { runToCompletion } from '../../../test/harness/process.ts';
import { runtimeScript } from '../../delivery/store/src/launcher-script.ts';

const MAIN = fileURLToPath(new URL('../src/main.ts', import.meta.url));

it('serve survives SIGHUP from the loading of its first module until it exits', async () => {
  const hook = `import { registerHooks } from 'node:module';
    const hangUp = () => process.kill(process.pid, 'SIGHUP');
    registerHooks({ resolve: (name, context, next) => (name === './program.ts' && hangUp(), next(name, context)) });
    process.on('exit', hangUp);`;
  const preload = `--import=data:text/javascript,${encodeURIComponent(hook)}`;
  const child = spawn(process.execPath, [preload, MAIN, 'serve', '--root', '/nonexistent'], { stdio: 'ignore' });
  // Run from source, it gets as far as finding that it has no trust anchor.
  expect(await once(child, 'exit')).toEqual([80, null]);
});

it('serve exits with its status although something keeps the event loop alive', async () => {
  const leak = `--import=data:text/javascript,${encodeURIComponent('setInterval(() => {}, 1000)')}`;
  const { code, stderr } = await runToCompletion(process.execPath, [leak, MAIN, 'serve', '--root', '/nonexistent']);
  expect(code).toBe(80);
  expect(stderr).toMatch(/exits with resources still open: .*Timeout/);
});

it.each([
  ['serve', [0, null]],
  ['status', [null, 'SIGHUP']],
])('SIGHUP during the launcher of %s gives the exit status %j', async (command, ending) => {
  const root = mkdtempSync(join(tmpdir(), 'hypersync-launcher-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const folder of ['bin', 'current/runtime']) mkdirSync(join(root, folder), { recursive: true });
  writeFileSync(join(root, 'current/runtime/runtime.mjs'), '');
  const node = join(root, 'bin/hang-up');
  writeFileSync(node, '#!/bin/sh\nkill -HUP $$\n', { mode: 0o755 });
  writeFileSync(join(root, 'bin/hypersync'), runtimeScript({ node, keepNode: false }, 'runtime.mjs'));
  expect(await once(spawn('/bin/sh', [join(root, 'bin/hypersync'), command]), 'exit')).toEqual(ending);
});
