import { codes, HyperSyncError } from '@hypersync/base';
import { Option, type Command } from 'commander';
import { reportBundle } from '../cli/bundle-command.ts';
import { report } from '../cli/catalog-commands.ts';
import { readLine } from '../cli/passphrase.ts';
import type { AddCommand, CommandContext } from '../cli/command.ts';
import { warnAboutReissues } from '../cli/reissue-warning.ts';
import { SPELLINGS } from '../cli/spellings.ts';
import type { Signer } from '../signer.ts';
import type { Ceremony } from './ceremony-file.ts';
import { OFFLINE_ROLES, type OfflineRole } from './deferral.ts';

/** The commands that can need the root or targets keys, and that leave their signatures to a ceremony. */
const COMMANDS = [
  'publish',
  'promote',
  'recall',
  'license revoke',
  'keys rotate',
  'installer publish',
  'registry move',
  'bundle',
  'recover',
];

/** Adds the `keys ceremony` commands. */
export function addCeremonyCommands(keys: Command, add: AddCommand): void {
  const ceremony = keys.command('ceremony').description('collect root and targets signatures from offline key holders');
  addStart(ceremony, add);
  addSign(ceremony, add);
  add(
    ceremony,
    'finish <file>',
    'check the signatures of a ceremony and publish its change, or write its bundle',
    ['hyper-publish keys ceremony finish ceremony.json --passphrase-file ~/passphrase'],
    async (context, _flags, [path = '']) => {
      const { finishCeremony } = await import('./finish.ts');
      const { file } = (await import('./ceremony-file.ts')).readCeremony(path);
      const workspace = await context.workspace();
      const bundle = await (await import('./finish-bundle.ts')).finishBundleCeremony(workspace, file);
      if (bundle !== null) return reportBundle(context, bundle);
      report(context, await finishCeremony(workspace, await context.passphrase(), file), {});
      await warnAboutReissues(context, workspace);
    },
  );
  add<{ token?: string; role: OfflineRole }>(
    ceremony,
    'keygen <name>',
    'create a root or targets key on a holder’s machine, as <name>.pem and <name>.pub',
    ['hyper-publish keys ceremony keygen holder-a --passphrase-file ~/passphrase'],
    async (context, { token, role }, [name = '']) => {
      const { makeHolderKey } = await import('./holder-key.ts');
      const key = makeHolderKey(
        name,
        token === undefined ? { passphrase: await context.neededPassphrase() } : { token, role },
      );
      const text = `Created the key ${key.keyId}. Hand over only ${key.publicKeyFile}.`;
      context.console.result({ kind: 'holder-key', ...key }, text);
    },
  )
    .option('--token <uri>', 'generate the private key in this PKCS#11 token instead of a file')
    .addOption(
      new Option('--role <role>', 'role whose metadata the token must be able to sign')
        .choices(OFFLINE_ROLES)
        .default('targets'),
    );
}

function addStart(ceremony: Command, add: AddCommand): void {
  add(
    ceremony,
    'start <file> [command...]',
    'prepare the change of the command after --, or else a renewal, and write the file that holders sign',
    [
      'hyper-publish keys ceremony start ceremony.json --passphrase-file ~/passphrase',
      'hyper-publish keys ceremony start ceremony.json --passphrase-file ~/passphrase -- keys rotate --role root --public-key holder-a.pub',
      'hyper-publish keys ceremony start ceremony.json --passphrase-file ~/passphrase -- license revoke L-0a1b2c3d4e5f6071',
      'hyper-publish keys ceremony start ceremony.json -- bundle --tier PRO --valid-for 365d --out pro.tgz',
    ],
    async (context, _flags, [path = '', ...command]) => {
      checkCommand(command);
      (await import('./holder-key.ts')).refuseOverwrite(path);
      const { renewOfflineRoles, startCeremony } = await import('./start.ts');
      const started = await startCeremony(await context.workspace(), async (deferred) => {
        if (command.length === 0) return renewOfflineRoles(deferred, await context.passphrase());
        // The inner command's output is dropped, because it would report that it wrote nothing.
        const console = { ...context.console, result: () => {}, warning: () => {} };
        return context.run(command, { ...context, console, workspace: async () => deferred });
      });
      await save(context, path, started);
    },
  );
}

