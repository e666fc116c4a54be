import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { socketAddress } from '@hypersync/base/updater';
import type { Host, Log } from '@hypersync/host';
import { expect, it, onTestFinished } from 'vitest';
import { openUpdaterLink } from '../src/standalone/upgrades.ts';

it.each([
  ['starting', 'no signal', new AbortController().signal],
  ['stopping', 'a signal that came before it opened its socket', AbortSignal.abort()],
])('a node tells its updater that it is %s after %s', async (phase, _, signal) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'hypersync link '));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const deps = { host: { generation: 2 } as Host, root: null, signal };
  using _link = await openUpdaterLink(deps, dataDir, {} as Log);
  using address = socketAddress(dataDir);
  const socket = connect(address.path);
  onTestFinished(() => void socket.destroy());
  const [line] = await once(createInterface(socket), 'line');
  expect(JSON.parse(line)).toMatchObject({ generation: 2, phase });
});
