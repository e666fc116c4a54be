/** @file Translates every accepted spelling of a command line into the one that the command tree defines. */
import { childCommandPlaceIn, pathOf, withDescendants, type CommandNode, type Flag, type Spellings } from './tree.ts';

/** Verbs that people use for the same action. Commander itself only suggests names with similar letters. */
const SYNONYMS = [
  ['list', 'ls'],
  ['remove', 'delete', 'revoke', 'rm', 'del'],
  ['show', 'status', 'get', 'info', 'describe', 'inspect', 'health'],
  ['add', 'issue', 'grant', 'create', 'new'],
  ['set', 'put', 'update', 'configure'],
  ['save', 'backup', 'create', 'dump'],
  ['abort', 'cancel', 'stop'],
  ['verify', 'check', 'validate'],
  ['prune', 'gc', 'clean'],
  ['start', 'run', 'serve'],
  ['move', 'switchover', 'transfer'],
  ['list', 'show', 'status', 'ls'],
];

/** The flag aliases of every program. */
const COMMON_FLAG_ALIASES = { '-o': ['--output'], '--json': ['--output=json'] };

export interface Resolved<C> {
  /** The command that the arguments select, or the last group on the way to it. */
  readonly command: C;
  /** The arguments for the parser. */
  readonly argv: readonly string[];
  /** The aliases that were replaced. */
  readonly aliases: readonly string[];
}

/**
 * Finds the command that the arguments name. Flags may precede the name of a subcommand. A wrong guess for which there
 * is a suggestion is reported as an error of the parser, and so is input that the parser would drop or change.
 */
export function resolveCommand<C extends CommandNode>(
  program: C,
  spellings: Spellings,
  given: readonly string[],
): Resolved<C> {
  // The meaning of a flag's alias depends on the command, so a first pass only finds the command.
  const { command } = findCommand(program, spellings, replaceFlagAliases(program, spellings, given));
  const resolved = findCommand(program, spellings, replaceFlagAliases(command, spellings, given));
  // Node decodes arguments as UTF-8, so different names in another encoding would arrive as the same one.
  const damaged = given.findIndex((word) => word.includes('\uFFFD'));
  if (damaged >= 0)
    resolved.command.error(`error: argument ${damaged + 1} is not valid UTF-8\nConvert it, for example with iconv.`);
  refuseRepeatedFlags(resolved, spellings);
  return resolved;
}

/** Whether the arguments select JSON output. Programs ask this to report an error that precedes the parsing. */
export function asksForJson(argv: readonly string[]): boolean {
  return /(^| )((--output|-o)[ =]?json|--json)( |$)/.test(argv.join(' '));
}

/** Replaces the aliases of flags that the command has. Values, and the words of a program to run, stay as they are. */
function replaceFlagAliases(command: CommandNode, { flagAliases }: Spellings, given: readonly string[]): string[] {
  const aliases = { ...COMMON_FLAG_ALIASES, ...flagAliases };
  const words = [...given];
  for (const { at, name, value } of flagsIn(command, words)) {
    const flag = lookUp(aliases, name)?.find((one) => findFlag(flagsBelow(command), one) !== undefined);
    if (flag !== undefined) words[at] = words[at] === name ? flag : `${flag}=${value}`;
  }
  return words;
}

/** Commander keeps only the last value of a flag, so a command would silently do a part of what was asked. */
function refuseRepeatedFlags({ command, argv }: Resolved<CommandNode>, { overridable = [] }: Spellings): void {
  if (overridable.includes(pathOf(command).join(' '))) return;
  const values = new Map<Flag, string | undefined>();
  for (const { at, name, value: attached } of flagsIn(command, argv)) {
    const flag = findFlag(command.options, name);
    if (flag?.required !== true || isRepeatable(flag) || overridable.includes(flag.long!)) continue;
    const value = argv[at] === name ? argv[at + 1] : attached;
    if ((values.get(flag) ?? value) !== value)
      command.error(`error: option '${flag.flags}' takes one value\nGive it once, or run the command for each value.`);
    values.set(flag, value);
  }
}

const isRepeatable = ({ variadic, parseArg, argChoices }: Flag): boolean =>
  variadic || (parseArg !== undefined && argChoices === undefined);

/** Finds the flags among the words, up to those of a program to run. The caller may replace the current word. */
function* flagsIn(
  command: CommandNode,
  words: readonly string[],
): Generator<{ readonly at: number; readonly name: string; readonly value: string }> {
  const place = childCommandPlaceIn(command);
  let operandsLeft = place < 0 ? Infinity : pathOf(command).length + place;
  for (let at = 0; at < words.length && words[at] !== '--' && operandsLeft >= 0; at++) {
    const [, name, value = ''] = /^(--[^=]+|-[a-z])=?(.*)$/s.exec(words[at]!) ?? [];
    if (name === undefined) {
      operandsLeft--;
      continue;
    }
    yield { at, name, value };
    if (isFollowedByValue(command, words[at]!)) at++;
  }
}

