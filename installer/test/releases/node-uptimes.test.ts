import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { nodeUptimes } from '../../src/nodes/processes.ts';

test.runIf(process.platform === 'linux')('measures the uptime of this installation’s nodes only', async () => {
  const root = `/installation-${process.pid}`;
  const start = performance.now();
  const node = spawn('sh', ['-c', 'echo; read line', `${root}/current/runtime/runtime.mjs`, 'serve']);
  onTestFinished(() => void node.kill());
  // The event `spawn` can come before the kernel shows the new command line.
  await once(node.stdout, 'data');
  await setTimeout(200);
  const [uptime] = nodeUptimes(root);
  expect(uptime).toBeGreaterThan(150);
  expect(uptime).toBeLessThan(performance.now() - start + 50);
  expect(nodeUptimes(`${root}-other`)).toEqual([]);
});
