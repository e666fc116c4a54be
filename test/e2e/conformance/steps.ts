/** @file Takes a cluster through all steps, and compares what works with the descriptor and the manual. */
import { readFileSync, writeFileSync } from 'node:fs';
import { applicationOperations, type Descriptor } from '@hypersync/interface';
import { expect } from 'vitest';
import type { Members } from '../../world/member.ts';
import { saveAndRestore, type Backup } from './backup.ts';
import { KEY_STEPS, type Step } from './key-steps.ts';
import { OWN_STEPS } from './own-steps.ts';

export const OPERATIONS_PAGE = new URL('../../../packages/docs/applications/operations.md', import.meta.url);
const RECOVERY_PAGE = new URL('../../../packages/docs/reference/operations/recovery.md', import.meta.url);

export const sizeFor = ({ faults }: Descriptor): number => (faults.model === 'byzantine' ? 4 : 3);

/** Returns a backup of the results, which is stored in `file`. */
export async function runAllSteps(descriptor: Descriptor, members: Members, file: string): Promise<Backup> {
  const onKeys = await runSteps(KEY_STEPS, members);
  const own = await runSteps(OWN_STEPS, members);
  const operations = [...onKeys, ...own].flatMap((step) => step.operations);
  expect(operations.toSorted()).toEqual(applicationOperations(descriptor).toSorted());
  const cells = KEY_STEPS.map((step) => (onKeys.includes(step) ? 'yes' : 'no'));
  expectRow(OPERATIONS_PAGE, descriptor.id, [...cells, own.map(({ task }) => task).join('; ') || 'none']);

  const backup = await saveAndRestore(members, operations, file);
  expectRow(RECOVERY_PAGE, descriptor.id, backup.cells);
  return backup;
}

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