function checkCommand(command: readonly string[]): void {
  const typed = command.map((word, at) => (at === 0 ? (SPELLINGS.aliases[word] ?? word) : word)).join(' ');
  if (command.length > 0 && !COMMANDS.some((name) => `${typed} `.startsWith(`${name} `)))
    throw new HyperSyncError(codes.invalidUsage, `A ceremony can run these commands: ${COMMANDS.join(', ')}.`);
  if (command.some((word) => /^(--to-npm|--dry-run)/.test(word)))
    throw new HyperSyncError(codes.invalidUsage, 'A ceremony cannot be combined with --to-npm or --dry-run.');
  if (command.some((word) => /^(-w|--workspace|--output|--passphrase-|--pin-)/.test(word)))
    throw new HyperSyncError(codes.invalidUsage, 'Give the workspace, output, passphrase and PIN flags before the --.');
}

interface SignFlags {
  readonly key?: string;
  readonly token?: string;
  readonly firstRoot?: string;
  readonly yes?: boolean;
}

function addSign(ceremony: Command, add: AddCommand): void {
  add<SignFlags>(
    ceremony,
    'sign <file>',
    'show what a ceremony changes and add your signature; it needs no workspace or network',
    ['hyper-publish keys ceremony sign ceremony.json --key holder-a.pem --passphrase-file ~/passphrase'],
    async (context, flags, [path = '']) => {
      const { invalidCeremony, readCeremony } = await import('./ceremony-file.ts');
      const { dutiesOf, refuseExpired, signCeremony } = await import('./sign.ts');
      const { changesOf } = await import('./changes.ts');
      const opened = readCeremony(path);
      if (flags.firstRoot !== undefined && flags.firstRoot.toLowerCase() !== opened.firstRoot)
        throw invalidCeremony(`The first root in ${path} has the digest ${opened.firstRoot}, not the expected one.`);
      refuseExpired(opened, context.environment.clock.now());
      const duties = dutiesOf(opened, await holderSigners(context, flags));
      const changes = [...new Set(duties.map(({ role }) => role))].flatMap((role) => changesOf(opened, role));
      // This bypasses `console.note`, which redacts whatever resembles a secret. A signer must see everything.
      context.environment.stderr.write(
        `First root: ${opened.firstRoot}\nYou are signing these changes:\n${changes.join('\n')}\n`,
      );
      if (flags.yes !== true) await confirm(context, flags.passphraseStdin === true || flags.pinStdin === true);
      await save(context, path, await signCeremony(opened, duties), { changes });
    },
  )
    .addOption(new Option('--key <file>', 'your encrypted private key').conflicts('token'))
    .option('--token <uri>', 'the PKCS#11 token that holds your key')
    .option('--first-root <sha256>', 'refuse the file unless the vendor’s 1.root.json has this digest')
    .option('--yes', 'sign without asking; required without a terminal');
}

async function holderSigners(context: CommandContext, { key, token }: SignFlags): Promise<readonly Signer[]> {
  if (token !== undefined) return (await import('../keys/token-keys.ts')).tufSignersIn(token);
  if (key === undefined) throw new HyperSyncError(codes.invalidUsage, 'Name your key with --key or --token.');
  const { openKeyFile } = await import('../keyring.ts');
  return [openKeyFile(key, { id: key, algorithm: 'ed25519' }, await context.neededPassphrase())];
}

async function confirm({ environment: { stdin, stderr } }: CommandContext, isInputUsed: boolean): Promise<void> {
  if (!isInputUsed && 'isTTY' in stdin && stdin.isTTY === true) {
    stderr.write('Type "yes" to sign: ');
    if (
      Buffer.from(await readLine(stdin))
        .toString()
        .trim() === 'yes'
    )
      return;
  }
  throw new HyperSyncError(codes.ceremonyNotConfirmed, 'The changes were not confirmed, so nothing was signed.');
}

async function save(context: CommandContext, file: string, ceremony: Ceremony, more: object = {}): Promise<void> {
  const { formatThreshold, isMet, thresholdsOf } = await import('./thresholds.ts');
  (await import('./ceremony-file.ts')).writeCeremony(file, ceremony.file);
  const thresholds = thresholdsOf(ceremony);
  const complete = thresholds.every(isMet);
  const next = `Next: hyper-publish keys ceremony ${complete ? 'finish' : 'sign'} ${file}`;
  const body = {
    kind: 'ceremony',
    id: ceremony.file.id,
    file,
    firstRoot: ceremony.firstRoot,
    complete,
    thresholds,
    ...more,
  };
  context.console.result(body, [...thresholds.map(formatThreshold), next].join('\n'));
}
