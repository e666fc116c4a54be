/** @file Generates the command reference from the programs' argument parsers. */
import { examplesOf, notesOf, pathOf, withDescendants } from '@hypersync/base/command-line';
import { loadPrograms, type Command, type Program } from './programs.ts';

type Flag = Command['options'][number];

interface Page {
  readonly file: string;
  readonly title: string;
  readonly program: Program;
  readonly commands: readonly Command[];
}

const MARK = '<!-- Generated from the programs by `npm run docs`. Do not edit. -->';
/** A flag that this many commands of a page have is described once. */
const SHARED_FROM = 4;

const INTRODUCTION = `Every command prints its flags and examples with \`--help\`. Flags may stand before or after a subcommand.
A flag that takes one value cannot be repeated with another, unless it only says how the program runs, as \`--config\` and
\`--output\` do. Then the last value counts. Arguments must be UTF-8, without the replacement character U+FFFD.

A duration is a number with one of the units \`ms\`, \`s\`, \`m\`, \`h\` and \`d\`, such as \`500ms\`, \`1h30m\` or \`90d\`.
[Exit codes](../exit-codes.md) and [node settings](../configuration.md) have their own pages.`;

/** Maps each page's path, relative to `packages/docs/`, to its text. */
export async function commandPages(): Promise<ReadonlyMap<string, string>> {
  const pages = [...(await loadPrograms()).values()].flatMap(pagesOf);
  const index = ['# Commands', INTRODUCTION, ...pages.flatMap(indexOf)];
  const texts = [['README.md', index] as const, ...pages.map((page) => [page.file, blocksOf(page)] as const)];
  return new Map(
    texts.map(([file, blocks]) => [
      `reference/commands/${file}`,
      `${MARK}\n${blocks.filter((block) => block !== '').join('\n\n')}\n`,
    ]),
  );
}

/** A program gets one page for each heading of its help. */
function pagesOf(program: Program): readonly Page[] {
  const { root } = program;
  const name = root.name();
  return [...Map.groupBy(root.commands, (command) => command.helpGroup())].map(([heading, commands]) => {
    if (heading === '')
      return { file: `${name}.md`, title: `${name} commands`, program, commands: withDescendants(root) };
    const subject = heading.slice(0, -1).toLowerCase();
    const file = `${name}-${subject.replaceAll(/\W+/g, '-')}.md`;
    return { file, title: `${name}: ${subject}`, program, commands: commands.flatMap((one) => withDescendants(one)) };
  });
}

const nameOf = ({ root }: Program, command: Command): string => [root.name(), ...pathOf(command)].join(' ');

function indexOf({ file, title, program, commands }: Page): readonly string[] {
  const items = commands
    .filter(({ parent }) => parent === program.root)
    .map(
      (one) =>
        `- [\`${one.name()}\`](${file}#${nameOf(program, one).replaceAll(' ', '-')}): ${prose(one.description())}`,
    );
  return [`## ${title}`, items.join('\n')];
}

function blocksOf({ title, program, commands }: Page): readonly string[] {
  const uses = Map.groupBy(commands.flatMap(flagsOf), itemOf);
  const frequent = [...uses.values()].filter(({ length }) => length >= SHARED_FROM).map(([flag]) => flag!);
  // A name with two frequent meanings would be ambiguous in the shared list.
  const shared = frequent.filter((flag) => frequent.find(({ long }) => long === flag.long) === flag).map(itemOf);
  return [
    `# ${title}`,
    'See [commands](README.md) for the other pages and for the form of durations.',
    ...commands.flatMap((command) => sectionOf(program, command, shared)),
    ...(shared.length === 0 ? [] : ['## Shared flags', shared.join('\n')]),
  ];
}

function sectionOf(program: Program, command: Command, shared: readonly string[]): readonly string[] {
  const name = nameOf(program, command);
  const path = pathOf(command);
  const summary = prose(command.description())
    .replace(/^./, (letter) => letter.toUpperCase())
    .replace(/\.?$/, '.');
  const head = [`${path.length > 1 ? '###' : '##'} ${name}`, summary];
  const [usual] = program.spellings.defaults?.[path.join(' ')] ?? [];
  if (notesOf(command) === '') return [...head, usual === undefined ? '' : `The default command is \`${usual}\`.`];

  const { own = [], common = [] } = Object.groupBy(flagsOf(command), (flag) =>
    shared.includes(itemOf(flag)) ? 'common' : 'own',
  );
  const described = command.registeredArguments.filter(({ description }) => description !== '');
  const items = [
    ...described.map((argument) => `- \`${argument.name()}\`: ${prose(argument.description)}`),
    ...own.map(itemOf),
    ...(common.length === 0
      ? []
      : [`- [Shared flags](#shared-flags): ${common.map(({ long }) => `\`${long}\``).join(', ')}`]),
  ];
  const notes = notesOf(command)
    .trim()
    .split(/\n{2,}/)
    .filter((paragraph) => !/^Examples?:/.test(paragraph));
  return [
    ...head,
    ['```sh', ...examplesOf(command), '```'].join('\n'),
    ...notes.map((paragraph) =>
      paragraph.includes('\n  ') ? ['```text', paragraph, '```'].join('\n') : prose(paragraph),
    ),
    `Usage: \`${name} ${command.usage()}\``,
    items.join('\n'),
  ];
}

const flagsOf = ({ options }: Command): readonly Flag[] => options.filter(({ hidden }) => !hidden);

function itemOf({ flags, description, mandatory, argChoices, defaultValue }: Flag): string {
  // An absolute path is that of the machine that generates the page.
  const hasDefault = typeof defaultValue === 'string' && !defaultValue.startsWith('/');
  const facts = [
    ...(mandatory ? ['required'] : []),
    ...(argChoices === undefined ? [] : [`one of ${argChoices.map((choice) => `\`${choice}\``).join(', ')}`]),
    ...(hasDefault ? [`default: \`${defaultValue}\``] : []),
  ];
  return `- \`${flags}\`: ${prose(description)}${facts.length === 0 ? '' : ` (${facts.join('; ')})`}`;
}

/** Formats flags, addresses and the words that Markdown would interpret as code. */
function prose(text: string): string {
  return text.replaceAll(/[^\s(),;"]*[^\s(),;".:]/g, (word) =>
    /^--|[<>*_[\]~$@]|:\/\//.test(word) ? `\`${word}\`` : word,
  );
}
