// Runs the steps of conformance.sim.ts against installed nodes, under one mechanism of each family.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Descriptor } from '@hypersync/interface';
import { afterAll, beforeAll, it } from 'vitest';
import { NodeHost } from '../harness/nodes.ts';
import { startProcesses } from './cluster.ts';
import { runAllSteps, sizeFor } from './steps.ts';

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host?.remove());

it.for(['raft', 'crdt', 'geometric-consensus'])(
  'as processes, %s has the operations that it and the manual list, and a backup gives their results back',
  async (id) => {
    const path = join(host.folder, 'root/current/plugins', id, 'descriptor.json');
    const descriptor = JSON.parse(readFileSync(path, 'utf8')) as Descriptor;
    const members = await startProcesses(host, id, sizeFor(descriptor));
    await runAllSteps(descriptor, members, join(host.folder, `${id}.backup`));
  },
);
