// Runs the steps of conformance.sim.ts against installed nodes.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Descriptor } from '@hypersync/interface';
import { it, onTestFinished } from 'vitest';
import { NodeHost } from '../harness/nodes.ts';
import { startProcesses } from './cluster.ts';
import { runAllSteps, sizeFor } from './steps.ts';

it('as processes, raft has the operations that it and the manual list, and a backup gives their results back', async () => {
  const host = await NodeHost.create();
  onTestFinished(() => host.remove());
  const path = join(host.folder, 'root/current/plugins/raft/descriptor.json');
  const descriptor = JSON.parse(readFileSync(path, 'utf8')) as Descriptor;
  const members = await startProcesses(host, 'raft', sizeFor(descriptor));
  await runAllSteps(descriptor, members, join(host.folder, 'raft.backup'));
});
