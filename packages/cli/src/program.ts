import { addGroupHelp, examples, pathOf, resolveCommand, withDescendants } from '@hypersync/base/command-line';
import { Command, CommanderError, Option } from 'commander';
import about from '../package.json' with { type: 'json' };
import { addAccess } from './command-line/access.ts';
import type { Add, AddGroup } from './command-line/add.ts';
import { addAgents } from './command-line/agents.ts';
import { addAudit } from './command-line/audit.ts';
import { addBackups } from './command-line/backups.ts';
import { addCatalogue } from './command-line/catalogue.ts';
import { addCluster } from './command-line/cluster.ts';
import { addFederation } from './command-line/federation.ts';
import { addHosts } from './command-line/hosts.ts';
import { addMultisig } from './command-line/multisig.ts';
import { addPersonalData } from './command-line/personal-data.ts';
import { adviseOnUsageError, missingCommandError, takenFlagsError } from './command-line/flag-advice.ts';
import { addGovernance } from './command-line/governance.ts';
import { addSnapshot } from './command-line/snapshot.ts';
import { SPELLINGS } from './command-line/spellings.ts';
import { addLicense } from './command-line/license.ts';
import { addUpgrade } from './command-line/upgrade.ts';
import { addValues } from './command-line/values.ts';
import { overview } from './command-line/overview.ts';
import { addNodes } from './command-line/nodes.ts';
import { addDiagnostics } from './command-line/diagnostics.ts';
import type { CommonFlags, Context } from './context.ts';
import type { Output } from './environment.ts';

/**
 * A parsed command line. Nothing else is loaded before parsing, so that help is about as fast as an empty Node.js
 * process.
 */
export interface CommandLine {
  /** Name of the command. */
  readonly name: string;
  readonly flags: CommonFlags;
  /** Resolves to the exit code. */
  readonly perform: (context: Context) => Promise<number>;
}

/** Parses the arguments. Returns an exit code instead if it has already printed help, the version or a usage error. */
export function readCommandLine(argv: readonly string[], out: Output, err: Output): CommandLine | number {
  let found: CommandLine | null = null;
  let complaint = '';
  const program = commandTree((line) => void (found = line), argv);
  for (const command of withDescendants(program)) {
    command.configureOutput({ writeOut: (text) => out.write(text), writeErr: (text) => void (complaint += text) });
    command.exitOverride((error) => {
      if (complaint !== '') err.write(adviseOnUsageError(command, complaint));
      throw error;
    });
  }
  try {
    const resolved = resolveCommand(program, SPELLINGS, argv);
    program.parse(resolved.argv, { from: 'user' });
    const ambiguity = takenFlagsError(resolved.command, argv) ?? missingCommandError(resolved.command, argv);
    if (ambiguity !== null) {
      err.write(ambiguity);
      return EXIT_USAGE;
    }
  } catch (thrown) {
    if (thrown instanceof CommanderError) return thrown.exitCode === 0 ? 0 : EXIT_USAGE;
    throw thrown;
  }
  return found ?? 0;
}

/**
 * Builds the parser, which passes the command that it finds to `choose`.
 * @param argv The arguments that it will parse. Groups that they do not mention stay empty, which shortens the start.
 */
