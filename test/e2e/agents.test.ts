import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NatsServer } from '../../packages/services/agents/test/nats-server.ts';
import { IS_STRICT } from '../strict.ts';
import { blocksOf, runScript } from './harness/manual.ts';
import { NodeHost } from './harness/nodes.ts';
import { run } from './harness/vendor.ts';

const PAGE = 'packages/docs/applications/agents.md';
const EXAMPLE = 'packages/examples/src/agent-signatures';
const MODULES = join(import.meta.dirname, '../../node_modules');
let host: NodeHost;

beforeAll(async () => {
  host = await NodeHost.create();
  mkdirSync(join(host.folder, 'node_modules/@hypersync'), { recursive: true });
  symlinkSync(join(host.folder, 'root/current/runtime'), join(host.folder, 'node_modules/@hypersync/runtime'));
  const example = readFileSync(new URL(`../../${EXAMPLE}/main.ts`, import.meta.url), 'utf8')
    .replace('@hypersync/consensus-kit', '@hypersync/governance')
    .replaceAll('@hypersync/', '@hypersync/runtime/');
  writeFileSync(join(host.folder, 'example.mts'), example);
  writeFileSync(join(host.folder, 'page.mts'), blocksOf(PAGE, 'In one process', 'ts')[0]!);
}, 600_000);
afterAll(() => host.remove());

it("runs the manual's program and the demo from an installation", async () => {
  const stdout = blocksOf(PAGE, 'In one process', 'text')[0];
  expect(await runScript(host, 'node page.mts')).toMatchObject({ code: 0, stdout });
  const demo = await runScript(host, blocksOf(PAGE, 'In one process')[0]!);
  expect(demo).toMatchObject({ code: 0, stdout: expect.stringContaining('HELLO from agent-') });
}, 60_000);

describe.runIf(IS_STRICT)('installed agents on NATS (needs HYPERSYNC_STRICT=1)', { timeout: 120_000 }, () => {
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
