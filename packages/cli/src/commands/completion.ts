import { usageError, type Context } from '../context.ts';

/** Completion data for one command. */
export interface CommandInfo {
  readonly name: string;
  readonly summary: string;
  /** Long flags, including the dashes. */
  readonly flags: readonly string[];
  /** Whether it takes a mechanism ID. */
  readonly takesMechanism: boolean;
}

/** Prints a shell script that completes commands, flags and mechanisms. */
export async function completion(context: Context, commands: readonly CommandInfo[], shell: string): Promise<number> {
  const { environment, report } = context;
  const mechanisms = environment.catalog().mechanisms.map(({ id }) => id);
  const make = { bash, zsh: (...args: Parameters<typeof bash>) => `${ZSH}${bash(...args)}`, fish }[shell];
  if (make === undefined)
    throw usageError(`The shell ${JSON.stringify(shell.slice(0, 40))} is not supported. Use bash, zsh or fish.`);
  const script = make(commands, mechanisms);
  report.result({ schemaVersion: 1, kind: 'completion', shell, script }, script);
  return 0;
}

const ZSH = 'autoload -U +X bashcompinit && bashcompinit\n';

function bash(commands: readonly CommandInfo[], mechanisms: readonly string[]): string {
  const cases = commands.map(({ name, flags, takesMechanism }) => {
    const words = [...flags, ...(takesMechanism ? mechanisms : [])];
    return `    ${name}) words='${words.join(' ')}' ;;`;
  });
  return `_hypersync() {
  local words=''
  case \${COMP_WORDS[1]} in
${cases.join('\n')}
  esac
  [ "$COMP_CWORD" -eq 1 ] && words='${commands.map(({ name }) => name).join(' ')}'
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _hypersync hypersync
`;
}

function fish(commands: readonly CommandInfo[], mechanisms: readonly string[]): string {
  const lines = commands.flatMap(({ name, summary, flags, takesMechanism }) => {
    const within = `complete -c hypersync -n '__fish_seen_subcommand_from ${name}'`;
    return [
      `complete -c hypersync -f -n __fish_use_subcommand -a ${name} -d '${summary.replaceAll("'", "\\'")}'`,
      ...flags.map((flag) => `${within} -l ${flag.replace(/^--/, '')}`),
      ...(takesMechanism ? [`${within} -f -a '${mechanisms.join(' ')}'`] : []),
    ];
  });
  return `${lines.join('\n')}\n`;
}
