import { expect, it } from 'vitest';
import { commandsIn, faultsOf } from '../../packages/docs/test/command-lines.ts';
import { filesBelow, read } from './source-files.ts';

/** These pages name former spellings on purpose. */
const HISTORY = /(CHANGELOG|changelog\/[\w.-]+|reference\/older-versions)\.md$/;
const BLOCK = /^ *```(\w*).*\n([^]*?)^ *```$/gm;

/** Returns the shell text of each code block. In a session, only what follows a prompt is a command. */
function scriptsIn(page: string): readonly string[] {
  return [...page.replaceAll('\\\n', ' ').matchAll(BLOCK)].flatMap(([, language = '', text = '']) => {
    const prompted = text.match(/(?<=^ *[\w@-]*\$ ).*/gm);
    return prompted ?? (/^(sh|bash|shell|yaml|ini|)$/.test(language) ? [text] : []);
  });
}

/** Expands the variables in which a page keeps flags. A wrapper that passes on all its arguments names no command. */
function expandFlags(page: string): string {
  const variables = new Map([...page.matchAll(/\b(\w+)=["'(](-[^"')]*)/g)].map(([, name, flags]) => [name, flags]));
  return page
    .replaceAll(/\b(hypersync|hyper-\w+) "\$@"/g, 'true')
    .replaceAll('"$@"', '')
    .replaceAll(/\$(\w+)/g, (reference, name: string) => variables.get(name) ?? reference);
}

it('every command in the manual exists, in its current spelling and with units', () => {
  const commands = filesBelow('.', (path) => path.endsWith('.md') && !HISTORY.test(path)).flatMap((path) =>
    scriptsIn(expandFlags(read(path))).flatMap((script) => commandsIn(script).map((words) => ({ path, words }))),
  );
  expect(commands.length).toBeGreaterThan(400);
  const faults = commands.flatMap(({ path, words }) =>
    faultsOf(words).map((fault) => `${path}: ${words.join(' ')}: ${fault}`),
  );
  expect(faults).toEqual([]);
});
