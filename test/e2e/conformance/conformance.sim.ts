// Runs the same application steps under every mechanism. With HYPERSYNC_REWRITE=1, it rewrites the manual's tables.
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SEED } from '../../seed.ts';
import { inServedCluster } from '../../world/served-cluster.ts';
import { MECHANISMS, mechanismsAt } from '../../world/mechanisms.ts';
import { KEY_STEPS } from './key-steps.ts';
import { OPERATIONS_PAGE, runAllSteps, sizeFor } from './steps.ts';

it.for(MECHANISMS)(
  '%s has the operations that it and the manual list, and a backup gives their results back',
  async (id) => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'hypersync-backup-'));
    const file = join(folder.path, 'backup');
    const { descriptor } = (await mechanismsAt([id])).host.plugin(id);
    const options = { mechanisms: [id], nodes: Array.from({ length: sizeFor(descriptor) }, (_, i) => `n${i + 1}`) };

    const backup = await inServedCluster(options, ({ members }) => runAllSteps(descriptor, members, file));
    // With the same seed, the new cluster would draw the ID of the first.
    await inServedCluster({ ...options, seed: SEED + 1 }, ({ members }) => backup.restoreInto(members));
  },
);

it('has a step for each column of the table of operations', () => {
  const header = `| Mechanism | ${KEY_STEPS.map(({ task }) => task).join(' | ')} | Own operations |`;
  expect(readFileSync(OPERATIONS_PAGE, 'utf8').split('\n')).toContain(header);
});
