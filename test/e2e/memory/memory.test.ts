import { join } from 'node:path';
import { it, onTestFinished } from 'vitest';
import { NodeHost } from '../harness/nodes.ts';
import { withoutMemoryGroups } from './control-group.ts';
import { ALL_LOADS, flood } from './flood.ts';

/** Each load has its own limit of a minute, and together they exceed the suite's timeout. */
const timeout = 600_000;

it(
  'members with 256 MiB bear a flood on all listeners, and keep serving another client',
  { timeout },
  async (context) => {
    const missing = withoutMemoryGroups();
    if (missing !== null) context.skip(missing);
    const host = await NodeHost.create();
    onTestFinished(() => host.remove());
    const report: string[] = [];
    try {
      await flood(join(host.folder, 'root/bin/hypersync'), ALL_LOADS, (line) => report.push(line));
    } finally {
      await context.annotate(report.join('\n'));
    }
  },
);
