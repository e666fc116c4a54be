import { stripVTControlCharacters } from 'node:util';
import { redact, type Clock, type HyperSyncError } from '@hypersync/base';
import { adaptVendorAdvice } from '@hypersync/base/steps';

/** The external dependencies of the program. Tests supply fakes. */
export interface PublisherEnvironment {
  readonly clock: Clock;
  readonly stdout: { write(text: string): unknown };
  readonly stderr: { write(text: string): unknown; readonly isTTY?: boolean };
  /** Standard input. It is read only for `--passphrase-stdin`. */
  readonly stdin: AsyncIterable<Uint8Array | string>;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** The value of `--output`. */
export type OutputForm = 'text' | 'json';

/** A machine-readable result. Its schema is `output-<kind>`. */
export type Result = Readonly<Record<string, unknown>> & { readonly kind: string };

/** Prints a command's result to stdout, and everything else to stderr. */
export interface Console {
  readonly form: OutputForm;
  /** Prints a progress note to stderr. */
  note(text: string): void;
  /** Prints a warning to stderr. */
  warning(text: string): void;
  result(value: Result, text: string): void;
  error(error: HyperSyncError): void;
}

/**
 * Creates the console of one command.
 * @param complete Adds the workspace and passphrase flags to the commands that a message suggests.
 */
export function createConsole(
  environment: PublisherEnvironment,
  form: OutputForm,
  complete: (text: string) => string,
): Console {
  const { stdout, stderr } = environment;
  // Names come from files, so strip escape sequences that could control the terminal.
  const clean = (text: string): string => text.split('\n').map(stripVTControlCharacters).join('\n');
  const json = (value: object): void =>
    void stdout.write(`${JSON.stringify({ schemaVersion: 1, ...value }, null, 2)}\n`);
  const note = (text: string): void => void stderr.write(`${redact(clean(complete(text)))}\n`);
  let hasResult = false;
  return {
    form,
    note,
    warning: (text) => note(`warning: ${text}`),
    result: (value, text) => {
      hasResult = true;
      if (form === 'json') json(value);
      else if (text !== '') stdout.write(`${clean(value.kind === 'completion' ? text : complete(text))}\n`);
    },
    error: (error) => {
      const { code, title, message } = error.toJSON();
      const hint = adaptVendorAdvice(error.hint);
      // Standard output holds one document, so the error of a partial result goes only to standard error.
      if (form === 'json' && !hasResult)
        json({ kind: 'error', error: { ...error.toJSON(), hint: complete(hint), exitCode: error.exitCode } });
      stderr.write(clean(`error ${code} ${title}\n  ${complete(message)}\n  What to do: ${complete(hint)}\n`));
    },
  };
}
