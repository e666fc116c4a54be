/** @file Advice on flags that belong to another program. */
import type { Command } from 'commander';

/** What stands for the flags of etcdctl, and of this program's other commands. A command has at most some of these. */
const COUNTERPARTS: ReadonlyMap<string, readonly string[]> = new Map([
  ['--endpoints', ['--clients', '--api']],
  ['--api', ['--clients']],
  ['--clients', ['--api']],
  ['--cacert', ['--ca']],
  ['--rev', ['--revision']],
  ['--count-only', ['--count']],
  ['--prev-kv', ['--previous']],
  ['-w', ['--output']],
  ['--write-out', ['--output']],
  ['--json', ['--output']],
  ['--command-timeout', ['--timeout']],
  ['--ttl', ['--lease']],
]);

const SEPARATOR_ADVICE = 'Put -- before a command that has flags of its own.';

const commandPlaceIn = ({ registeredArguments }: Command): number =>
  registeredArguments.findIndex((argument) => argument.variadic && argument.name() === 'command');

/** Adds advice to the parser's message if that is about an unknown flag. */
export function adviseOnUnknownFlag(command: Command, message: string): string {
  const [, flag] = /unknown option '([^'=]+)/.exec(message) ?? [];
  if (flag === undefined) return message;
  if (commandPlaceIn(command) >= 0) return `${message}${SEPARATOR_ADVICE}\n`;
  const counterpart = command.options.find(
    ({ long = '', hidden }) => !hidden && COUNTERPARTS.get(flag)?.includes(long),
  );
  if (counterpart === undefined) return message;
  const withoutGuess = message.replace(/^\(Did you mean .*\n/m, '');
  return `${withoutGuess}This command has ${counterpart.flags}: ${counterpart.description}\n`;
}

/** Returns a warning if flags were taken out of a command that is to be run. Released scripts may rely on that. */
export function warnOfTakenFlags(parsed: Command, argv: readonly string[]): string {
  const place = commandPlaceIn(parsed);
  if (place < 0 || argv.includes('--')) return '';
  const words = parsed.args.slice(place);
  if (words.every((word, at) => word === argv.at(at - words.length))) return '';
  return `Warning: The flags after the command apply to hypersync, not to that command. ${SEPARATOR_ADVICE}\n`;
}
