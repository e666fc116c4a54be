/** @file Direct messages between two gateways, beside plain publish and subscribe on the same NATS server. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fallbackIf, isMissingFile } from '@hypersync/base/system-error';
import { openGateway } from '@hypersync/agents';
import { connect } from '@nats-io/transport-node';
import { inTurn, pairedRatio } from '../paired.ts';
import { median, type BenchmarkRow } from '../result.ts';

const AGENTS = 10_000;
const MESSAGES = 60_000;
const WINDOW = 2000;
const PAYLOAD = new Uint8Array(128);
const IDS = Array.from({ length: AGENTS }, (_, i) => `agent-${i}`);

/** Measures the rate of direct messages. Returns no rows if `nats-server` is not installed. */
export async function routingRows(): Promise<readonly BenchmarkRow[]> {
  const folder = mkdtempSync(join(tmpdir(), 'bench-nats-'));
  const server = spawn('nats-server', ['-a', '127.0.0.1', '-p', '-1', '-js', '-sd', folder], {
    env: { PATH: `${process.env['PATH']}:/usr/sbin` },
  });
  const closed = once(server, 'close').catch(fallbackIf(isMissingFile, null));
  const listening = new Promise<string>((resolve) => {
    let log = '';
    server.stderr.on('data', (text: Buffer) => {
      const address = /client connections on (\S+)[^]*Server is ready/.exec((log += text.toString()))?.[1];
      if (address !== undefined) resolve(`nats://${address}`);
    });
  });
  try {
    const url = await Promise.race([listening, closed]);
    return typeof url === 'string' ? [await compare(url)] : [];
  } finally {
    server.kill();
    await closed;
    rmSync(folder, { recursive: true });
  }
}

async function compare(url: string): Promise<BenchmarkRow> {
  let missing = 0;
  let window = Promise.withResolvers<void>();
  const receive = (): void => {
    if (--missing === 0) window.resolve();
  };
  /** Sends all messages, a window at a time, and waits until each window has been received. */
  const run = (send: (id: string) => Promise<void> | void) => async (): Promise<void> => {
    for (let sent = 0; sent < MESSAGES; sent += WINDOW) {
      [missing, window] = [WINDOW, Promise.withResolvers<void>()];
      const calls = Array.from({ length: WINDOW }, (_, i) => send(IDS[(sent + i) % AGENTS]!));
      await Promise.all([window.promise, ...calls.filter((call) => call instanceof Promise)]);
    }
  };
  const options = { nats: { servers: [url] }, timeoutMs: 30_000 };
  const [sender, receiver] = [await openGateway(options), await openGateway(options)];
  for (let i = 0; i < AGENTS; i += WINDOW)
    await Promise.all(IDS.slice(i, i + WINDOW).map((id) => receiver.register({ id }, receive)));
  const [publisher, subscriber] = [await connect({ servers: url }), await connect({ servers: url })];
  subscriber.subscribe('raw', { callback: receive });
  await subscriber.flush();
  const contenders = [
    { name: 'ours', run: run((id) => sender.send(id, PAYLOAD)) },
    { name: 'raw', run: run(() => publisher.publish('raw', PAYLOAD)) },
  ];
  const timings = await inTurn(contenders, 9);
  await Promise.all([sender, receiver, publisher, subscriber].map((one) => one.close()));
  const ratesOf = (name: string): number[] => timings.get(name)!.map((ms) => (MESSAGES * 1000) / ms);
  const ratio = pairedRatio(ratesOf('ours'), ratesOf('raw'));
  return {
    group: 'agents',
    what: 'direct messages of 128 B to 10,000 agents over NATS',
    unit: 'msg/s',
    ours: median(ratesOf('ours')),
    peer: { name: 'raw NATS', value: median(ratesOf('raw')), ratio },
    budget: { words: 'at least 0.5 x raw NATS', met: ratio >= 0.5 },
  };
}
