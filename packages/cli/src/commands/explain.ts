import { codes, describeError, HyperSyncError, type ErrorCode } from '@hypersync/base';
import { explainError } from '@hypersync/docs';
import type { Context } from '../context.ts';
import type { Style } from '../report.ts';

/** What a code means; needs no network and no installation. */
export async function explain({ report }: Context, text: string): Promise<number> {
  const code = `HS-${/^(?:HS-?)?(\d{4})$/i.exec(text.trim())?.[1]}`;
  const entry = describeError(code);
  if (entry === null) {
    throw new HyperSyncError(codes.invalidUsage, `There is no error code ${JSON.stringify(text.slice(0, 40))}.`, {
      hint: 'Codes look like HS-1301 and stand at the beginning of every error.',
    });
  }
  const { title, cause, hint, exit } = entry;
  const body = { schemaVersion: 1, kind: 'explanation', code, title, cause, hint, exitCode: exit } as const;
  report.result(body, fromMarkdown(explainError(code as ErrorCode), report.style));
  return 0;
}

/** Headings and strong words as the terminal shows them. */
function fromMarkdown(text: string, { bold }: Style): string {
  return text
    .replaceAll(/^# (.*)$/gm, (_, heading: string) => bold(heading))
    .replaceAll(/\*\*(.+?)\*\*/g, (_, words: string) => bold(words));
}
