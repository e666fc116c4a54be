/** @file The command line. It is loaded before all other modules, so it imports little, to make --help fast. */
import { addGroupHelp, examples, resolveCommand, withDescendants } from '@hypersync/base/command-line';
import { Command, CommanderError } from 'commander';
import about from '../package.json' with { type: 'json' };
import { addMaintenanceCommands } from './command-line/maintenance.ts';
import {
  abandonNodes,
  allowDowntime,
  allowWeakerEvidence,
  dryRun,
  withCommonFlags,
  withConsentFlags,
  selfTestTimeout,
  text,
  withRegistryFlags,
  wait,
  withTimeoutFlags,
} from './command-line/options.ts';
import { addReleasesCommand, withReleaseFlags, wantedIn } from './command-line/releases.ts';
import { addReportCommands } from './command-line/reports.ts';
import type { Choose, Options, Request } from './command-line/request.ts';
import { addServicesCommand } from './command-line/services.ts';
import { withSetupFlags, setupIn } from './command-line/setup.ts';
import { SPELLINGS } from './command-line/spellings.ts';
import { addUpdaterCommand } from './command-line/updater.ts';
import type { Output } from './environment.ts';
import type { RawSettings } from './settings.ts';

export type { Request };

/** A parsed command line, whose settings have not been resolved yet. */
export interface CommandLine {
  readonly request: Request;
  readonly flags: RawSettings;
  readonly verbose: boolean;
}

/** Parses the command line. Returns an exit code instead if it printed help, the version or a usage error. */
export function readCommandLine(argv: readonly string[], out: Output, err: Output): CommandLine | number {
  let found: CommandLine | null = null;
  const program = commandTree((request, options) => {
    const { verbose, yes: _yes, ...rest } = options;
    const flags: Record<string, string> = {};
    for (const [name, value] of Object.entries(rest)) if (typeof value === 'string') flags[name] = value;
    for (const name of ['allowDowntime', 'allowWeakerEvidence', 'replacement', 'dryRun'])
      if (options[name] === true) flags[name] = 'true';
    found = { request, flags, verbose: verbose === true };
  });
  for (const command of withDescendants(program)) {
    command.exitOverride();
    command.configureOutput({ writeOut: (text) => out.write(text), writeErr: (text) => err.write(text) });
  }
  try {
    program.parse(resolveCommand(program, SPELLINGS, argv).argv, { from: 'user' });
  } catch (thrown) {
    if (thrown instanceof CommanderError) return thrown.exitCode === 0 ? 0 : EXIT_USAGE;
    throw thrown;
  }
  return found ?? 0;
}

/** Duplicated from `@hypersync/base`, which this module must not load. */
const EXIT_USAGE = 64;

/** Builds the parser, which passes the command that it finds to `choose`. */
export function commandTree(choose: Choose): Command {
  const program = new Command('hyper-install')
    .description('Verifies and atomically installs the runtime and consensus plugins of a HyperSync tier.')
    .version(about.version, '-V, --version')
    .enablePositionalOptions()
    .showSuggestionAfterError()
    .showHelpAfterError('(run hyper-install --help to see all commands)')
    .addHelpText('after', EXAMPLES);
  withCommonFlags(withRegistryFlags(withReleaseFlags(withConsentFlags(withSetupFlags(program)))))
    .option('--replacement', 'install for a host that replaces a lost member, which an expired license allows')
    .usage('[options] [command]')
    .argument('[command]')
    .action((command: string | undefined, options: Options) => {
      if (command === undefined) {
        const setup = setupIn(program, options);
        const request = { yes: options['yes'] === true, wanted: wantedIn(options), ...(setup !== null && { setup }) };
        return choose({ command: 'install', ...request }, options);
      }
      // The root command has an action, so unknown commands arrive as arguments. Let commander report them and suggest
      // one.
      (program as unknown as { unknownCommand(): never }).unknownCommand();
    });
  addInstalling(program, choose);
  addRemoving(program, choose);
  addReleasesCommand(program, choose);
  addMaintenanceCommands(program, choose);
  addReportCommands(program, choose);
  addServicesCommand(program, choose);
  addUpdaterCommand(program, choose);
  addReading(program, choose);
  addGroupHelp(program, SPELLINGS);
  return program;
}

function addInstalling(program: Command, choose: Choose): void {
  withCommonFlags(
    withRegistryFlags(
      withReleaseFlags(program.command('plan').description('show what would change, without changing anything')),
    ),
  )
    .addOption(allowWeakerEvidence())
    .option('--out <file>', 'save the plan to a file for "apply <file>"')
    .option('--detailed-exitcode', 'exit with code 2 if there are changes to apply')
    .addHelpText('after', examples('hyper-install plan --tier PRO --license license.jwt --out plan.json'))
    .action(({ out, detailedExitcode, ...options }: Options) =>
      choose(
        { command: 'plan', out: text(out), detailedExitcode: detailedExitcode === true, wanted: wantedIn(options) },
        options,
      ),
    );
  withCommonFlags(
    withRegistryFlags(
      withReleaseFlags(
        withConsentFlags(
          program.command('apply').description('apply a saved plan exactly, or install the tier given by --tier'),
        ),
      ),
    ),
  )
    .argument('[file]', 'a plan saved with "plan --out"')
    .addHelpText('after', examples('hyper-install apply plan.json'))
    .action((file: string | undefined, options: Options) =>
      choose(
        { command: 'apply', file: file ?? null, yes: options['yes'] === true, wanted: wantedIn(options) },
        options,
      ),
    );
  withCommonFlags(
    withRegistryFlags(
      withReleaseFlags(
        withConsentFlags(
          program.command('upgrade').description('install the release that the channel has for the installed tier'),
        ),
      ),
      { withTier: false },
    ),
  )
    .addHelpText('after', examples('hyper-install upgrade', 'hyper-install upgrade --channel beta --wait 5m'))
    .action((options: Options) =>
      choose({ command: 'upgrade', yes: options['yes'] === true, wanted: wantedIn(options) }, options),
    );
}