export function commandTree(choose: (line: CommandLine) => void, argv?: readonly string[]): Command {
  const isWhole = argv === undefined || argv.includes('--all') || argv.includes('completion');
  const isNeeded = (name: string): boolean =>
    isWhole || argv.some((word) => word === name || SPELLINGS.aliases[word] === name);
  const program = new Command('hypersync')
    .description('Runs consensus clusters with the mechanisms that hyper-install has installed on this host.')
    .version(about.version, '-V, --version')
    .showSuggestionAfterError()
    .showHelpAfterError('(add --help for usage)');
  const addTo =
    (parent: Command): Add =>
    (usage, summary, perform) => {
      const command = parent.command(usage).description(summary);
      return command.action(() => {
        const flags = command.opts<Parameters<typeof perform>[1]>();
        const args = command.processedArgs.flat().filter((arg) => typeof arg === 'string');
        choose({ name: pathOf(command).join(' '), flags, perform: withArguments(perform, flags, args) });
      });
    };
  const groups = new Map<string, Command>();
  addCommands(program, isNeeded, addTo(program), (path, summary) => {
    const names = path.split(' ');
    const parent = groups.get(names.slice(0, -1).join(' ')) ?? program;
    const group = parent.command(names.at(-1)!).description(summary);
    groups.set(path, group);
    return addTo(group);
  });

  const common = [
    new Option('--root <dir>', 'installation root (default: the installation that contains this program)'),
    new Option('--output <form>', 'output format; also -o, and --json for --output json').choices(['text', 'json']),
    new Option('--verbose', 'print stack traces for errors'),
  ];
  for (const command of withDescendants(program))
    if (command.commands.length === 0) for (const option of common) command.addOption(option);
  addGroupHelp(program, SPELLINGS);
  return isWhole ? program.addHelpText('after', EXAMPLES) : program.configureHelp({ formatHelp: overview });
}

function addCommands(program: Command, isNeeded: (name: string) => boolean, add: Add, addGroup: AddGroup): void {
  const onDemand = (name: string, register: (addGroup: AddGroup) => void): void =>
    isNeeded(name) ? register(addGroup) : void program.command(name);
  program.commandsGroup('Run a cluster:');
  addHosts(add, addGroup);
  addNodes(add);
  program.commandsGroup('Work with keys:');
  addValues(add, addGroup);
  program.commandsGroup('Manage a cluster:');
  addCluster(add, addGroup);
  onDemand('upgrade', addUpgrade);
  onDemand('license', addLicense);
  onDemand('governance', addGovernance);
  program.commandsGroup('Back up and restore:');
  onDemand('snapshot', addSnapshot);
  onDemand('backups', addBackups);
  program.commandsGroup('Choose a mechanism:');
  addCatalogue(add);
  program.commandsGroup('Coordinate applications:');
  onDemand('federation', addFederation);
  onDemand('agents', addAgents);
  program.commandsGroup('Protect data:');
  onDemand('access', addAccess);
  onDemand('audit', addAudit);
  onDemand('personal-data', addPersonalData);
  onDemand('multisig', addMultisig);
  program.commandsGroup('Test, diagnose and recover:');
  addDiagnostics(add);
  add('completion <shell>', 'print the completion script for bash, zsh or fish', async (context, _, [shell]) =>
    (await import('./commands/offline.ts')).completion(context, program, shell!),
  ).addHelpText('after', examples('source <(hypersync completion bash)'));
}

/** A closure inside `commandTree` would keep the parser of every command in memory while a service runs. */
function withArguments<Flags>(
  perform: (context: Context, flags: Flags, args: readonly string[]) => Promise<number>,
  flags: Flags,
  args: readonly string[],
): CommandLine['perform'] {
  return (context) => perform(context, flags, args);
}

/** Duplicated from the exit code table in base, which this module must not load. */
const EXIT_USAGE = 64;

const EXAMPLES = `
Examples:
  sudo hypersync init                                   # found a cluster on this host
  hypersync demo --nodes 3                              # run a temporary local cluster
  hypersync recommend --nodes 5 --consistency order     # choose a mechanism
  hypersync compare raft pbft --nodes 4                 # compare two mechanisms
  hypersync run --mechanism raft --propose hello        # try a mechanism in this process
  hypersync federation demo                             # show a leader election and a failover

Exit codes: 0 ok, 64 usage, 65 bad data, 69 node unavailable, 70 bug or failed self-test, 73 cannot create, 75 try again,
77 not entitled, 78 configuration, 80 trust failure, 83 no quorum, 130 interrupted.
`;
