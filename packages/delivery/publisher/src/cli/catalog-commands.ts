import { codes, HyperSyncError, readUserText } from '@hypersync/base';
import { MAX_NOTES_BYTES, type YankLevel } from '@hypersync/manifest';
import { Option, type Command } from 'commander';
import type { ChangeOptions, ChangeResult } from '../publication/change-catalog.ts';
import { expiryWarnings, summarizeExpiries } from '../expiry.ts';
import { KEY_ROLES, readKeys, type KeyRole } from '../keyring.ts';
import { mirrorToNpm } from '../mirrors/commands.ts';
import { formatPlan } from '../publication/publication-plan.ts';
import type { PublishOptions } from '../publication/publish.ts';
import type { AddCommand, CommandContext } from './command.ts';

/** The help text of `--drop-fixes`, which several commands have. */
export const DROP_FIXES = 'consent to dropping versions or settings that the channel has, or a required release';

interface ChangeFlags {
  readonly dryRun?: boolean;
}

/** Adds the `init`, `publish`, `promote` and `recall` commands. */
export function addCatalogCommands(program: Command, add: AddCommand): void {
  addInit(program, add);
  addPublish(program, add);
  addPromote(program, add);
  addYank(program, add);
}

function addInit(program: Command, add: AddCommand): void {
  add<{ vendor: string; registry: string; builder?: string; source?: string; token?: string; tokenRoles?: KeyRole[] }>(
    program,
    'init',
    'create a vendor workspace with keys for every role and the first TUF root',
    [
      'hyper-publish init --workspace acme --vendor "Acme" --registry https://registry.acme.example --passphrase-file ~/passphrase',
    ],
    async (context, flags) => {
      const { initWorkspace } = await import('../init.ts');
      const { vendor, registry, builder, source } = flags;
      const workspace = await initWorkspace({
        directory: flags.workspace,
        vendor,
        registry,
        passphrase: await context.neededPassphrase(),
        clock: context.environment.clock,
        token: flags.token,
        tokenRoles: flags.tokenRoles,
        ...(builder === undefined ? {} : { builder }),
        ...(source === undefined ? {} : { source }),
      });
      const keys = readKeys(workspace).length;
      const body = {
        kind: 'workspace',
        directory: workspace.directory,
        vendor,
        registry,
        keys,
        tree: workspace.paths.tree,
      };
      context.console.result(
        body,
        `Created a workspace for ${vendor} with ${keys} keys in ${workspace.directory}. Next: hyper-publish build`,
      );
    },
  )
    .requiredOption('--vendor <name>', 'name of the vendor')
    .requiredOption('--registry <url>', 'public URL of the registry; it is compiled into installers')
    .option('--builder <uri>', 'SLSA builder ID to record in provenance')
    .option(
      '--source <uri>',
      'repository that hosts require in every provenance, beside each build’s own commit (default: none)',
    )
    .option('--token <uri>', 'generate keys in this token: pkcs11:token=LABEL?module-path=PATH')
    .addOption(
      new Option('--token-roles <role...>', 'roles to keep in the token (default: all but the ML-DSA roles)').choices([
        ...KEY_ROLES,
      ]),
    );
}

interface PublishFlags extends ChangeFlags {
  readonly stage?: 'stable' | 'candidate';
  readonly channel?: string;
  readonly from?: string;
  readonly withSettings?: boolean;
  readonly dropFixes?: boolean;
  readonly required?: boolean;
  readonly name?: string;
  readonly notes?: string;
  readonly renew?: boolean;
  readonly toNpm?: string;
  readonly tier?: string;
  readonly widen?: boolean;
  readonly tokenFile?: string;
}

