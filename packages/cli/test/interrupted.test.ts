// @module-tag slow
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { snapshotLines } from '@hypersync/host';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fixtureHost } from '../../runtime/host/test/fixture-host.ts';
import { programWith } from './program.ts';
import { installedProgram } from './shared-installation.ts';

const MAIN = await installedProgram();

describe('a command that is interrupted', () => {
  let stop: AbortController;
  let server: Server;
  let address = '';
  const folder = mkdtempSync(join(tmpdir(), 'hypersync interrupted '));
  const file = join(folder, 'cluster.snapshot');
  beforeAll(async () => {
    // Acts like a frozen process: it accepts connections and never responds.
    server = createServer((socket) => socket.on('error', () => {}).once('data', () => stop.abort()));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const position = { class: 'total-order', epoch: 1, index: 1 } as const;
    const entries = [{ key: 'color', values: [Buffer.from('blue')] }];
    const lines = snapshotLines({ mechanism: 'raft', position, entries }, '2030-01-01T00:00:00Z');
    writeFileSync(file, [...lines].join(''));
  });
  afterAll(() => {
    server.close();
    rmSync(folder, { recursive: true });
  });

  it.each([
    ['status', '--api'],
    ['status', '--wait', '5', '--api'],
    ['migrate', 'start', '--to', 'raft', '--api'],
    ['read', 'color', '--timeout', '5', '--clients'],
    ['propose', 'color', 'blue', '--timeout', '5', '--clients'],
    ['snapshot', 'restore', file, '--clients'],
  ])('%s %s exits with 130', async (...argv) => {
    stop = new AbortController();
    const { code, err } = await programWith({ interrupted: stop.signal }, null, ...argv, address);
    expect([code, err]).toEqual([130, expect.stringContaining('HS-1006')]);
  });

  it.each(['SIGINT', 'SIGHUP'] as const)('%s stops while it reads its input', async (signal) => {
    const child = spawn(process.execPath, [MAIN, 'propose', 'color', '-', '--clients', address]);
    // More than the pipe buffer holds, so a completed write proves that the command is reading.
    await new Promise((resolve) => child.stdin.write(Buffer.alloc(900_000), resolve));
    child.kill(signal);
    expect(await once(child, 'exit')).toEqual([130, null]);
  });

  it('run proposes nothing after a signal that came during its start', async () => {
    const argv = ['run', '--mechanism', 'sequencer', '--propose', 'hello'];
    const finished = await programWith({ interrupted: AbortSignal.abort() }, fixtureHost(), ...argv);
    expect(finished).toMatchObject({ code: 130, out: '' });
  });

  it('watch ends after a signal that came during its start', async () => {
    stop = new AbortController();
    const finished = await programWith({ interrupted: AbortSignal.abort() }, null, 'watch', '--clients', address);
    expect(finished).toMatchObject({ code: 0, out: '' });
  });

  it('stops in the middle of a file', async () => {
    const interrupted = AbortSignal.abort();
    expect(await programWith({ interrupted }, null, 'snapshot', 'verify', file)).toMatchObject({ code: 130 });
  });
});
