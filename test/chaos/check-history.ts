import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock, toUtf8 } from '@hypersync/base';
import { runLincheck } from '../../packages/sdk/testkit/src/lincheck/program.ts';
import { checkStoreHistory, type StoreHistory } from '../../packages/sdk/testkit/src/lincheck/store-history.ts';
import type { Load } from './load.ts';

/** Where a history that fails the check is saved. */
export const HISTORY = join(tmpdir(), `hypersync-history-${process.pid}.jsonl`);

/** Checks that the history is linearizable. Returns the checker's output, or throws if it is not. */
export function checkHistory({ lines }: Pick<Load, 'lines'>): string {
  const history = lines.map((line) => JSON.stringify(line)).join('\n');
  let output = '';
  const out = { write: (text: string) => (output += text) };
  const code = runLincheck({ argv: ['-'], stdout: out, stderr: out, clock: systemClock, read: () => toUtf8(history) });
  if (code === 0) return output.trim();
  writeFileSync(HISTORY, history);
  throw new Error(`the history is not linearizable; it is saved in ${HISTORY}\n${output}`);
}

/** Throws unless the transactions, watches, leases and locks in a history kept their guarantees. */
export function assertStoreHistory(history: StoreHistory): void {
  const violations = checkStoreHistory(history);
  if (violations.length === 0) return;
  writeFileSync(HISTORY, `${JSON.stringify(history)}\n`);
  throw new Error(`the store broke a guarantee; the history is in ${HISTORY}\n${violations.slice(0, 9).join('\n')}`);
}
