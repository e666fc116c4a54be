import { readFileSync } from 'node:fs';

/** Something that the README shows being typed, and what it shows as the answer. */
interface Example {
  readonly typed: string;
  /** All of it. A line of `...` stands for any lines; `...` within a line, for any text there. */
  readonly answer: RegExp;
}

const README = readFileSync(new URL('../../README.md', import.meta.url), 'utf8');

function examplesOf(program: string): readonly Example[] {
  const examples = README.matchAll(new RegExp(`^\\$ ${program} (.+)\\n((?:(?!\\$|\`\`\`).*\\n)+)`, 'gm'));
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

/** Arguments of `hypersync`; but not `demo`, which runs until it is stopped, and prints little that is the same twice. */
export const COMMANDS = examplesOf('hypersync').filter(({ typed }) => !typed.startsWith('demo '));

/** What `curl` would ask. */
export const REQUESTS = examplesOf('curl').map(({ typed, answer }) => {
  const [, method, path, body] = /^(?:-X (\w+) )?127\.0\.0\.1:8001(\/\S+)(?: --json '(.+)')?$/.exec(typed) ?? [];
  if (path === undefined) throw new Error(`README.md: this is more than the test knows of curl: ${typed}`);
  return { method: method ?? (body === undefined ? 'GET' : 'POST'), path, body, answer };
});
