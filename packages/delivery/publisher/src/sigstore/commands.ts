import { resolve } from 'node:path';
import { codes, HyperSyncError, LIMITS, parseJson, readUserText, toUtf8 } from '@hypersync/base';
import type { Command } from 'commander';
import type { AddCommand, CommandContext } from '../cli/command.ts';
import type { SigstoreSettings } from './settings.ts';
import type { VerifyFlags } from './verify-file.ts';

interface ConfigureFlags {
  readonly trustedRoot: string;
  readonly timestampUrl?: string;
  readonly rekorUrl?: string;
  readonly fulcioUrl?: string;
  readonly issuer?: string;
  readonly identity?: string;
  readonly tokenFile?: string;
  readonly caFile?: string;
}

/** Adds the `sigstore` commands and `verify-bundle`. */
export function addSigstoreCommands(program: Command, add: AddCommand): void {
  const sigstore = program
    .command('sigstore')
    .description('configure timestamps, a transparency log and keyless signing');
  add<ConfigureFlags>(
    sigstore,
    'set',
    'replace the Sigstore settings; the next publish applies them',
    [
      'hyper-publish sigstore set --trusted-root trusted_root.json --timestamp-url https://tsa.example/tsr --rekor-url https://rekor.example',
    ],
    configure,
  )
    .requiredOption('--trusted-root <file>', 'Sigstore trusted root that lists the services’ keys and certificates')
    .option('--timestamp-url <url>', 'full URL of an RFC 3161 timestamp authority')
    .option('--rekor-url <url>', 'base URL of a Rekor v1 transparency log')
    .option('--fulcio-url <url>', 'base URL of Fulcio, for keyless signing')
    .option('--issuer <url>', 'exact OIDC issuer in the keyless signer’s certificate')
    .option(
      '--identity <name>',
      'certificate identity of the keyless signer; it may end in a pattern such as @refs/tags/*',
    )
    .option('--token-file <file>', 'file with the OIDC token, read for each signature')
    .option('--ca-file <file>', 'additional CA certificates for TLS connections to the services');
  add(sigstore, 'show', 'show the Sigstore settings', ['hyper-publish sigstore show'], async (context) => {
    const { readSigstore } = await import('./settings.ts');
    const { directory } = await context.workspace({ readOnly: true });
    printSettings(context, readSigstore(directory)?.settings ?? null);
  });
  const summary = 'stop using the services; hosts that already demand their evidence must consent to the next release';
  add(sigstore, 'remove', summary, ['hyper-publish sigstore remove'], async (context) => {
    const { removeSigstore } = await import('./settings.ts');
    removeSigstore((await context.workspace()).directory);
    printSettings(context, null);
  });
  addVerifyCommand(program, add);
}

function addVerifyCommand(program: Command, add: AddCommand): void {
  add<VerifyFlags>(
    program,
    'verify-bundle <artifact>',
    'verify a file against any Sigstore bundle, offline and as a host would; needs no workspace',
    [
      'hyper-publish verify-bundle x.tgz --bundle x.sigstore.json --trusted-root trusted_root.json --key key.pub',
      'hyper-publish verify-bundle x.tgz --bundle x.sigstore.json --trusted-root trusted_root.json --certificate-oidc-issuer https://ci.example --certificate-identity release@example.com',
    ],
    async (context, flags, [artifact = '']) => {
      const { verifyFile } = await import('./verify-file.ts');
      const { mode, timestamps, logEntries } = verifyFile(artifact, flags);
      const lines = [
        `Verified ${artifact} (${mode}).`,
        ...timestamps.map(({ time }) => `  timestamp  ${time}`),
        ...logEntries.map(({ log, index }) => `  log entry  ${index} in ${log}`),
      ];
      context.console.result({ kind: 'bundle-verification', mode, timestamps, logEntries }, lines.join('\n'));
    },
  )
    .requiredOption('--bundle <file>', 'Sigstore bundle with an in-toto statement or a message signature')
    .requiredOption('--trusted-root <file>', 'Sigstore trusted root')
    .option('--key <file>', 'public key of the signer, as PEM')
    .option(
      '--certificate-identity <name>',
      'identity of a keyless signer; it may end in a pattern such as @refs/tags/*',
    )
    .option('--certificate-oidc-issuer <url>', 'exact OIDC issuer of a keyless signer')
    .option('--require-timestamp', 'require an RFC 3161 timestamp')
    .option('--no-require-log', 'accept a bundle without a transparency-log entry');
}

async function configure(context: CommandContext, flags: ConfigureFlags): Promise<void> {
  const { writeSigstore } = await import('./settings.ts');
  const { directory } = await context.workspace();
  const settings = settingsFrom(flags);
  const limits = { maxBytes: LIMITS.trustedRootBytes, maxDepth: LIMITS.manifestDepth - 1, source: flags.trustedRoot };
  const trustedRoot = parseJson(toUtf8(readUserText(flags.trustedRoot, limits.maxBytes)), limits);
  writeSigstore(directory, settings, trustedRoot);
  printSettings(context, settings);
  context.console.note('Run hyper-publish publish to add this evidence to the tiers from Advanced up.');
}

function settingsFrom(flags: ConfigureFlags): SigstoreSettings {
  const { timestampUrl = null, rekorUrl = null, fulcioUrl, issuer, identity, tokenFile, caFile } = flags;
  const pathOf = (file: string | undefined): string | null => (file === undefined ? null : resolve(file));
  const common = { timestampUrl, rekorUrl, caFile: pathOf(caFile) };
  if ((fulcioUrl ?? issuer ?? identity ?? tokenFile) === undefined) return { ...common, keyless: null };
  if (fulcioUrl === undefined || issuer === undefined || identity === undefined) {
    const message = 'Keyless signing needs --fulcio-url, --issuer and --identity.';
    throw new HyperSyncError(codes.invalidSigstoreSettings, message);
  }
  if (tokenFile?.startsWith('eyJ')) {
    throw new HyperSyncError(codes.invalidSigstoreSettings, '--token-file takes a path, not the token.');
  }
  return { ...common, keyless: { fulcioUrl, issuer, identity, tokenFile: pathOf(tokenFile) } };
}

function printSettings({ console }: CommandContext, settings: SigstoreSettings | null): void {
  const keyless = settings?.keyless ?? null;
  const lines = [
    `Timestamp authority  ${settings?.timestampUrl ?? 'none'}`,
    `Transparency log     ${settings?.rekorUrl ?? 'none'}`,
    `Keyless signing      ${keyless === null ? 'none' : `${keyless.identity} from ${keyless.issuer}, at ${keyless.fulcioUrl}`}`,
  ];
  console.result({ kind: 'sigstore-settings', settings }, lines.join('\n'));
}