function addPublish(program: Command, add: AddCommand): void {
  const command = add<PublishFlags>(
    program,
    'publish [packages...]',
    'sign and release all new builds, or only the named packages, and renew expiring metadata',
    [
      'hyper-publish publish --dry-run',
      'hyper-publish publish --passphrase-file ~/passphrase',
      'hyper-publish publish --channel beta --name 2027.1 --notes NOTES.md --passphrase-file ~/passphrase',
      'hyper-publish publish raft@1.0.9 --channel lts --name 2026.4.1 --passphrase-file ~/passphrase',
      'hyper-publish publish raft@1.1.0 --stage candidate --passphrase-file ~/passphrase',
      'hyper-publish publish --renew --passphrase-file ~/passphrase',
    ],
    async (context, flags, only) => {
      refuseUnused(flags, only);
      if (flags.toNpm !== undefined) return mirrorToNpm(context, flags.toNpm, flags);
      const { publish, renew } = await import('../publication/publish.ts');
      const [workspace, passphrase] = [await context.workspace(), await context.passphrase()];
      const options = changeOptions(context, flags);
      const result =
        flags.renew === true
          ? await renew(workspace, passphrase, options)
          : await publish(workspace, passphrase, { ...options, only, ...releaseOptions(flags) });
      report(context, result, flags);
    },
  )
    .addOption(
      new Option('--stage <stage>', 'a candidate is served, but tiers do not install it until it is promoted').choices([
        'stable',
        'candidate',
      ]),
    )
    .option('--channel <name>', 'channel that gets the release (default: stable, which takes no pre-release versions)')
    .option('--from <release>', 'release on top of which the named packages change (default: that of the channel)')
    .option(
      '--with-settings',
      'apply what manifests/ has for the named packages; without names, only the limits of the tiers',
    )
    .option('--drop-fixes', DROP_FIXES)
    .option('--required', 'make hosts install this release before any release that descends from it')
    .option('--name <name>', 'name of the release')
    .option('--notes <file>', 'text file with the release notes, which hosts show in their plans')
    .addOption(
      new Option('--renew', 'only renew expiring metadata; intended for scheduled jobs').conflicts([
        'toNpm',
        ...RELEASE_FLAGS,
      ]),
    )
    .addOption(
      new Option('--to-npm <url>', 'the same as mirror add, with a name derived from the address').conflicts(
        RELEASE_FLAGS,
      ),
    )
    .option('--tier <tier>', 'required with --to-npm: the tier whose packages that registry gets, or all')
    .option('--widen', 'consent to giving a higher tier to a registry that has a lower one')
    .option('--token-file <file>', 'file with the access token for that registry');
  withDryRun(command);
}

const RELEASE_FLAGS = ['stage', 'channel', 'from', 'withSettings', 'dropFixes', 'required', 'name', 'notes'];

/** @throws HS-1002 for a flag or an argument that this kind of publication would ignore. */
function refuseUnused({ toNpm, renew, tier, tokenFile, widen }: PublishFlags, packages: readonly string[]): void {
  if (toNpm === undefined && (tier ?? tokenFile ?? widen) !== undefined)
    throw new HyperSyncError(codes.invalidUsage, '--tier, --token-file and --widen need --to-npm.');
  if (packages.length === 0 || (toNpm ?? renew) === undefined) return;
  const flag = toNpm === undefined ? '--renew' : '--to-npm';
  throw new HyperSyncError(codes.invalidUsage, `${flag} publishes no new versions, so it takes no package arguments.`);
}

function releaseOptions(flags: PublishFlags): PublishOptions {
  const { stage, channel, from, name, notes, withSettings = false, dropFixes = false, required = false } = flags;
  return {
    withSettings,
    dropFixes,
    required,
    ...(from !== undefined && { from }),
    ...(stage !== undefined && { stage }),
    ...(channel !== undefined && { channel }),
    ...(name !== undefined && { name }),
    // A file in UTF-16 or with CRLF is longer than its text, whose length is checked later.
    ...(notes !== undefined && { notes: readUserText(notes, 4 * MAX_NOTES_BYTES) }),
  };
}

