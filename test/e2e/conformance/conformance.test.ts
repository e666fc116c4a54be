// Runs the same application steps under every mechanism. With HYPERSYNC_REWRITE=1, it rewrites the manual's tables.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { applicationOperations, type Descriptor } from '@hypersync/interface';
import { loadCatalog } from '@hypersync/manifest';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { NodeHost } from '../harness/nodes.ts';
import { saveAndRestore } from './backup.ts';
import { startCluster, type Members } from './cluster.ts';
import { KEY_STEPS, type Step } from './key-steps.ts';
import { OWN_STEPS } from './own-steps.ts';

const OPERATIONS_PAGE = new URL('../../../packages/docs/applications/operations.md', import.meta.url);
const RECOVERY_PAGE = new URL('../../../packages/docs/reference/operations/recovery.md', import.meta.url);

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host?.remove());

/** Returns the steps that work. Any failure other than the refusal of an unsupported operation fails the test. */
async function runSteps(steps: readonly Step[], members: Members): Promise<Step[]> {
  const results = await Promise.allSettled(steps.map((step) => step.run(members)));
  for (const result of results)
    if (result.status === 'rejected' && result.reason.code !== 'HS-2019') throw result.reason;
  return steps.filter((_, i) => results[i]!.status === 'fulfilled');
}

function expectRow(page: URL, mechanism: string, cells: readonly string[]): void {
  const row = `| **${mechanism}** | ${cells.join(' | ')} |`;
  const pattern = new RegExp(String.raw`^\| \*\*${mechanism}\*\* .*`, 'm');
  if (process.env['HYPERSYNC_REWRITE'] === '1') writeFileSync(page, readFileSync(page, 'utf8').replace(pattern, row));
  expect(pattern.exec(readFileSync(page, 'utf8'))?.[0]).toBe(row);
}

it.for(loadCatalog().mechanisms.map(({ id }) => id))(
  '%s has the operations that it and the manual list, and a backup gives their results back',
  { timeout: 480_000 },
  async (id) => {
    const path = join(host.folder, 'root/current/plugins', id, 'descriptor.json');
    const descriptor = JSON.parse(readFileSync(path, 'utf8')) as Descriptor;
    const start = (name: string) => startCluster(host, name, id, descriptor.faults.model === 'byzantine' ? 4 : 3);
    const members = await start(id);

    const onKeys = await runSteps(KEY_STEPS, members);
    const own = await runSteps(OWN_STEPS, members);
    const operations = [...onKeys, ...own].flatMap((step) => step.operations);
    expect(operations.toSorted()).toEqual(applicationOperations(descriptor).toSorted());
    const cells = KEY_STEPS.map((step) => (onKeys.includes(step) ? 'yes' : 'no'));
    expectRow(OPERATIONS_PAGE, id, [...cells, own.map(({ task }) => task).join('; ') || 'none']);

    const file = join(host.folder, `${id}.backup`);
    expectRow(RECOVERY_PAGE, id, await saveAndRestore(members, operations, file, () => start(`${id}-rebuilt`)));
  },
);

it('has a step for each column of the table of operations', () => {
  const header = `| Mechanism | ${KEY_STEPS.map(({ task }) => task).join(' | ')} | Own operations |`;
  expect(readFileSync(OPERATIONS_PAGE, 'utf8').split('\n')).toContain(header);
});
