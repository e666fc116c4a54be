// @module-tag slow
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { hostWith, startRunning } from '../../runtime/api/test/running.ts';
import { programWith } from './program.ts';
import { installedProgram, sharedInstallation } from './shared-installation.ts';

afterEach(() => void vi.unstubAllEnvs());

it('demo says why its nodes do not start, and leaves nothing behind', async () => {
  // The installation of the nodes lacks the mechanism that the command has found in its own.
  const environment = { self: [process.execPath, await installedProgram()], ownRoot: await sharedInstallation() };
  const folder = mkdtempSync(join(tmpdir(), 'hypersync demo '));
  vi.stubEnv('TMPDIR', folder);
  const { code, err } = await programWith(environment, hostWith('raft'), 'demo');
  expect([code, err]).toEqual([
    78,
    expect.stringMatching(/error HS-1007 [^]*Node "n\d": .* is "raft"\. Available: simple-bft/),
  ]);
  expect(readdirSync(folder)).toEqual([]);
  rmSync(folder, { recursive: true });
});

it.for([
  ['raft', 'hypersync put color blue'],
  ['gossip', 'hypersync operations'],
] as const)('demo of %s suggests %s', async ([mechanism, command]) => {
  await using running = await startRunning({ mechanisms: [mechanism], nodes: 1 });
  // Each process only announces the node that already runs.
  const self = ['sh', '-c', `echo '{"api":"${running.apis[0]!.address}"}'; exec sleep 60`];
  const printed = new AbortController();
  const environment = { self, interrupted: printed.signal, stdout: { write: (text: string) => printed.abort(text) } };
  const { code, err } = await programWith(environment, hostWith(mechanism), 'demo', '--mechanism', mechanism);
  expect([code, printed.signal.reason], err).toEqual([0, expect.stringContaining(command)]);
});
