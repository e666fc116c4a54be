/** @file Finds the commands that the pages of a manual show, and what today's programs would refuse in them. */
import { commandsIn, faultsOf } from '../../packages/docs/test/command-lines.ts';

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

export function checkPages(paths: readonly string[], read: (path: string) => string) {
  const commands = paths
    .filter((path) => path.endsWith('.md') && !HISTORY.test(path))
    .flatMap((path) =>
      scriptsIn(expandFlags(read(path))).flatMap((script) => commandsIn(script).map((words) => ({ path, words }))),
    );
  const faults = commands.flatMap(({ path, words }) =>
    faultsOf(words).map((fault) => `${path}: ${words.join(' ')}: ${fault}`),
  );
  return { count: commands.length, faults };
}
