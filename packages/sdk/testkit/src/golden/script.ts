import { codes, HyperSyncError } from '@hypersync/base';

/** One command of a golden script. */
export interface ScriptStep {
  /** The comments and blank lines before the command, verbatim. */
  readonly preamble: string;
  readonly command: string;
  readonly words: readonly string[];
  /** The command's line number, starting at 1. */
  readonly line: number;
}

const RULE = '----';

/**
 * Parses a golden script. Each step is a command, a `----` line, the output and a blank line. Lines that start with `#`
 * are comments. Outputs are discarded, because they are regenerated and the whole file is compared.
 * @throws HS-2104 with the line number if a quotation mark is not closed.
 */
export function parseScript(
  text: string,
  source: string,
): { readonly steps: readonly ScriptStep[]; readonly epilogue: string } {
  const lines = text.split('\n');
  const steps: ScriptStep[] = [];
  let preamble = '';
  for (let i = 0; i < lines.length; i++) {
    const line = lines[i]!;
    if (line.trim() === '' || line.startsWith('#')) {
      preamble += i === lines.length - 1 && line === '' ? '' : `${line}\n`;
      continue;
    }
    steps.push({ preamble, command: line, words: wordsOf(line, `${source}:${i + 1}`), line: i + 1 });
    // A newly added command may have no output yet. The blank line after it still belongs to the command.
    if (lines[i + 1] === RULE) while (i < lines.length && lines[i] !== '') i++;
    else if (lines[i + 1] === '') i++;
    preamble = '';
  }
  return { steps, epilogue: preamble };
}

/** Splits a line at whitespace. Text in double quotes is one word. */
function wordsOf(line: string, where: string): string[] {
  const words = line.match(/"[^"]*"|[^\s"]+/g) ?? [];
  if ((line.match(/"/g) ?? []).length % 2 === 1)
    throw new HyperSyncError(codes.invalidSimulationOptions, `${where}: A quotation mark is not closed.`);
  return words.map((word) => (word.startsWith('"') ? word.slice(1, -1) : word));
}

/** Formats a script with the given output below each command. */
export function renderScript(steps: readonly (ScriptStep & { readonly output: string })[], epilogue: string): string {
  const body = steps.map(
    ({ preamble, command, output }) => `${preamble}${command}\n${RULE}\n${output === '' ? 'ok' : output}\n\n`,
  );
  return `${body.join('').trimEnd()}\n${epilogue === '' ? '' : `\n${epilogue.trim()}\n`}`;
}