function addRemoving(program: Command, choose: Choose): void {
  withCommonFlags(
    withTimeoutFlags(
      program.command('rollback').description('activate the last generation that ran something else, or that of --to'),
    ),
  )
    .addOption(abandonNodes())
    .addOption(allowDowntime())
    .addOption(dryRun())
    .option('--to <generation>', 'generation to activate, as listed by "generations"')
    .option('--yes', 'consent to going back across a required release')
    .addHelpText('after', examples('hyper-install rollback', 'hyper-install rollback --to 3'))
    .action(({ to, yes, ...options }: Options) =>
      choose({ command: 'rollback', to: text(to), yes: yes === true }, options),
    );
  withCommonFlags(withTimeoutFlags(program.command('prune').description('remove old generations and unused packages')))
    .addOption(dryRun())
    .option('--keep <count>', 'number of generations to keep in addition to the active one', '2')
    .addHelpText('after', examples('hyper-install prune --keep 1'))
    .action(({ keep, ...options }: Options) => choose({ command: 'gc', keep: text(keep) ?? '2' }, options));
  withCommonFlags(
    program.command('uninstall').description('remove the installation, but no configuration backups or node data'),
  )
    .addOption(wait())
    .addOption(dryRun())
    .option('--yes', 'do not ask for confirmation')
    .addHelpText('after', examples('hyper-install uninstall --yes'))
    .action((options: Options) => choose({ command: 'uninstall', yes: options['yes'] === true }, options));
}

function addReading(program: Command, choose: Choose): void {
  withCommonFlags(program.command('status').description('show what is installed, its health, recalls and expiry dates'))
    .addHelpText('after', examples('hyper-install status'))
    .action((options: Options) => choose({ command: 'status' }, options));
  withCommonFlags(
    program.command('verify').description('verify every file and signature, and show the signer of each package'),
  )
    .option('--generation <generation>', 'generation to verify (default: the active one)')
    .addHelpText('after', examples('hyper-install verify --output json'))
    .action(({ generation, ...options }: Options) =>
      choose({ command: 'verify', generation: text(generation) }, options),
    );
  withCommonFlags(
    program.command('validate').description('verify the installation, then run the self-test of every plugin'),
  )
    .addOption(selfTestTimeout())
    .addOption(dryRun())
    .addHelpText('after', examples('hyper-install validate --self-test-timeout 5m'))
    .action((options: Options) => choose({ command: 'validate' }, options));
  withCommonFlags(program.command('generations').description('list the installed generations and mark the active one'))
    .addHelpText('after', examples('hyper-install generations'))
    .action((options: Options) => choose({ command: 'generations' }, options));
  withCommonFlags(
    withRegistryFlags(
      withReleaseFlags(
        program.command('bundle').description('download a release into one file for offline installation'),
      ),
    ),
  )
    .option('--out <file>', 'output file (default: ./hypersync-<tier>-<release>.tgz)')
    .addHelpText('after', examples('hyper-install bundle --tier CORE --out core.tgz'))
    .action(({ out, ...options }: Options) =>
      choose({ command: 'bundle', out: text(out), wanted: wantedIn(options) }, options),
    );
  withCommonFlags(
    withRegistryFlags(program.command('doctor').description('check the machine, registry, license and installation')),
  )
    .addHelpText('after', examples('hyper-install doctor'))
    .action((options: Options) => choose({ command: 'doctor' }, options));
  program
    .command('completion')
    .description('print the completion script for bash, zsh or fish')
    .argument('<shell>', 'bash, zsh or fish')
    .option('--output <form>', 'output format: text, json or ndjson')
    .addHelpText('after', examples('source <(hyper-install completion bash)'))
    .action((shell: string, options: Options) => choose({ command: 'completion', shell, program }, options));
}

const EXAMPLES = `
Examples:
  hyper-install --tier CORE                              # install without a license
  hyper-install plan --tier PRO --license license.jwt    # preview the changes
  hyper-install --tier PRO --license license.jwt         # install atomically and self-test
  hyper-install --tier PRO --license license.jwt --init  # install, and found a cluster on this host
  hyper-install --join invitation.txt                    # install what a cluster runs, and join it
  hyper-install releases                                 # list the releases and channels
  hyper-install upgrade --release 2027.1                 # install one release and stay on it
  hyper-install upgrade --channel beta                   # follow a channel
  hyper-install status                                   # show health, recalls and expiry dates
  hyper-install verify --output json                     # show the signer of each package
  hyper-install rollback                                 # activate the previous generation
  hyper-install bundle --tier CORE --out core.tgz        # create an offline bundle
  hyper-install --tier CORE --offline core.tgz           # install from it without a network

Settings can also come from the environment (--root is HYPERSYNC_ROOT) or the YAML file (root:).
Exit codes: 0 success, 2 changes pending, 64 invalid usage, 65 invalid data, 69 registry unreachable,
73 cannot write, 75 locked, 77 no valid license, 78 invalid configuration, 80 verification failed,
81 version recalled, 83 self-test failed, 130 interrupted.
`;
