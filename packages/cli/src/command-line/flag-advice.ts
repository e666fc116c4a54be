/** @file Advice on flags and arguments that belong to another program, such as etcdctl, consul or redis-cli. */
import { childCommandPlaceIn, pathOf } from '@hypersync/base/command-line';
import type { Command } from 'commander';

/** Stands for more arguments than a command takes. */
const EXCESS = 'too many arguments';

/**
 * What users type, and the advice: either the flags that serve the purpose, for any command that has one of them, or a
 * text for each command. The first row that applies is used.
 */
type Guess = readonly [typed: readonly string[], advice: readonly string[] | Readonly<Record<string, string>>];

const RANGE_ADVICE = 'Select several keys with --prefix, or a range with "from" and "to" in hypersync txn.';
const TTL_ADVICE = 'A key expires with its lease: hypersync put KEY VALUE --lease "$(hypersync lease grant 1m)"';
const VALUE_ADVICE = 'hypersync get KEY prints only the value. With --prefix, take the values from --output json.';

const GUESSES: readonly Guess[] = [
  [
    ['--api', '--http-addr', '-http-addr', '--host', '--port', '-p', '--endpoint', '--addr', '--url'],
    ['--clients', '--api'],
  ],
  [['--clients'], ['--api']],
  [['--cacert', '--ca-file', '-ca-file'], ['--ca']],
  [['--user', '--password', '--token', '-token', '-a'], ['--token-file']],
  [['--rev'], ['--revision']],
  [['--count-only'], ['--count']],
  [['--keys', '-keys'], ['--keys-only']],
  [['--recurse', '-recurse', '--recursive', '-r', '--pattern'], ['--prefix']],
  [['--prev-kv'], ['--previous']],
  [['--consistency', '--stale', '-stale'], ['--level']],
  [['--nx', '--create'], ['--if-absent']],
  [['--cas', '-cas', '--modify-index', '-modify-index', '--prev-value', '--swap-with-value'], ['--expected']],
  [['-w', '--write-out', '--format', '-format', '--detailed', '-detailed'], ['--output']],
  [['--command-timeout', '--dial-timeout'], ['--timeout']],
  [['--ttl', '--ex', '--expire'], { put: TTL_ADVICE }],
  [['--print-value-only', '--raw'], { get: VALUE_ADVICE }],
  [['--from-key', '--from', '--to'], { get: RANGE_ADVICE, delete: RANGE_ADVICE }],
  [
    ['--prev-kv'],
    {
      put: 'To get the previous value, set "previous" in hypersync txn.',
      delete: 'To get the deleted values, set "previous" in hypersync txn.',
    },
  ],
  [['--cluster'], { status: 'hypersync status covers the whole cluster, and hypersync members lists each member.' }],
  [
    [EXCESS],
    {
      get: RANGE_ADVICE,
      delete: RANGE_ADVICE,
      watch: 'Watch several keys with --prefix.',
      put: `Quote a value that has spaces. To write only a new key, use --if-absent. ${TTL_ADVICE}`,
    },
  ],
];

const SEPARATOR_ADVICE = 'Put -- before a command that has flags of its own.';

/**
 * Adds advice to the parser's message if the message is about an unknown flag or too many arguments. Commander passes
 * only the text of the message to its output hook, so this function has to match that text.
 */
export function adviseOnUsageError(command: Command, message: string): string {
  const typed = message.includes(EXCESS) ? EXCESS : /unknown option '([^'=]+)/.exec(message)?.[1];
  if (typed === undefined) return message;
  if (childCommandPlaceIn(command) >= 0) return `${message}${SEPARATOR_ADVICE}\n`;
  const [advice] = GUESSES.flatMap(([words, answer]) =>
    words.includes(typed) ? (adviceFor(command, answer) ?? []) : [],
  );
  return advice === undefined ? message : `${message.replace(/^\(Did you mean .*\n/m, '')}${advice}\n`;
}

function adviceFor(command: Command, advice: Guess[1]): string | undefined {
  if (!Array.isArray(advice)) return (advice as Readonly<Record<string, string>>)[pathOf(command).join(' ')];
  const counterpart = command.options.find(({ long, hidden }) => !hidden && advice.includes(long));
  return counterpart && `This command has ${counterpart.flags}: ${counterpart.description}`;
}

/** Returns the message of a usage error if flags were taken out of a command that is to be run. */
export function takenFlagsError(parsed: Command, argv: readonly string[]): string | null {
  const place = childCommandPlaceIn(parsed);
  if (place < 0 || argv.includes('--')) return null;
  const words = parsed.args.slice(place);
  if (words.every((word, at) => word === argv.at(at - words.length))) return null;
  return `error: The flags after the command could be meant for hypersync or for that command.\nPut the flags of hypersync before the command. ${SEPARATOR_ADVICE}\n`;
}

/** Refuses `lock NAME --`, as an empty shell variable leaves it, because that would hold the lock without end. */
export function missingCommandError(parsed: Command, argv: readonly string[]): string | null {
  if (parsed.name() !== 'lock' || parsed.args.length !== 1 || argv.at(-1) !== '--') return null;
  return 'error: No command follows --.\nTo hold the lock until you interrupt it, leave -- out.\n';
}
