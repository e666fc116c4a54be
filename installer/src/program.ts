import { Command, CommanderError, Option } from 'commander';
import about from '../package.json' with { type: 'json' };
import type { Output } from './environment.ts';
import type { RawSettings } from './settings.ts';

/** A parsed command. This module is loaded before all others, so it keeps its imports minimal to make --help fast. */
export type Request =
  | { readonly command: 'install'; readonly yes: boolean }
  | { readonly command: 'plan'; readonly out: string | null; readonly detailedExitcode: boolean }
  | { readonly command: 'apply'; readonly file: string | null; readonly yes: boolean }
  | { readonly command: 'upgrade'; readonly yes: boolean }
  | { readonly command: 'validate' }
  | { readonly command: 'rollback'; readonly to: string | null }
  | { readonly command: 'generations' }
  | { readonly command: 'verify'; readonly generation: string | null }
  | { readonly command: 'gc'; readonly keep: string }
  | { readonly command: 'doctor' }
  | { readonly command: 'status' }
  | { readonly command: 'uninstall'; readonly yes: boolean }
  | { readonly command: 'completion'; readonly shell: string; readonly program: Command }
  | { readonly command: 'bundle'; readonly out: string | null };

export interface CommandLine {
  readonly request: Request;
  readonly flags: RawSettings;
  readonly verbose: boolean;
}

/** Parses the command line. Returns an exit code instead if it printed help, the version or a usage error. */
export function readCommandLine(argv: readonly string[], out: Output, err: Output): CommandLine | number {
  let found: CommandLine | null = null;
  const program = build((request, options) => {
    const { verbose, yes: _yes, ...rest } = options;
    const flags: Record<string, string> = {};
    for (const [name, value] of Object.entries(rest)) if (typeof value === 'string') flags[name] = value;
    if (options['allowWeakerEvidence'] === true) flags['allowWeakerEvidence'] = 'true';
    found = { request, flags, verbose: verbose === true };
  });
  for (const command of [program, ...program.commands]) {
    command.exitOverride();
    command.configureOutput({ writeOut: (text) => out.write(text), writeErr: (text) => err.write(text) });
  }
  try {
    program.parse([...argv], { from: 'user' });
  } catch (thrown) {
    if (thrown instanceof CommanderError) return thrown.exitCode === 0 ? 0 : EXIT_USAGE;
    throw thrown;
  }
  return found ?? 0;
}

/** Duplicated from `@hypersync/base`, which this module must not load. */
const EXIT_USAGE = 64;

type Options = Readonly<Record<string, string | boolean | undefined>>;
type Choose = (request: Request, options: Options) => void;

function build(choose: Choose): Command {
  const program = new Command('hyper-install')
    .description('Verifies and atomically installs the runtime and consensus plugins of a HyperSync tier.')
    .version(about.version, '-V, --version')
    .enablePositionalOptions()
    .showSuggestionAfterError()
    .showHelpAfterError('(run hyper-install --help to see all commands)')
    .addHelpText('after', EXAMPLES);
  common(vendor(consent(program), true))
    .usage('[options] [command]')
    .argument('[command]')
    .action((command: string | undefined, options: Options) => {
      if (command === undefined) return choose({ command: 'install', yes: options['yes'] === true }, options);
      // The root command has an action, so unknown commands arrive as arguments. Let commander report them and suggest
      // one.
      (program as unknown as { unknownCommand(): never }).unknownCommand();
    });
  addChanging(program, choose);
  addReading(program, choose);
  return program;
}

function addChanging(program: Command, choose: Choose): void {
  common(vendor(program.command('plan').description('show what would change, without changing anything')))
    .addOption(allowWeakerEvidence())
    .option('--out <file>', 'save the plan to a file for "apply <file>"')
    .option('--detailed-exitcode', 'exit with code 2 if there are changes to apply')
    .action(({ out, detailedExitcode, ...options }: Options) =>
      choose({ command: 'plan', out: text(out), detailedExitcode: detailedExitcode === true }, options),
    );
  common(
    vendor(
      consent(program.command('apply').description('apply a saved plan exactly, or install the tier given by --tier')),
    ),
  )
    .argument('[file]', 'a plan saved with "plan --out"')
    .action((file: string | undefined, options: Options) =>
      choose({ command: 'apply', file: file ?? null, yes: options['yes'] === true }, options),
    );
  common(
    vendor(consent(program.command('upgrade').description('install the latest release of the installed tier')), false),
  ).action((options: Options) => choose({ command: 'upgrade', yes: options['yes'] === true }, options));
  common(waiting(program.command('rollback').description('activate the previous generation, or the one given by --to')))
    .option('--to <generation>', 'generation to activate, as listed by "generations"')
    .action(({ to, ...options }: Options) => choose({ command: 'rollback', to: text(to) }, options));
  common(waiting(program.command('gc').description('remove old generations and unused packages')))
    .option('--keep <count>', 'number of generations to keep in addition to the active one', '2')
    .action(({ keep, ...options }: Options) => choose({ command: 'gc', keep: text(keep) ?? '2' }, options));
  common(program.command('uninstall').description('remove the installation, but no configuration backups or node data'))
    .addOption(wait())
    .option('--yes', 'do not ask for confirmation')
    .action((options: Options) => choose({ command: 'uninstall', yes: options['yes'] === true }, options));
}

