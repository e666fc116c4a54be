/** @file Generates shell completion scripts from a commander program. */
import { HyperSyncError } from '../error.ts';
import { codes } from '../errors/codes.ts';

/** The parts of a commander `Command` that completion needs. */
export interface CompletableCommand {
  name(): string;
  description(): string;
  readonly commands: readonly CompletableCommand[];
  readonly options: readonly { readonly long?: string | undefined; readonly hidden?: boolean }[];
  readonly registeredArguments: readonly { name(): string }[];
}

/** The values to offer for a positional argument, by the argument's name. */
export type ArgumentValues = Readonly<Record<string, readonly string[]>>;

/** What can follow one command. `path` is the names of the subcommands that lead to it. */
interface Level {
  readonly path: readonly string[];
  readonly subcommands: readonly CompletableCommand[];
  readonly flags: readonly string[];
  readonly values: readonly string[];
}

/**
 * Returns a script that completes the program's commands, flags and argument values.
 * @throws HS-1002 unless `shell` is bash, zsh or fish.
 */
export function completionScript(program: CompletableCommand, shell: string, values: ArgumentValues = {}): string {
  const levels = levelsOf(program, [], { shell: ['bash', 'zsh', 'fish'], ...values });
  if (shell === 'bash') return bash(program.name(), levels);
  if (shell === 'zsh') return `autoload -U +X bashcompinit && bashcompinit\n${bash(program.name(), levels)}`;
  if (shell === 'fish') return fish(program.name(), levels);
  const name = JSON.stringify(shell.slice(0, 40));
  throw new HyperSyncError(codes.invalidUsage, `The shell ${name} is not supported. Use bash, zsh or fish.`);
}

/** Lists subcommands before their parents, so that the most specific pattern matches first. */
function levelsOf(command: CompletableCommand, path: readonly string[], values: ArgumentValues): readonly Level[] {
  const own: Level = {
    path,
    subcommands: command.commands,
    flags: command.options.filter(({ hidden }) => hidden !== true).flatMap(({ long }) => long ?? []),
    values: command.registeredArguments.flatMap((argument) => values[argument.name()] ?? []),
  };
  return [...command.commands.flatMap((child) => levelsOf(child, [...path, child.name()], values)), own];
}

function bash(program: string, levels: readonly Level[]): string {
  const name = `_${program.replaceAll('-', '_')}`;
  const cases = levels.map(({ path, subcommands, flags, values }) => {
    const pattern = path.length === 0 ? '*' : `'${path.join(' ')} '*`;
    return `    ${pattern}) words='${[...subcommands.map((one) => one.name()), ...flags, ...values].join(' ')}' ;;`;
  });
  return `${name}() {
  local words=''
  case "\${COMP_WORDS[*]:1:COMP_CWORD-1} " in
${cases.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F ${name} ${program}
`;
}

function fish(program: string, levels: readonly Level[]): string {
  const lines = levels.flatMap(({ path, subcommands, flags, values }) => {
    const seen = path.map((name) => `__fish_seen_subcommand_from ${name}`).join('; and ');
    const complete = `complete -c ${program} -n '${path.length === 0 ? '__fish_use_subcommand' : seen}'`;
    return [
      ...subcommands.map((one) => `${complete} -f -a ${one.name()} -d '${one.description().replaceAll("'", "\\'")}'`),
      ...flags.map((flag) => `${complete} -l ${flag.replace(/^--/, '')}`),
      ...(values.length === 0 ? [] : [`${complete} -f -a '${values.join(' ')}'`]),
    ];
  });
  return `${lines.join('\n')}\n`;
}
