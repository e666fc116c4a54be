import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { ANY_PORT, NodeHost } from '../harness/nodes.ts';
import { run } from '../harness/vendor.ts';

const EMBEDDING = fileURLToPath(new URL('../../../packages/runtime/sandbox/test/open-plugin.ts', import.meta.url));
const WARNING = /A plugin has a heap of \d+ MiB instead of 256 MiB/;

it.each([160, 4096])("an application is warned if a heap of %i MiB replaces a plugin's limit", async (size) => {
  const { code, stderr } = await run(process.execPath, [EMBEDDING], { NODE_OPTIONS: `--max-old-space-size=${size}` });
  expect([code, stderr]).toEqual([0, expect.stringMatching(WARNING)]);
});

it("hypersync keeps a plugin's own heap limit under --max-old-space-size", async () => {
  const host = await NodeHost.create();
  onTestFinished(() => host.remove());
  const [configuration] = await host.configure('cluster', { ids: ['a'] });
  const node = host.start(['serve', '--config', configuration!, ...ANY_PORT], {
    NODE_OPTIONS: '--max-old-space-size=4096',
  });
  onTestFinished(() => node.stop('SIGKILL'));
  await node.firstLine();
  await node.stop();
  expect(node.output()).toContain('"node.stopping"');
  expect(node.output()).not.toMatch(WARNING);
});
