import { codes, describeError, HyperSyncError, type ErrorCode } from '@hypersync/base';
import { explainError } from '@hypersync/docs';
import type { Context } from '../context.ts';
import type { Style } from '../report.ts';

/** Explains an error code. Works offline and without an installation. */
export async function explain({ report }: Context, text: string): Promise<number> {
  const code = `HS-${/^(?:HS-?)?(\d{4})$/i.exec(text.trim())?.[1]}`;
  const entry = describeError(code);
  if (entry === null) {
    throw new HyperSyncError(
      codes.invalidUsage,
      `The error code ${JSON.stringify(text.slice(0, 40))} does not exist.`,
      {
        hint: 'Codes look like HS-1301 and appear at the start of every error.',
      },
    );
  }
  const { title, cause, hint, exit } = entry;
  const body = { schemaVersion: 1, kind: 'explanation', code, title, cause, hint, exitCode: exit } as const;
  report.result(body, fromMarkdown(explainError(code as ErrorCode), report.style));
  return 0;
}

/** Renders Markdown headings and bold text for the terminal. */
function fromMarkdown(text: string, { bold }: Style): string {
  return text
    .replaceAll(/^# (.*)$/gm, (_, heading: string) => bold(heading))
    .replaceAll(/\*\*(.+?)\*\*/g, (_, words: string) => bold(words));
}
