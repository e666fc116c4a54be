import { stat } from 'node:fs/promises';
import { codes, errorFrom, HyperSyncError, LIMITS, readUserText, type Clock } from '@hypersync/base';
import { asksForJson, examples, resolveCommand, type Spellings } from '@hypersync/base/command-line';
import { completionScript } from '@hypersync/base/completion';
import { durationFlag } from '@hypersync/base/duration-flag';
import { adaptVendorAdvice } from '@hypersync/base/steps';
import { systemCodeOf } from '@hypersync/base/system-error';
import { openStore, type Environment, type ObjectStore } from '@hypersync/object-store';
import { Command, CommanderError, Option } from 'commander';
import about from '../package.json' with { type: 'json' };
import {
  addBucketCommands,
  refuseUnusedEndpoint,
  storeOptionsOf,
  wholeNumber,
  withTree,
  type TreeFlags,
} from './bucket/commands.ts';
import { describeExpiry } from './tree/expiry.ts';
import { parseRateLimits } from './http/rate-limits.ts';
import type { ReportOptions } from './reports/intake.ts';

/** The external dependencies of the program. `main.ts` supplies the real ones. */
export interface ProgramEnvironment {
  /** The command-line arguments, without the interpreter and script. */
  readonly argv: readonly string[];
  readonly stdout: { write(text: string): unknown };
  readonly stderr: { write(text: string): unknown };
  readonly clock: Clock;
  /** The environment variables, which configure an object store. */
  readonly env?: Environment;
  /** Called once the server is listening. The server shuts down when the returned promise resolves. */
  readonly stop: () => Promise<unknown>;
}

type Form = 'text' | 'json';

/** What `hyper-registry` accepts beyond the names in its help. */
export const SPELLINGS: Spellings = {
  overridable: ['serve', '--tree', '--output'],
  aliases: { save: 'backup' },
  suggestions: { fsck: ['verify --tree DIRECTORY'] },
};

const EXIT_USAGE = 64;
const EXAMPLES = `
Examples:
  hyper-registry serve --tree ./tree
  hyper-registry verify --tree /srv/tree --output json
  hyper-registry backup --tree /srv/tree --to /backup/tree-monday.tar
  source <(hyper-registry completion bash)`;

/** Runs `hyper-registry` and resolves to its exit code. It never rejects. */
export async function runProgram(environment: ProgramEnvironment): Promise<number> {
  const { argv, stdout, stderr } = environment;
  let exitCode = 0;
  const program = commandTree(environment, (code) => void (exitCode = code));
  for (const command of [program, ...program.commands]) {
    command
      .exitOverride()
      .configureOutput({ writeOut: (text) => stdout.write(text), writeErr: (text) => stderr.write(text) });
  }
  try {
    await program.parseAsync(resolveCommand(program, SPELLINGS, argv).argv, { from: 'user' });
    return exitCode;
  } catch (thrown) {
    if (thrown instanceof CommanderError) return thrown.exitCode === 0 ? 0 : EXIT_USAGE;
    const error = errorFrom(thrown);
    const { title, message } = error.toJSON();
    const hint = adaptVendorAdvice(error.hint);
    if (asksForJson(argv)) {
      const value = { schemaVersion: 1, kind: 'error', error: { ...error.toJSON(), hint, exitCode: error.exitCode } };
      stdout.write(`${JSON.stringify(value, null, 2)}\n`);
    }
    stderr.write(`error ${error.code} ${title}\n  ${message}\n  What to do: ${hint}\n`);
    return error.exitCode;
  }
}

/** Builds the parser. A command passes its exit code to `exit`. */
export function commandTree(environment: ProgramEnvironment, exit: (code: number) => void): Command {
  const program = new Command('hyper-registry')
    .description('Serves a published registry tree to licensed clients, and checks and backs up the tree.')
    .version(about.version, '-V, --version')
    .showHelpAfterError('(run with --help to see the flags and examples)')
    .addHelpText('after', EXAMPLES);
  const output = (): Option => new Option('--output <form>', 'output format').choices(['text', 'json']).default('text');

  addServe(program, environment);

  withTree(program.command('verify'))
    .description(
      'check the integrity of every file in the tree and list expiry dates; exits with 65 if it finds a problem',
    )
    .addHelpText('after', examples('hyper-registry verify --tree /srv/tree'))
    .action(async (options: TreeFlags) => exit(await check(environment, options)));

  withTree(program.command('backup'))
    .description('create a consistent, verified copy of the tree in a new directory or .tar file')
    .requiredOption('--to <path>', 'new directory, or new file ending in .tar')
    .addHelpText('after', examples('hyper-registry backup --tree /srv/tree --to /backup/tree-monday.tar'))
    .action(async (options: TreeFlags & { to: string }) => copy(environment, options));

  addBucketCommands(program, environment);

  program
    .command('completion <shell>')
    .description('print the completion script for bash, zsh or fish')
    .addOption(output())
    .addHelpText('after', examples('source <(hyper-registry completion bash)'))
    .action((shell: string, options: { output: Form }) => {
      const script = completionScript(program, shell);
      const value = { schemaVersion: 1, kind: 'completion', shell, script };
      environment.stdout.write(options.output === 'json' ? `${JSON.stringify(value, null, 2)}\n` : script);
    });
  return program;
}

