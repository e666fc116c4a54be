import { codes, errorFrom, HyperSyncError, redact } from '@hypersync/base';
import { addGroupHelp, resolveCommand } from '@hypersync/base/command-line';
import { Command, CommanderError, Option } from 'commander';
import { createConsole, type Console, type PublisherEnvironment } from './console.ts';
import type { Secret } from '@hypersync/registry-client';
import about from '../../package.json' with { type: 'json' };
import { writeGitRules } from '../gitignore.ts';
import type { Workspace } from '../workspace.ts';
import type { CommonFlags, CommandContext, AddCommand } from './command.ts';
import { SPELLINGS } from './spellings.ts';
import { commandCompleter } from './suggested-commands.ts';

const EXIT_USAGE = 64;

/** Runs `hyper-publish` and resolves to its exit code. Errors of a command are printed instead of thrown. */
export async function runPublisher(argv: readonly string[], environment: PublisherEnvironment): Promise<number> {
  let exitCode = 0;
  const program: Command = await commandTree(environment, async (flags, action) => {
    const complete = commandCompleter(program, flags, defaultWorkspace(environment));
    const console = createConsole(environment, flags.output, complete);
    const fail = (thrown: unknown): void => {
      if (thrown instanceof CommanderError) throw thrown;
      const error = errorFrom(thrown);
      console.error(error);
      exitCode ||= error.exitCode;
    };
    let published: Workspace | undefined;
    const context = contextFor(environment, console, flags, (workspace) => (published = workspace));
    try {
      const [{ readPin }, { withPin }] = [await import('./pin.ts'), await import('../keys/token-pin.ts')];
      await withPin(await readPin(environment, flags), () => action(context));
    } catch (thrown) {
      fail(thrown);
    }
    // This follows the result, so that a mirror cannot cost a license token, and it also follows a command that has
    // published and then failed.
    if (published !== undefined)
      await (await import('../mirrors/commands.ts')).syncAfterPublication(published).catch(fail);
  });
  try {
    await program.parseAsync(resolveCommand(program, SPELLINGS, argv).argv, { from: 'user' });
  } catch (thrown) {
    if (!(thrown instanceof CommanderError)) throw thrown;
    return thrown.exitCode === 0 ? 0 : EXIT_USAGE;
  }
  return exitCode;
}

/** Builds the command tree. `execute` supplies the chosen command's action with its context. */
export async function commandTree(
  environment: PublisherEnvironment,
  execute: (flags: CommonFlags, action: (context: CommandContext) => Promise<void>) => Promise<void>,
): Promise<Command> {
  const add: AddCommand = (parent, usage, summary, examples, action) => {
    const command = parent
      .command(usage)
      .description(summary)
      .addOption(
        new Option('-w, --workspace <dir>', 'vendor workspace directory').default(defaultWorkspace(environment)),
      )
      .addOption(new Option('--output <form>', 'output format').choices(['text', 'json']).default('text'))
      .option('--passphrase-file <file>', 'file whose first line is the passphrase of the key files')
      .option('--passphrase-stdin', 'read the passphrase from standard input')
      .option('--pin-file <file>', 'file whose first line is the PIN of the PKCS#11 token')
      .option('--pin-stdin', 'read the PIN from standard input')
      .addHelpText('after', `\nExamples:\n${examples.map((example) => `  $ ${example}`).join('\n')}\n`);
    command.action(async () => {
      const flags = command.opts<Parameters<typeof action>[1]>();
      const args = command.processedArgs.flat().filter((arg) => typeof arg === 'string');
      const commandName = `${parent.parent === null ? '' : `${parent.name()} `}${command.name()}`;
      await execute({ ...flags, commandName }, (context) => action(context, flags, args));
    });
    return command;
  };
  const program = new Command('hyper-publish')
    .description('Builds, signs and publishes HyperSync packages, and manages a vendor’s keys and licenses.')
    .version(about.version, '-V, --version')
    // `build` has a --version of its own.
    .enablePositionalOptions()
    .exitOverride()
    .configureOutput({
      writeOut: (text) => environment.stdout.write(text),
      writeErr: (text) => environment.stderr.write(text),
      outputError: (text, write) => write(withoutSecrets(text)),
    })
    .showHelpAfterError('(run with --help to see usage and examples)')
    .addHelpText('after', NOTES);
  const { addCommands } = await import('./commands.ts');
  addCommands(program, add);
  addGroupHelp(program, SPELLINGS);
  return program;
}

function defaultWorkspace({ env }: PublisherEnvironment): string {
  return env['HYPERSYNC_WORKSPACE'] ?? '.';
}

/** Removes what commander quotes from a mistaken command line, such as `--passphrase=...` or an unquoted passphrase. */
function withoutSecrets(usageError: string): string {
  return redact(usageError)
    .replace(/(unknown option '[^=']*)=.*'/, "$1'")
    .replace(/(too many arguments.* but got \d+).*/, '$1.');
}

const NOTES = `
Examples:
  $ hyper-publish build
  $ hyper-publish publish --passphrase-file ~/passphrase
  $ hyper-publish status

Exit codes: 0 success, 64 invalid usage, 65 invalid data, 69 registry unreachable or mirror behind, 70 internal error,
73 disk full, 75 tree is locked, 78 invalid configuration or keys.
Secrets are read from files or standard input. Only the credentials of a bucket and the PIN of a token
(HYPERSYNC_PKCS11_PIN) may be in the environment. Append _FILE to the variable's name to give a path instead.
`;

function contextFor(
  environment: PublisherEnvironment,
  console: Console,
  flags: CommonFlags,
  onPublished: (workspace: Workspace) => void,
): CommandContext {
  const passphrase = async (): Promise<Secret | null> =>
    (await import('./passphrase.ts')).readPassphrase(environment.stdin, flags);
  return {
    environment,
    console,
    passphrase,
    run: async (argv, context) => {
      const program = await commandTree(environment, (_flags, action) => action(context));
      await program.parseAsync(resolveCommand(program, SPELLINGS, argv).argv, { from: 'user' });
    },
    workspace: async ({ readOnly } = { readOnly: flags.dryRun ?? false }) => {
      const { openWorkspace } = await import('../workspace.ts');
      const onProgress = (event: { step: string; detail: string }): void =>
        console.note(`${event.step.padEnd(8)} ${event.detail}`);
      const { clock, env } = environment;
      const workspace = openWorkspace({ directory: flags.workspace, clock, env, onProgress });
      try {
        if (!readOnly) writeGitRules(workspace.directory);
      } catch (thrown) {
        // A scheduled metadata renewal may be allowed to write only to the tree.
        console.warning(errorFrom(thrown).message);
      }
      return { ...workspace, command: flags.commandName, onPublished: () => onPublished(workspace) };
    },
    neededPassphrase: async () => {
      const secret = await passphrase();
      if (secret === null)
        throw new HyperSyncError(
          codes.passphraseRequired,
          'This command needs the passphrase of the key files in order to sign.',
        );
      return secret;
    },
  };
}
