/** @file Finds the commands of the four programs in shell text, and checks them with the real parsers. */
import { resolveCommand } from '@hypersync/base/command-line';
import { parseDuration } from '@hypersync/base/duration';
import { loadPrograms, type Command } from '../commands/programs.ts';

export const PROGRAMS = await loadPrograms();

const TOKEN = /#.*|\d?[<>]+&? *[^\s|;&()]*|[|;&()\n]|(?:"(?:\\.|[^"\\\n])*"|'[^'\n]*'|\\.|[^\s|;&()<>])+/g;
const SUBSTITUTION = /[$<>]\(([^()]*)\)/;
/** What may precede a program's name. Elsewhere, `hypersync` is the name of a user, a folder or a namespace. */
const LAUNCHER =
  /^(?:(?:\$|!|\w+\$|\w+=.*|sudo(?: -u \S+| -\w)*|npx|node|exec|time|env|if|then|do|while|until|ssh \S+|-|run:|.* --|(?:docker|podman) .*exec .*) )*$/;

/** Returns the words of each command, starting with the program's name. */
export function commandsIn(script: string): readonly (readonly string[])[] {
  const text = script.replaceAll('\\\n', ' ');
  const inner = SUBSTITUTION.exec(text)?.[1];
  if (inner !== undefined) return [...commandsIn(inner), ...commandsIn(text.replace(SUBSTITUTION, 'VALUE'))];
  const commands: string[][] = [[]];
  for (const token of text.match(TOKEN) ?? []) {
    if (/^[|;&()\n]$/.test(token)) commands.push([]);
    else if (!/^(#|\d?[<>])/.test(token)) commands.at(-1)!.push(token.replaceAll(/(["'])(.*?)\1/g, '$2'));
  }
  return commands.flatMap((words) => {
    const names = words.map((word) => word.replace(/^(.*\bbin\/|.*\/(?=hyper-))/, '').replace(/\.mjs$/, ''));
    const at = names.findIndex((name, i) => PROGRAMS.has(name) && LAUNCHER.test([...words.slice(0, i), ''].join(' ')));
    return at < 0 ? [] : [[names[at]!, ...words.slice(at + 1)]];
  });
}

/** Parses a command line without running it, and returns its command with the values. Throws the parser's error. */
export function parse([name = '', ...given]: readonly string[]): { command: Command; aliases: readonly string[] } {
  const { root, spellings } = PROGRAMS.get(name)!;
  const { command, argv, aliases } = resolveCommand(root, spellings, given);
  root.parse(argv, { from: 'user' });
  return { command, aliases };
}

/** Returns why a command line must not be shown to users. */
export function faultsOf(words: readonly string[]): readonly string[] {
  try {
    const { command, aliases } = parse(words);
    const end = words.includes('--') ? words.indexOf('--') : words.length;
    const flags = words.slice(0, end).map((word) => word.split('=')[0]);
    const used = command.options.filter(({ long }) => flags.includes(long));
    const durations = [
      ...used
        .filter((flag) => flag.flags.endsWith('<duration>'))
        .map((flag) => command.getOptionValue(flag.attributeName())),
      ...command.args.filter((_, i) => command.registeredArguments[i]?.name() === 'duration'),
    ].map(String);
    const isCeremony = command.parent?.name() === 'ceremony' && end < words.length;
    return [
      ...[...aliases, ...used.filter(({ hidden }) => hidden).map(({ long }) => long)].map(
        (name) => `${name} is hidden`,
      ),
      ...durations
        .filter((text) => /^\d/.test(text) && parseDuration(text) === null)
        .map((text) => `${text} needs a unit`),
      ...(isCeremony ? faultsOf([words[0]!, ...words.slice(end + 1)]) : []),
    ];
  } catch (thrown) {
    const { exitCode, message } = thrown as Error & { readonly exitCode?: number };
    if (exitCode === undefined) throw thrown;
    return exitCode === 0 ? [] : [message];
  }
}
