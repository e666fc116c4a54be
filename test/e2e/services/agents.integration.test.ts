import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { openGateway } from '../../../packages/services/agents/src/index.ts';
import { NatsServer } from '../../../packages/services/agents/test/nats-server.ts';
import { BackgroundProcess } from '../../harness/process.ts';
import { createAgentsHost, EXAMPLE, PAGE } from '../harness/agents-host.ts';
import { blocksOf, runScript } from '../harness/manual.ts';
import type { NodeHost } from '../harness/nodes.ts';
import { run } from '../harness/vendor.ts';

const MODULES = join(import.meta.dirname, '../../../node_modules');
let host: NodeHost;

beforeAll(async () => {
  host = await createAgentsHost();
}, 600_000);
afterAll(() => host.remove());

describe('installed agents on NATS', () => {
  let server: NatsServer;
  beforeAll(async () => void (server = await NatsServer.start()));
  afterAll(() => server.kill());

  it("run the manual's commands", async () => {
    const script = `trap 'kill $(jobs -p) 2>/dev/null || true' EXIT\n${blocksOf(PAGE, 'On NATS')[0]}`;
    // A shell function in the background would not pass the signal on to the program.
    const direct = script.replace('hypersync agents listen', 'node "$HYPERSYNC_PROGRAM" agents listen');
    const { code, stdout, stderr } = await runScript(host, direct, { NATS_URL: server.url });
    expect(code, stderr).toBe(0);
    for (const line of [/worker-2 +online +resize +workers/, /2 delivered/, /pong/, /worker-1 +offline/])
      expect(stdout).toMatch(line);
    expect(readFileSync(join(host.folder, 'received.log'), 'utf8')).toContain('worker-1: direct from ops: hello');
  });

  it("run the manual's worker, which serves metrics and drains when it is terminated", async () => {
    const port = await freePort();
    const env = { NATS_URL: server.url, METRICS_PORT: String(port) };
    await using worker = new BackgroundProcess(process.execPath, ['worker.mts'], { cwd: host.folder, env });
    await worker.until('resizer-1 online');
    expect(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()).toContain('hypersync_gateway_agents 1');
    const sender = await openGateway({ nats: { servers: [server.url] }, timeoutMs: 60_000 });
    const replies = Array.from({ length: 5 }, () => sender.request('resizer-1', 'abc').then(String));
    await sender.send('resizer-1', 'acknowledged after the requests');
    worker.child.kill('SIGTERM');
    expect(new Set(await Promise.all(replies))).toEqual(new Set(['resized 3 bytes']));
    expect(await worker.closed).toMatchObject({ code: 0 });
    await sender.close();
  });

  it('collect a multi-signature, in process and over NATS', async () => {
    const stdout = blocksOf(`${EXAMPLE}/README.md`, 'Run it', 'text')[0];
    const runs = await Promise.all(['', server.url].map((url) => runScript(host, `node example.mts ${url}`)));
    expect(runs).toMatchObject([0, 0].map((code) => ({ code, stdout })));
  });

  it('have type declarations', async () => {
    const misuse = "import { openGateway } from '@hypersync/runtime/agents';\n// @ts-expect-error\nopenGateway(1);\n";
    writeFileSync(join(host.folder, 'misuse.mts'), misuse);
    const compilerOptions = {
      strict: true,
      noEmit: true,
      module: 'nodenext',
      target: 'esnext',
      types: ['node'],
      typeRoots: [join(MODULES, '@types')],
    };
    const files = ['page.mts', 'worker.mts', 'example.mts', 'misuse.mts'];
    writeFileSync(join(host.folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }));
    expect(await run(join(MODULES, '.bin/tsc'), ['-p', host.folder])).toMatchObject({ code: 0, stdout: '' });
  });
});