function addServe(program: Command, environment: ProgramEnvironment): void {
  withTree(program.command('serve'))
    .description('serve the tree, reloading it after each publication; shuts down gracefully on SIGINT or SIGTERM')
    .option('--host <address>', 'address to listen on', '127.0.0.1')
    .option('--port <number>', 'port to listen on; 0 picks a free port', '4873')
    .option('--origin <url>', 'public URL to use in packuments (default: the one in registry.json)')
    .option('--tls-cert <file>', 'TLS certificate chain (PEM)')
    .option('--tls-key <file>', 'TLS private key (PEM)')
    .option('--behind-proxy', 'allow plain HTTP on a non-loopback address, behind a proxy that terminates TLS')
    .option(
      '--rate-limit <rate>',
      'requests per second for each customer, or CUSTOMER=RATE for one; repeatable (default: no limit)',
      (value: string, before: readonly string[] | undefined) => [...(before ?? []), value],
    )
    .option('--signed-url-lifetime <duration>', 'with an object store: how long a download URL is valid', '2m')
    .option('--usage-metrics <host:port>', 'serve the download metrics of each customer at this private address')
    .option(
      '--reports <location>',
      'folder or object store for the reports of hosts (default: HYPERSYNC_REPORTS, or refuse them)',
    )
    .option('--report-rate <number>', 'reports per second for each customer, and for unlicensed hosts', '10')
    .option(
      '--report-hosts <number>',
      'hosts whose reports are stored for each customer, and for unlicensed hosts',
      '10000',
    )
    .addOption(
      new Option('--log-level <level>', 'minimum level of the log on stderr')
        .choices(['silent', 'error', 'warn', 'info'])
        .default('info'),
    )
    .addHelpText(
      'after',
      examples(
        'hyper-registry serve --tree ./tree',
        'hyper-registry serve --tree /srv/tree --host 0.0.0.0 --tls-cert cert.pem --tls-key key.pem',
        'hyper-registry serve --tree s3://acme-registry/tree --endpoint https://s3.example --rate-limit 20',
        'hyper-registry serve --tree /srv/tree --reports /srv/reports',
      ),
    )
    .action(async (options: ServeOptions) => serve(environment, options));
}

interface ServeOptions extends TreeFlags {
  readonly signedUrlLifetime: string;
  readonly host: string;
  readonly port: string;
  readonly origin?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
  readonly behindProxy?: boolean;
  readonly rateLimit?: readonly string[];
  readonly usageMetrics?: string;
  readonly reports?: string;
  readonly reportRate: string;
  readonly reportHosts: string;
  readonly logLevel: 'silent' | 'error' | 'warn' | 'info';
}

async function serve({ clock, stdout, stderr, stop, env }: ProgramEnvironment, options: ServeOptions): Promise<void> {
  const port = Number(options.port);
  if (!/^\d{1,5}$/.test(options.port) || port > 65_535)
    throw new HyperSyncError(codes.invalidUsage, `--port ${options.port} is not a valid port.`);
  const tls = readTls(options);
  const rateLimits = parseRateLimits(options.rateLimit ?? []);
  const usageAddress = options.usageMetrics === undefined ? null : usageAddressOf(options.usageMetrics);
  const local = ['127.0.0.1', '::1', 'localhost'].includes(options.host);
  if (!local && tls === null && options.behindProxy !== true) {
    throw new HyperSyncError(codes.plainHttpRejected, `--host ${options.host} would serve remote clients without TLS.`);
  }
  const signedUrlSeconds = durationFlag(options.signedUrlLifetime, '--signed-url-lifetime', { unit: 's', most: 3600 });
  const store = storeOptionsOf(options, env);
  const reports = reportOptionsOf(options, env);
  if (store === null) await mustBeFolder(options.tree);
  const { pino } = await import('pino');
  const logger = pino(
    { level: options.logLevel, base: { program: 'hyper-registry' }, timestamp: pino.stdTimeFunctions.isoTime },
    {
      write: (line: string) => void stderr.write(line),
    },
  );
  const { createRegistryServer } = await import('./server.ts');
  const server = await createRegistryServer({
    tree: options.tree,
    clock,
    logger,
    rateLimits,
    ...(reports !== null && { reports }),
    ...(store !== null && { store, signedUrlSeconds }),
    ...(options.origin === undefined ? {} : { origin: originOf(options.origin) }),
    ...(tls === null ? {} : { tls }),
  });
  await using _running = { [Symbol.asyncDispose]: () => server.close() };
  if (usageAddress !== null) await server.listenForUsage?.(usageAddress);
  const address = await server.listen({ host: options.host, port });
  const { release, origin } = server.state();
  const value = { schemaVersion: 1, kind: 'serving', tree: options.tree, address, origin, release };
  stdout.write(
    options.output === 'json'
      ? `${JSON.stringify(value)}\n`
      : `Serving ${options.tree} (release ${release}) at ${address}\n`,
  );
  await stop();
}