/** Walks down the command tree, replacing aliases of commands and moving each flag behind the command that has it. */
function findCommand<C extends CommandNode>(program: C, spellings: Spellings, given: readonly string[]): Resolved<C> {
  let command: CommandNode = program;
  const head: string[] = [];
  const rest = [...given];
  const aliases: string[] = [];
  for (let at = findOperand(command, rest); at >= 0; at = findOperand(command, rest)) {
    const word = rest[at]!;
    if (command.commands.length > 0 && (word === 'help' || (word === 'version' && command === program))) {
      rest[at] = `--${word}`;
      continue;
    }
    const path = pathOf(command);
    const typed = [...path, word].join(' ');
    const alias = lookUp(spellings.aliases, typed);
    const words = alias?.split(' ').slice(path.length) ?? [word];
    const next = descend(command, words);
    if (next === undefined) {
      refuseGuess(command, word, lookUp(spellings.suggestions, typed) ?? similarTo(command, word), program.name());
      break;
    }
    if (alias !== undefined) aliases.push(typed);
    const { kept, passed } = divideFlags(command, next, rest.slice(0, at));
    rest.splice(0, at + 1, ...passed);
    head.push(...kept, ...words);
    command = next;
  }

  const implied = chooseDefault(command, spellings, rest);
  if (implied !== undefined) head.push(implied.name());
  const chosen = implied ?? command;
  // Commander would complain about a flag of a subcommand instead of the missing or unknown subcommand.
  const lacksCommand = chosen !== program && chosen.options.length === 0 && chosen.commands.length > 0;
  const operand = findOperand(chosen, rest);
  const tail = lacksCommand ? rest.filter((word, at) => at === operand || ANSWERED_AT_ONCE.has(word)) : rest;
  return { command: chosen as C, argv: [...head, ...tail], aliases };
}

const ANSWERED_AT_ONCE: ReadonlySet<string> = new Set(['-h', '--help', '-V', '--version']);

function lookUp<T>(table: Readonly<Record<string, T>> | undefined, key: string): T | undefined {
  return table !== undefined && Object.hasOwn(table, key) ? table[key] : undefined;
}

function descend(command: CommandNode, [name, ...others]: readonly string[]): CommandNode | undefined {
  if (name === undefined) return command;
  const child = command.commands.find((one) => one.name() === name);
  return child && descend(child, others);
}

function findFlag(options: readonly Flag[], word: string): Flag | undefined {
  const [name] = word.split('=');
  return options.find(({ long, short }) => long === name || short === word.slice(0, 2));
}

const flagsBelow = (command: CommandNode): readonly Flag[] =>
  withDescendants(command).flatMap(({ options }) => options);

function isFollowedByValue(command: CommandNode, word: string): boolean {
  const isNamed = ({ long, short }: Flag): boolean => long === word || short === word;
  return (command.options.find(isNamed) ?? flagsBelow(command).find(isNamed))?.required === true;
}

/** Returns the position of the first word that is neither a flag nor a flag's value, or -1. */
function findOperand(command: CommandNode, words: readonly string[]): number {
  for (let at = 0; at < words.length; at++) {
    const word = words[at]!;
    if (word === '--') return at + 1 < words.length && command.commands.length > 0 ? at + 1 : -1;
    if (word === '-' || !word.startsWith('-')) return at;
    if (at + 1 < words.length && isFollowedByValue(command, word)) at++;
  }
  return -1;
}

/** Passes the flags that precede a subcommand on to it, except those that only its parent has. */
function divideFlags(
  parent: CommandNode,
  child: CommandNode,
  words: readonly string[],
): Record<'kept' | 'passed', string[]> {
  const kept: string[] = [];
  const passed: string[] = [];
  for (let at = 0; at < words.length;) {
    const word = words[at]!;
    const isWanted = !ANSWERED_AT_ONCE.has(word) && findFlag(flagsBelow(child), word) !== undefined;
    const target = isWanted || findFlag(parent.options, word) === undefined ? passed : kept;
    const end = at + (isFollowedByValue(parent, word) ? 2 : 1);
    target.push(...words.slice(at, end));
    at = end;
  }
  return { kept, passed };
}

function similarTo({ commands }: CommandNode, word: string): readonly string[] {
  const matches = SYNONYMS.filter((verbs) => verbs.includes(word)).map((verbs) =>
    commands.filter((one) => verbs.includes(one.name())),
  );
  return matches.find(({ length }) => length > 0)?.map((one) => pathOf(one).join(' ')) ?? [];
}

function refuseGuess(command: CommandNode, word: string, suggestions: readonly string[], program: string): void {
  if (suggestions.length === 0) return;
  const lines = suggestions.map((line) => `\n  ${program} ${line}`).join('');
  command.error(`error: unknown command '${word}'\nDid you mean:${lines}`);
}

/** Returns the subcommand that a group runs when the arguments name none. */
function chooseDefault(group: CommandNode, { defaults }: Spellings, words: readonly string[]): CommandNode | undefined {
  const names = lookUp(defaults, pathOf(group).join(' '));
  if (names === undefined || words.some((word) => ANSWERED_AT_ONCE.has(word))) return undefined;
  const hasOperand = findOperand(group, words) >= 0;
  const candidates = names
    .flatMap((name) => descend(group, [name]) ?? [])
    .filter(({ registeredArguments }) => !hasOperand || registeredArguments.length > 0);
  const flags = words.filter((word) => /^--./.test(word));
  return (
    candidates.find(({ options }) => flags.every((flag) => findFlag(options, flag) !== undefined)) ?? candidates[0]
  );
}
