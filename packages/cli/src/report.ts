import { stripVTControlCharacters } from 'node:util';
import type { HyperSyncError } from '@hypersync/base';
import { hintHere } from '@hypersync/base/steps';
import type { Environment } from './environment.ts';
import { withProgramPaths } from './program-paths.ts';
import { stderrAt } from './service/journal.ts';

export type OutputForm = 'text' | 'json';

/** A JSON result. `kind` names its schema, `output-<kind>`. */
export type Result = Readonly<Record<string, unknown>> & { readonly schemaVersion: 1; readonly kind: string };

/** Prints a command's results to standard output, and its notes and errors to standard error. */
export interface Reporter {
  readonly form: OutputForm;
  /** Prints the command's result to stdout, as JSON or text. Text in a buffer is written exactly as it is. */
  result(value: Result, text: string | Buffer): void;
  /** Prints one item of a stream to stdout, as a line of JSON or text. */
  item(value: Result, text: string): void;
  /** Prints a progress or diagnostic message to stderr. */
  note(text: string): void;
  /** Prints a warning to stderr. The text may contain untrusted names, because control characters are removed. */
  warn(text: string): void;
  error(error: HyperSyncError, verbose?: boolean): void;
  /** Sends all later results to stderr, because stdout carries data. */
  reserveStdout(): void;
  readonly style: Style;
}

export type Style = Readonly<Record<'bold' | 'dim' | 'red' | 'green' | 'yellow', (text: string) => string>>;

/** Standard output, which also takes bytes. */
interface BinaryOutput {
  write(data: string | Buffer): unknown;
}

/** Creates the reporter for text or JSON output. */
export function createReporter(environment: Environment, form: OutputForm): Reporter {
  const { stderr, env } = environment;
  let { stdout } = environment;
  const style = styleFor(wantsColour(stdout, env));
  const errorStyle = styleFor(wantsColour(stderr, env));
  const print = (priority: 'info' | 'warn', text: string): void =>
    void stderrAt(environment, priority).write(ended(withProgramPaths(environment, text)));
  return {
    form,
    style,
    reserveStdout: () => void (stdout = stderr),
    result: (value, text) => {
      if (form === 'json') stdout.write(`${JSON.stringify(value, null, 2)}\n`);
      else if (typeof text === 'string') stdout.write(ended(text));
      else (stdout as BinaryOutput).write(text);
    },
    item: (value, text) => void stdout.write(form === 'json' ? `${JSON.stringify(value)}\n` : ended(text)),
    note: (text) => print('info', text),
    warn: (text) => print('warn', `Warning: ${plain(text)}`),
    error: (error, verbose = false) => {
      const hint = withProgramPaths(environment, hintHere(error));
      const value = { schemaVersion: 1, kind: 'error', error: { ...error.toJSON(), hint, exitCode: error.exitCode } };
      // A single line, because stream items may precede it.
      if (form === 'json') stdout.write(`${JSON.stringify(value)}\n`);
      stderrAt(environment, 'error').write(errorText(error, hint, errorStyle, verbose));
    },
  };
}

function errorText(error: HyperSyncError, hint: string, style: Style, verbose: boolean): string {
  const { title, message } = error.toJSON();
  const lines = [
    `${style.red('error')} ${style.bold(error.code)} ${title}`,
    `  ${plain(message)}`,
    `  ${style.dim('What to do:')} ${plain(hint)}`,
  ];
  if (verbose && error.stack !== undefined) lines.push(style.dim(error.stack));
  if (verbose && error.cause instanceof Error)
    lines.push(style.dim(`caused by ${error.cause.stack ?? error.cause.message}`));
  return `${lines.join('\n')}\n`;
}

const ended = (text: string): string => (text === '' || text.endsWith('\n') ? text : `${text}\n`);

/** Removes escape sequences and control characters, so that untrusted names and values cannot control the terminal. */
export function plain(text: string): string {
  return stripVTControlCharacters(text).replaceAll(/[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g, '\uFFFD');
}

/** Honors NO_COLOR (no-color.org), and FORCE_COLOR for pipes. */
function wantsColour(stream: Environment['stdout'], env: Environment['env']): boolean {
  if (env['NO_COLOR'] !== undefined && env['NO_COLOR'] !== '') return false;
  if (env['FORCE_COLOR'] !== undefined && env['FORCE_COLOR'] !== '0') return true;
  return stream.isTTY === true && env['TERM'] !== 'dumb';
}

function styleFor(colour: boolean): Style {
  const wrap =
    (open: number, close: number) =>
    (text: string): string =>
      colour ? `\u001b[${open}m${text}\u001b[${close}m` : text;
  return { bold: wrap(1, 22), dim: wrap(2, 22), red: wrap(31, 39), green: wrap(32, 39), yellow: wrap(33, 39) };
}

/** Formats rows as aligned columns, two spaces apart. */
export function table(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => stripVTControlCharacters(row[column] ?? '').length)),
  );
  const padded = (cell: string, width: number): string =>
    cell + ' '.repeat(width - stripVTControlCharacters(cell).length);
  return rows
    .map((row) =>
      row
        .map((cell, i) => padded(cell, widths[i] ?? 0))
        .join('  ')
        .trimEnd(),
    )
    .join('\n');
}

/** Formats node IDs as a quoted list, so that a short ID stands out in a sentence. */
export const quotedList = (ids: readonly string[]): string => ids.map((id) => `"${id}"`).join(', ');

/** Formats the remaining fault tolerance, such as "1 more failure". */
export function moreFailures(count: number): string {
  return `${count === 0 ? 'no' : count} more ${count === 1 ? 'failure' : 'failures'}`;
}

/** Continues a table's row on further rows where a comma-separated list is wider than `width`. */
export function wrapLists(row: readonly string[], width: number): string[][] {
  const columns = row.map((cell) => {
    const lines: string[] = [];
    for (const item of cell.split(/(?<=,) /)) {
      const last = lines.at(-1);
      if (last !== undefined && last.length + item.length < width) lines[lines.length - 1] = `${last} ${item}`;
      else lines.push(item);
    }
    return lines;
  });
  const height = Math.max(...columns.map((lines) => lines.length));
  return Array.from({ length: height }, (_, i) => columns.map((lines) => lines[i] ?? ''));
}