function reportOptionsOf(options: ServeOptions, env: Environment = {}): ReportOptions | null {
  const rate = wholeNumber('--report-rate', options.reportRate, 1, 100_000);
  const maxHosts = wholeNumber('--report-hosts', options.reportHosts, 1, 1_000_000);
  const location = options.reports ?? env['HYPERSYNC_REPORTS'] ?? '';
  if (location === '') return null;
  return { location: storeOptionsOf({ ...options, tree: location }, env) ?? location, rate, maxHosts };
}

function usageAddressOf(text: string): { readonly host: string; readonly port: number } {
  const [, host, port] = /^\[?([^[\]]+)\]?:(\d{1,5})$/.exec(text) ?? [];
  if (host !== undefined && Number(port) <= 65_535) return { host, port: Number(port) };
  throw new HyperSyncError(codes.invalidUsage, '--usage-metrics must be an address such as 127.0.0.1:9873.');
}

function originOf(text: string): string {
  const url = URL.parse(text);
  if (url === null || !/^https?:$/.test(url.protocol) || url.search + url.hash + url.username + url.password !== '') {
    // The value is not quoted, because it may contain a password.
    const message = '--origin must be a URL such as https://registry.example, without credentials, query or fragment.';
    throw new HyperSyncError(codes.invalidUsage, message);
  }
  return url.href.replace(/\/+$/, '');
}

function readTls({ tlsCert, tlsKey }: ServeOptions): { cert: string; key: string } | null {
  if (tlsCert === undefined && tlsKey === undefined) return null;
  if (tlsCert === undefined || tlsKey === undefined)
    throw new HyperSyncError(codes.invalidUsage, '--tls-cert and --tls-key must be used together.');
  return { cert: readUserText(tlsCert, LIMITS.keyFileBytes), key: readUserText(tlsKey, LIMITS.keyFileBytes) };
}

async function mustBeFolder(path: string): Promise<void> {
  const facts = await stat(path).catch((cause: unknown) => {
    throw new HyperSyncError(codes.fileUnreadable, `${path}: ${systemCodeOf(cause) ?? 'cannot be read'}.`, {
      cause,
    });
  });
  if (!facts.isDirectory()) throw new HyperSyncError(codes.fileUnreadable, `${path} is not a directory.`);
}

/** Opens the object store that `--tree` names. Returns null if it names a folder, which must exist. */
async function storeOf(flags: TreeFlags, env: Environment | undefined): Promise<ObjectStore | null> {
  refuseUnusedEndpoint(flags);
  const options = storeOptionsOf(flags, env);
  return options === null ? mustBeFolder(flags.tree).then(() => null) : openStore(options);
}

async function check({ clock, stdout, stderr, env }: ProgramEnvironment, flags: TreeFlags): Promise<number> {
  const { tree, output } = flags;
  const store = await storeOf(flags, env);
  const report =
    store === null
      ? await (await import('./fsck.ts')).fsck(tree, clock)
      : await (await import('./bucket/maintenance.ts')).fsckBucket(store, clock);
  if (output === 'json') stdout.write(`${JSON.stringify(report, null, 2)}\n`);
  else {
    for (const fault of report.faults) stdout.write(`${fault.kind}: ${fault.path}: ${fault.message}\n`);
    for (const expiry of report.expiries) stdout.write(`${describeExpiry(expiry, clock.now())}\n`);
    const { packages, versions, tiers, files } = report.checked;
    stdout.write(
      `${packages} packages, ${versions} versions, ${tiers} tiers, ${files} files: ${report.ok ? 'no problems found' : `${report.faults.length} problem(s)`}\n`,
    );
  }
  const expiring = report.expiries.filter(({ state }) => state === 'expiring').map(({ role }) => role);
  if (expiring.length > 0) stderr.write(`warning: metadata that must be renewed soon: ${expiring.join(', ')}\n`);
  if (report.ok) return 0;
  const error = new HyperSyncError(codes.treeCheckFailed, `${tree} has ${report.faults.length} problem(s).`);
  stderr.write(`error ${error.code} ${error.message}\n  What to do: ${error.hint}\n`);
  return error.exitCode;
}

async function copy({ clock, stdout, env }: ProgramEnvironment, flags: TreeFlags & { to: string }): Promise<void> {
  const { tree, to, output } = flags;
  const store = await storeOf(flags, env);
  const report =
    store === null
      ? await (await import('./backup.ts')).backup(tree, to, { clock })
      : await (await import('./bucket/maintenance.ts')).backUpBucket(store, to, clock);
  if (output === 'json') stdout.write(`${JSON.stringify(report, null, 2)}\n`);
  else stdout.write(`Backed up ${tree} to ${to} (${report.files} files, ${report.bytes} bytes).\n`);
}
