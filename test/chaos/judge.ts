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
export function judge({ lines }: Pick<Load, 'lines'>): string {
  const history = lines.map((line) => JSON.stringify(line)).join('\n');
  let said = '';
  const out = { write: (text: string) => (said += text) };
  const code = runLincheck({ argv: ['-'], stdout: out, stderr: out, clock: systemClock, read: () => toUtf8(history) });
  if (code === 0) return said.trim();
  writeFileSync(HISTORY, history);
  throw new Error(`no order explains what clients were told; the history is in ${HISTORY}\n${said}`);
}

/** Throws unless the transactions, watches, leases and locks in a history kept their guarantees. */
export function judgeStore(history: StoreHistory): void {
  const violations = checkStoreHistory(history);
  if (violations.length === 0) return;
  writeFileSync(HISTORY, `${JSON.stringify(history)}\n`);
  throw new Error(`the store broke a guarantee; the history is in ${HISTORY}\n${violations.slice(0, 9).join('\n')}`);
}
