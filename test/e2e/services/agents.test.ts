import { afterAll, beforeAll, expect, it } from 'vitest';
import { createAgentsHost, PAGE } from '../harness/agents-host.ts';
import { blocksOf, runScript } from '../harness/manual.ts';
import type { NodeHost } from '../harness/nodes.ts';

let host: NodeHost;

beforeAll(async () => {
  host = await createAgentsHost();
}, 600_000);
afterAll(() => host.remove());

it("runs the manual's program and the demo from an installation", async () => {
  const stdout = blocksOf(PAGE, 'In one process', 'text')[0];
  expect(await runScript(host, 'node page.mts')).toMatchObject({ code: 0, stdout });
  const demo = await runScript(host, blocksOf(PAGE, 'In one process')[0]!);
  expect(demo).toMatchObject({ code: 0, stdout: expect.stringContaining('HELLO from agent-') });
});