function addPromote(program: Command, add: AddCommand): void {
  const command = add<ChangeFlags & { dropFixes?: boolean }>(
    program,
    'promote [packages...]',
    'promote candidates (all, or each name@version) so that tiers install them',
    ['hyper-publish promote --dry-run', 'hyper-publish promote raft@1.1.0 --passphrase-file ~/passphrase'],
    async (context, flags, packages) => {
      const { promote } = await import('../publication/publish.ts');
      const options = changeOptions(context, flags);
      report(
        context,
        await promote(
          await context.workspace(),
          await context.passphrase(),
          { packages, dropFixes: flags.dropFixes },
          options,
        ),
        flags,
      );
    },
  ).option('--drop-fixes', DROP_FIXES);
  withDryRun(command);
}

function addYank(program: Command, add: AddCommand): void {
  const command = add<ChangeFlags & { level: YankLevel | 'none'; reason?: string; use?: string }>(
    program,
    'recall <package>',
    'recall a version (name@version), or undo that with --level none',
    [
      'hyper-publish recall raft@1.1.0 --level warn --reason "slow elections" --use 1.1.1 --passphrase-file ~/passphrase',
      'hyper-publish recall raft@1.1.0 --level quarantine --reason "loses writes" --use 1.0.0 --passphrase-file ~/passphrase',
    ],
    async (context, flags, [id = '']) => {
      const { yank } = await import('../publication/yank.ts');
      if (flags.reason === undefined && flags.level !== 'none')
        throw new HyperSyncError(codes.invalidUsage, 'A recall needs --reason, which customers see.');
      const request = { package: id, level: flags.level, reason: flags.reason ?? '', replacement: flags.use ?? null };
      const options = changeOptions(context, flags);
      report(context, await yank(await context.workspace(), await context.passphrase(), request, options), flags);
    },
  )
    .addOption(
      new Option(
        '--level <level>',
        'hidden: no longer selected; warn: also warns hosts; block: no new installations; quarantine: not served or loaded',
      )
        .choices(['hidden', 'warn', 'block', 'quarantine', 'none'])
        .makeOptionMandatory(),
    )
    .option('--reason <text>', 'reason to show to customers; required unless the level is none')
    .option('--use <version>', 'replacement version to recommend');
  withDryRun(command);
}

/** Adds the `--dry-run` flag to a command. */
export function withDryRun(command: Command): void {
  command.option('--dry-run', 'show what would change, without writing anything');
}

/** Returns the options with which a command changes the catalog and prints its plan. */
export function changeOptions(context: CommandContext, flags: ChangeFlags): ChangeOptions {
  // The plan goes to stderr before anything is written, even with JSON output.
  return { dryRun: flags.dryRun ?? false, onPlan: (plan) => context.console.note(formatPlan(plan)) };
}

/** Prints the result of a catalog change. The key and license commands use it too. */
export function report(
  context: CommandContext,
  result: ChangeResult,
  flags: ChangeFlags,
  more: Readonly<Record<string, unknown>> = {},
): void {
  const { plan, written, files, recovered, expiries } = result;
  const dryRun = flags.dryRun ?? false;
  if (recovered) context.console.note('An interrupted publication was completed first.');
  context.console.note(summarizeExpiries(expiries));
  const body = { kind: 'publication', dryRun, written, files, recovered, expiries, ...plan, ...more };
  context.console.result(body, dryRun ? 'Dry run: nothing was written.' : outcomeOf(result));
  for (const warning of [...expiryWarnings(expiries), ...(plan.warnings ?? [])]) context.console.warning(warning);
}

function outcomeOf({ plan, written, files, expiries }: ChangeResult): string {
  if (written && plan.release.to === 0) return 'The keys are changed. Nothing is published yet.';
  if (written && plan.release.to > plan.release.from + 1)
    return `Releases ${plan.release.from + 1} to ${plan.release.to} are published (${files} files).`;
  if (written && plan.release.to > plan.release.from)
    return `Release ${plan.release.to} is published (${files} files).`;
  if (written) return `The change is published (${files} files). It makes no new release.`;
  if (expiries.some(({ state }) => state !== 'valid')) return 'Nothing was written, but metadata is due for renewal.';
  return 'Nothing to do: everything is published and no metadata needs renewal.';
}
