import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock, toUtf8 } from '@hypersync/base';
import { runLincheck } from '../../packages/testkit/src/lincheck/program.ts';
import type { Load } from './load.ts';

/** Where a history stays that was refused. */
export const HISTORY = join(tmpdir(), `hypersync-history-${process.pid}.jsonl`);

/** Is there one order of all operations that explains what every client was told? Returns the verdict; throws unless it is yes. */
export function judge({ lines }: Pick<Load, 'lines'>): string {
  const history = lines.map((line) => JSON.stringify(line)).join('\n');
  let said = '';
  const out = { write: (text: string) => (said += text) };
  const code = runLincheck({ argv: ['-'], stdout: out, stderr: out, clock: systemClock, read: () => toUtf8(history) });
  if (code === 0) return said.trim();
  writeFileSync(HISTORY, history);
  throw new Error(`no order explains what clients were told; the history is in ${HISTORY}\n${said}`);
}
