/** @file The `mirror` commands, and `publish --to-npm`. */
import { createHash } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import { parseTier, tierName } from '@hypersync/manifest';
import { Option, type Command } from 'commander';
import type { AddCommand, CommandContext } from '../cli/command.ts';
import { checkSecretPath } from '../cli/secret-path.ts';
import { readHeads, requirePublished } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { forgetMirror, isMirrorName, readMirrors, requireMirror, type Mirror, type MirrorLogin } from './registered.ts';
import type { MirrorStatus } from './sync.ts';

interface AddFlags {
  readonly tier?: string;
  readonly tokenFile?: string;
  readonly tokenCommand?: string;
  readonly widen?: boolean;
  readonly allowAnonymous?: boolean;
  readonly dryRun?: boolean;
}

/** Adds the `mirror` commands. */
export function addMirrorCommands(program: Command, add: AddCommand): void {
  const group = program.command('mirror').description('keep standard npm registries up to date, one for each tier');
  add<AddFlags>(
    group,
    'add <name> <url>',
    'register an npm registry for a tier and fill it, or change the tier or the credential of a mirror',
    [
      'hyper-publish mirror add pro https://git.acme.example/api/packages/pro/npm --tier PRO --token-file ~/npm-token',
      'hyper-publish mirror add basic https://npm.corp.example/@acme-basic --tier Basic --token-command "gh auth token"',
    ],
    (context, flags, [name = '', url = '']) => register(context, url, flags, () => name),
  )
    .requiredOption('--tier <tier>', 'the tier whose packages the registry gets, or all')
    .addOption(new Option('--token-file <file>', 'file with the credential, which is copied to keys/mirrors/'))
    .addOption(
      new Option('--token-command <command>', 'shell command that prints a short-lived credential').conflicts(
        'tokenFile',
      ),
    )
    .option('--widen', 'consent to giving a higher tier to a registry that has a lower one')
    .option('--allow-anonymous', 'consent to paid plugins in a registry that can be read without a credential')
    .option('--dry-run', 'list the packages, without registering or contacting the registry');
  add(group, 'list', 'show the mirrors, and in what each is behind', ['hyper-publish mirror list'], async (context) => {
    const { mirrorStatuses } = await import('./sync.ts');
    printMirrors(context, await mirrorStatuses(await context.workspace({ readOnly: true })));
  });
  add(
    group,
    'sync [names...]',
    'bring all mirrors or the named ones up to date, as every publication does',
    ['hyper-publish mirror sync', 'hyper-publish mirror sync pro'],
    async (context, _flags, names) => {
      const workspace = await context.workspace();
      const mirrors =
        names.length === 0 ? readMirrors(workspace) : [...new Set(names)].map((name) => requireMirror(workspace, name));
      await (await import('./sync.ts')).syncMirrors(workspace, mirrors);
      printMirrors(
        context,
        mirrors.map((mirror) => ({ ...mirror, state: 'current', lag: [] })),
      );
    },
  );
  add(
    group,
    'remove <name>',
    'stop updating a mirror; its packages stay, and its hosts no longer learn of recalls',
    ['hyper-publish mirror remove pro'],
    async (context, _flags, [name = '']) => {
      const workspace = await context.workspace();
      const mirror = requireMirror(workspace, name);
      forgetMirror(workspace, mirror);
      const text = `Removed the mirror ${name}. Move its hosts elsewhere, because ${mirror.address} gets no more recalls.`;
      context.console.result({ kind: 'mirror-removal', name, address: mirror.address }, text);
    },
  );
}

/** `publish --to-npm` has no flag that consents to an open registry. It accepts one on this machine, as for a trial. */
export async function consentOfToNpm(url: string): Promise<Pick<AddFlags, 'allowAnonymous'>> {
  const { isLoopback, parseAddress } = await import('@hypersync/registry-client');
  return isLoopback(parseAddress(url).hostname) ? { allowAnonymous: true } : {};
}

/** Runs `publish --to-npm`, which adds a mirror under a name that it derives from the address. */
export async function mirrorToNpm(context: CommandContext, url: string, flags: AddFlags): Promise<void> {
  return register(context, url, { ...flags, ...(await consentOfToNpm(url)) }, (workspace, address) => {
    requirePublished(readHeads(workspace.paths.tree));
    const host = new URL(address).hostname.replaceAll(/[^a-z0-9.]/g, '').slice(0, 50);
    const derived = `${host}-${createHash('sha256').update(address).digest('hex').slice(0, 6)}`;
    return readMirrors(workspace).find((mirror) => mirror.address === address)?.name ?? derived;
  });
}

