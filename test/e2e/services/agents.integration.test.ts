import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NatsServer } from '../../../packages/services/agents/test/nats-server.ts';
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
    const files = ['page.mts', 'example.mts', 'misuse.mts'];
    writeFileSync(join(host.folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }));
    expect(await run(join(MODULES, '.bin/tsc'), ['-p', host.folder])).toMatchObject({ code: 0, stdout: '' });
  });
});
