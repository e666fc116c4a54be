import type { Environment } from './environment.ts';
import { plain } from './report.ts';

/** Prompts on the terminal. Only "y" or "yes", in any case, confirms. Without a terminal, the answer is no. */
export async function confirm({ stdin, stderr, isInteractive }: Environment, question: string): Promise<boolean> {
  if (isInteractive?.() !== true) return false;
  stderr.write(`${plain(question)} [y/N] `);
  // A terminal delivers one line at a time.
  for await (const line of stdin()) return /^y(es)?$/i.test(Buffer.from(line).toString().trim());
  return false;
}
