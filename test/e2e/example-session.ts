import { readFileSync } from 'node:fs';

/** A command from the manual's example session, and the output that the page shows for it. */
interface Example {
  readonly typed: string;
  /** Matches the whole output. A line of `...` matches any lines, and `...` within a line matches any text. */
  readonly answer: RegExp;
}

const PAGE = readFileSync(new URL('../../packages/docs/reference/example-session.md', import.meta.url), 'utf8');

function examplesOf(program: string): readonly Example[] {
  const examples = PAGE.matchAll(new RegExp(`^\\$ ${program} (.+)\\n((?:(?!\\$|\`\`\`).*\\n)+)`, 'gm'));
  return [...examples].map(([, typed = '', shown = '']) => {
    const lines = shown.trimEnd().split('\n').map(patternOf);
    return { typed, answer: new RegExp(`^${lines.join('')}$`) };
  });
}

function patternOf(line: string): string {
  if (line.trim() === '...') return '(?:.*\\n)+';
  const literal = (text: string): string => text.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&');
  const parts = line.split(/ ?\.\.\. ?/).map(literal);
  return `${parts.join('.+')}\\n`;
}

/** The arguments of each `hypersync` command. */
export const COMMANDS = examplesOf('hypersync');

/** The request of each `curl` command. */
export const REQUESTS = examplesOf('curl').map(({ typed, answer }) => {
  const [, method, path, body] = /^(?:-X (\w+) )?127\.0\.0\.1:8001(\/\S+)(?: --json '(.+)')?$/.exec(typed) ?? [];
  if (path === undefined)
    throw new Error(`The example session uses curl options that this test cannot parse: ${typed}`);
  return { method: method ?? (body === undefined ? 'GET' : 'POST'), path, body, answer };
});