/** Brings the mirrors up to date after a command that may have changed the tree. */
export async function syncAfterPublication(workspace: Workspace): Promise<void> {
  const mirrors = readMirrors(workspace);
  if (mirrors.length === 0) return;
  const updates = await (await import('./sync.ts')).syncMirrors(workspace, mirrors);
  if (updates.length > 0)
    workspace.onProgress({ step: 'mirror', detail: `up to date: ${mirrors.map(({ name }) => name).join(', ')}` });
}

/** Describes a mirror and its lag in one line. */
export function describeMirror({ name, tier, address, state, lag }: MirrorStatus): string {
  const verdict = {
    current: 'up to date',
    behind: `behind: ${lag.join('; ')}`,
    unknown: `not compared: ${lag.join()}`,
  };
  return `${name}  ${tier === 'all' ? 'every tier' : tierName(tier)}  ${address}  ${verdict[state]}`;
}

async function register(
  context: CommandContext,
  url: string,
  flags: AddFlags,
  nameOf: (workspace: Workspace, address: string) => string,
): Promise<void> {
  const { METADATA_PACKAGE, parseAddress } = await import('@hypersync/registry-client');
  const { widen = false, dryRun = false } = flags;
  const [tier, login] = [tierOf(flags), await loginOf(flags)];
  const address = parseAddress(url).href.replace(/\/$/, '');
  const workspace = await context.workspace();
  const name = nameOf(workspace, address);
  if (!isMirrorName(name)) {
    throw new HyperSyncError(codes.invalidUsage, 'That is not a valid name for a mirror.', {
      hint: 'Use up to 64 lower-case letters, digits, dots, hyphens and underscores.',
    });
  }
  const allowAnonymous =
    flags.allowAnonymous ?? readMirrors(workspace).some((known) => known.name === name && known.allowAnonymous);
  const body = { kind: 'npm-publication', name, registry: address, dryRun, ...(tier !== 'all' && { tier }) };
  if (dryRun) {
    const { packages } = await (await import('./content.ts')).mirrorContent(workspace, tier);
    const ids = packages.flatMap(({ versions }) => versions.map(({ entry }) => `${entry.name}@${entry.version}`));
    const planned = [...ids, METADATA_PACKAGE];
    const heading = `Dry run: nothing was sent. These would be published to ${address} unless it has them:`;
    return context.console.result(
      { ...body, published: [], existing: [], planned },
      [heading, ...planned].join('\n  '),
    );
  }
  const { addMirror } = await import('./sync.ts');
  const update = await addMirror(workspace, { name, address, tier, allowAnonymous }, { login, widen });
  const { published = [], existing = [] } = update ?? {};
  const text =
    update === null
      ? 'Nothing is published yet, so only the first publication can show whether hosts can use this registry.'
      : `Published ${published.length} packages; ${existing.length} already existed.`;
  context.console.result({ ...body, published, existing }, `${text} Every publication now updates the mirror ${name}.`);
  if ((await import('../clone/git.ts')).isTracked(workspace))
    context.console.note('Git ignores the credential in keys/mirrors/. If CI publishes, update its secret with keys/.');
}

function tierOf({ tier }: AddFlags): Mirror['tier'] {
  if (tier !== undefined) return tier.toLowerCase() === 'all' ? 'all' : parseTier(tier);
  throw new HyperSyncError(codes.invalidUsage, '--to-npm needs --tier, because an npm registry checks no licenses.', {
    hint: "Pass the tier of the registry's users. To upload every paid plugin, pass --tier all.",
  });
}

async function loginOf({ tokenFile, tokenCommand }: AddFlags): Promise<MirrorLogin | null> {
  if (tokenCommand !== undefined) return { token: null, command: tokenCommand };
  if (tokenFile === undefined) return null;
  checkSecretPath('--token-file', tokenFile, codes.invalidSecretFile);
  const { readCredentialFile } = await import('@hypersync/registry-client');
  return { token: (await readCredentialFile(tokenFile)).reveal(), command: null };
}

function printMirrors({ console }: CommandContext, mirrors: readonly MirrorStatus[]): void {
  const none = 'There are no mirrors. Register one with hyper-publish mirror add.';
  console.result({ kind: 'mirrors', mirrors }, mirrors.length === 0 ? none : mirrors.map(describeMirror).join('\n'));
}