function addReading(program: Command, choose: Choose): void {
  common(program.command('status').description('show what is installed, its health, recalls and expiry dates')).action(
    (options: Options) => choose({ command: 'status' }, options),
  );
  common(program.command('verify').description('verify every file and signature, and show the signer of each package'))
    .option('--generation <generation>', 'generation to verify (default: the active one)')
    .action(({ generation, ...options }: Options) =>
      choose({ command: 'verify', generation: text(generation) }, options),
    );
  common(program.command('validate').description('verify the installation, then run the self-test of every plugin'))
    .addOption(selfTestTimeout())
    .action((options: Options) => choose({ command: 'validate' }, options));
  common(program.command('generations').description('list the installed generations and mark the active one')).action(
    (options: Options) => choose({ command: 'generations' }, options),
  );
  common(vendor(program.command('bundle').description('download a release into one file for offline installation')))
    .option('--out <file>', 'output file (default: ./hypersync-<tier>-<release>.tgz)')
    .action(({ out, ...options }: Options) => choose({ command: 'bundle', out: text(out) }, options));
  common(vendor(program.command('doctor').description('check the machine, registry, license and installation'))).action(
    (options: Options) => choose({ command: 'doctor' }, options),
  );
  program
    .command('completion')
    .description('print the completion script for bash, zsh or fish')
    .argument('<shell>', 'bash, zsh or fish')
    .option('--output <form>', 'output format: text, json or ndjson')
    .action((shell: string, options: Options) => choose({ command: 'completion', shell, program }, options));
}

function common(command: Command): Command {
  return command
    .option(
      '--root <dir>',
      'installation directory (default: /var/lib/hypersync for root, else ~/.local/share/hypersync)',
    )
    .option('--config <file>', 'YAML file with settings')
    .option('--output <form>', 'output format: text, json or ndjson')
    .option('--verbose', 'print stack traces with errors');
}

function vendor(command: Command, withTier = true): Command {
  if (withTier) command.option('--tier <tier>', 'CORE, Basic, PRO, Advanced, QM Venture, QM Campaign or QM Imperium');
  return waiting(command)
    .option('--license <file>', 'license file from your vendor; it is saved for later commands')
    .option('--offline <bundle>', 'use a file created by "bundle" instead of the registry')
    .option('--registry <url>', 'registry or mirror URL (default: the vendor’s registry)')
    .option('--registry-kind <kind>', 'registry type: auto, hypersync or npm (default: auto)')
    .option('--token-file <file>', 'file with the access token for a standard npm registry')
    .option('--ca <file>', 'PEM file with additional trusted CA certificates')
    .option('--connect-timeout <seconds>', 'time allowed for connecting, including the proxy tunnel and TLS')
    .option('--timeout <seconds>', 'time that a request may go without receiving data')
    .option('--retries <count>', 'number of times to repeat a request that failed without progress');
}

function waiting(command: Command): Command {
  return command.addOption(wait()).addOption(selfTestTimeout());
}

const wait = (): Option =>
  new Option('--wait <seconds>', 'time to wait if another command has locked the installation (default: 0)');

const selfTestTimeout = (): Option =>
  new Option('--self-test-timeout <seconds>', 'timeout for the self-test (default: 120)');

const allowWeakerEvidence = (): Option =>
  new Option('--allow-weaker-evidence', 'accept a release that demands less evidence than an earlier one');

function consent(command: Command): Command {
  return command
    .option('--yes', 'remove or downgrade plugins without asking for confirmation')
    .addOption(allowWeakerEvidence());
}

function text(value: string | boolean | undefined): string | null {
  return typeof value === 'string' ? value : null;
}

const EXAMPLES = `
Examples:
  hyper-install --tier CORE                              install without a license
  hyper-install plan --tier PRO --license license.jwt    preview the changes
  hyper-install --tier PRO --license license.jwt         install atomically and self-test
  hyper-install status                                   show health, recalls and expiry dates
  hyper-install verify --output json                     show the signer of each package
  hyper-install rollback                                 activate the previous generation
  hyper-install bundle --tier CORE --out core.tgz        create an offline bundle
  hyper-install --tier CORE --offline core.tgz           install from it without a network

Settings can also come from the environment (--root is HYPERSYNC_ROOT) or the YAML file (root:).
Exit codes: 0 success, 2 changes pending, 64 invalid usage, 65 invalid data, 69 registry unreachable,
73 cannot write, 75 locked, 77 no valid license, 78 invalid configuration, 80 verification failed,
81 version yanked, 83 self-test failed, 130 interrupted.
`;
