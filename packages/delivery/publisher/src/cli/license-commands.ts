import { codes, HyperSyncError } from '@hypersync/base';
import { durationFlag } from '@hypersync/base/duration-flag';
import { parseTier, tierName, type TierId } from '@hypersync/manifest';
import type { Command } from 'commander';
import { openKeyring, readKeys } from '../keyring.ts';
import type { IssuedLicense } from '../licenses.ts';
import { cleanName } from '../licenses/customers.ts';
import { requireRecords } from '../licenses/records.ts';
import type { Workspace } from '../workspace.ts';
import { report } from './catalog-commands.ts';
import { wholeDays, wholeNumber, type Action, type AddCommand, type CommandContext } from './command.ts';
import { warnIfRefused } from './reissue-warning.ts';

interface IssueFlags {
  readonly customer: string;
  readonly tier: string;
  readonly validFor: string;
  readonly nodes?: string;
  readonly grace?: string;
  readonly serial?: string;
  readonly floor?: string;
  readonly out?: string;
  readonly trial?: boolean;
}

interface RenewFlags extends Partial<Pick<IssueFlags, 'customer' | 'serial' | 'out'>> {
  readonly extendBy?: string;
  readonly force?: boolean;
}

/** Adds the `license` commands. */
export function addLicenseCommands(program: Command, add: AddCommand): void {
  const license = program.command('license').description('issue, renew, list and revoke licenses');
  for (const addCommand of [addIssue, addRenew, addShow, addExport, addRevoke, addSync]) addCommand(license, add);
}

function addIssue(license: Command, add: AddCommand): void {
  add<IssueFlags>(
    license,
    'issue',
    'issue a license and write its token to a file that only you can read',
    [
      'hyper-publish license issue --customer "Globex" --tier PRO --valid-for 365d --passphrase-file ~/passphrase --out ~/globex.jwt',
    ],
    async (context, flags) => {
      const { issueWorkspaceLicense } = await import('../licenses.ts');
      const workspace = await context.workspace();
      const floor = flags.floor === undefined ? {} : { floor: wholeNumber('--floor', flags.floor, 0) };
      const [tier, nodes] = [parseTier(flags.tier), wholeNumber('--nodes', flags.nodes, 0)];
      await checkNodeLimit(workspace, tier, nodes);
      const issued = await issueWorkspaceLicense(workspace, await context.neededPassphrase(), {
        customer: flags.customer,
        tier,
        days: wholeDays('--valid-for', flags.validFor),
        nodes,
        graceDays: durationFlag(flags.grace ?? '14d', '--grace', { unit: 'd', bare: 'd', least: 0 }),
        ...(flags.serial === undefined ? {} : { serial: flags.serial }),
        ...floor,
        out: flags.out,
        trial: flags.trial,
      });
      if (issued.terms.trial === true && flags.trial === undefined)
        context.console.note('This is a trial, so the paid license stays valid. With --no-trial, it would replace it.');
      printLicense(context, issued, flags.out);
    },
  )
    .requiredOption('--customer <name>', 'name of the customer')
    .requiredOption('--tier <tier>', 'CORE, Basic, PRO, Advanced, "QM Venture", "QM Campaign" or "QM Imperium"')
    .option('--valid-for <duration>', 'validity in whole days', '365d')
    .option('--nodes <number>', 'node limit (default: 0, the limit of the tier)')
    .option('--grace <duration>', 'whole days after expiry during which upgrades and joins still work (default: 14d)')
    .option('--serial <text>', 'serial number (default: random)')
    .option('--floor <number>', 'lowest release number that the customer’s hosts accept (default: the current release)')
    .option('--trial', 'leave the paid license valid (default: for a short license of a higher tier)')
    .option('--no-trial', 'supersede the customer’s earlier licenses')
    .option('--out <file>', 'also write the token to this new file; a copy is always kept in the workspace');
}

function addRenew(license: Command, add: AddCommand): void {
  add<RenewFlags>(
    license,
    'renew [serial]',
    'issue a license with the same terms that continues from the expiry date; safe to repeat',
    [
      'hyper-publish license renew --customer "Globex" --passphrase-file ~/passphrase --out ~/globex-renewed.jwt',
      'hyper-publish license renew L-0a1b2c3d4e5f6071 --extend-by 90d --passphrase-file ~/passphrase',
    ],
    async (context, flags, [named]) => {
      const { renewLicense } = await import('../licenses.ts');
      const { serial, force, out } = flags;
      const days = flags.extendBy === undefined ? undefined : wholeDays('--extend-by', flags.extendBy);
      const request = { of: renewalSubject(named, flags.customer), days, serial, force, out };
      const workspace = await context.workspace();
      const { license: renewed, changed } = await renewLicense(workspace, await context.neededPassphrase(), request);
      if (!changed)
        context.console.note(`Already renewed, so nothing was issued. To add a term, renew ${renewed.terms.serial}.`);
      printLicense(context, renewed, out, { changed });
    },
  )
    .option('--customer <name>', 'renew the paid license of this customer')
    .option(
      '--extend-by <duration>',
      'whole days to add; 0d signs the same terms again (default: the term that was first issued)',
    )
    .option('--serial <text>', 'serial number of the new license (default: random)')
    .option('--force', 'renew a license although a later one has superseded it')
    .option('--out <file>', 'also write the token to this new file');
}

function renewalSubject(serial?: string, customer?: string): { serial: string } | { customer: string } {
  if (serial !== undefined && customer === undefined) return { serial };
  if (customer !== undefined && serial === undefined) return { customer };
  throw new HyperSyncError(codes.invalidUsage, 'Give either a serial number as the argument, or --customer.');
}

function addExport(license: Command, add: AddCommand): void {
  add<{ out?: string }>(
    license,
    'export <serial>',
    'write the token of an issued license to a file; a clone needs the passphrase for that',
    ['hyper-publish license export L-0a1b2c3d4e5f6071 --out ~/globex.jwt --passphrase-file ~/passphrase'],
    async (context, { out }, [serial = '']) => {
      const { exportToken, showLicense } = await import('../licenses.ts');
      const workspace = await context.workspace();
      const issued = showLicense(workspace, serial);
      await exportToken(workspace, openKeyring(workspace, await context.passphrase()), issued, out);
      await warnIfRefused(context, workspace, issued);
      printLicense(context, issued, out);
    },
  ).option('--out <file>', 'also write the token to this new file');
}

function addSync(license: Command, add: AddCommand): void {
  add<{ noneIssued?: boolean }>(
    license,
    'sync',
    'copy the records in licenses/ to the ledger in the tree, where clones find them',
    ['hyper-publish license sync'],
    async (context, flags) => {
      const { syncLedger } = await import('../licenses.ts');
      const added = await syncLedger(await context.workspace(), flags);
      const text = `The ledger is up to date. Licenses added: ${added.length}.`;
      context.console.result({ kind: 'license-sync', added }, text);
    },
  ).option('--none-issued', 'start an empty ledger, because no copy of the workspace has issued a license');
}

function addRevoke(license: Command, add: AddCommand): void {
  add<{ dryRun?: boolean }>(
    license,
    'revoke <serial>',
    'publish the revocation of a license to the registry, installers and hosts',
    ['hyper-publish license revoke L-0a1b2c3d4e5f6071 --passphrase-file ~/passphrase'],
    async (context, flags, [serial = '']) => {
      const { revokeLicense } = await import('../licenses.ts');
      const options = { dryRun: flags.dryRun ?? false };
      report(
        context,
        await revokeLicense(await context.workspace(), await context.passphrase(), serial, options),
        flags,
        { serial },
      );
    },
  ).option('--dry-run', 'check the request without writing anything');
}

function addShow(license: Command, add: AddCommand): void {
  add(license, 'list', 'list the issued licenses', ['hyper-publish license list'], showLicenses);
  add(
    license,
    'show [serial]',
    'show the terms of a license; its token is never printed',
    ['hyper-publish license show L-0a1b2c3d4e5f6071 --output json'],
    showLicenses,
  );
}

/** Shows one license, or all without a serial number. */
const showLicenses: Action<object> = async (context, _flags, [serial]) => {
  const { hasRevokedKey, listLicenses, showLicense } = await import('../licenses.ts');
  const workspace = await context.workspace({ readOnly: true });
  requireRecords(workspace);
  const licenses = serial === undefined ? listLicenses(workspace) : [showLicense(workspace, serial)];
  const keys = readKeys(workspace);
  const lines = licenses.map(
    (one) => `${describe(one)}${hasRevokedKey(one, keys) ? `, INVALID: ${one.key} is revoked` : ''}`,
  );
  const body = licenses.map((one) => ({ ...shown(one), keyRevoked: hasRevokedKey(one, keys) }));
  context.console.result({ kind: 'licenses', licenses: body }, lines.join('\n') || 'No licenses have been issued yet.');
};

/** @throws HS-1002 for a node limit that would have no effect. */
async function checkNodeLimit(workspace: Workspace, tierId: TierId, nodes: number): Promise<void> {
  if (nodes === 0) return;
  const { catalogOf } = await import('../workspace-catalog.ts');
  const tier = catalogOf(workspace).tiers.find(({ id }) => id === tierId);
  if (tier === undefined || tier.maxNodes === 0 || nodes <= tier.maxNodes) return;
  throw new HyperSyncError(
    codes.invalidUsage,
    `${tier.title} allows ${tier.maxNodes} nodes. A license can only lower that limit, so ${nodes} would have no effect.`,
    { hint: 'Leave out --nodes, or choose a tier that allows more nodes.' },
  );
}

function printLicense(context: CommandContext, issued: IssuedLicense, file = issued.file, more: object = {}): void {
  context.console.result({ kind: 'license', ...shown(issued), file, ...more }, `${describe(issued)}\n${file}`);
}

function shown({
  terms: { trial, ...terms },
  key,
  revoked,
  file,
  renews,
}: IssuedLicense): Readonly<Record<string, unknown>> {
  const time = (value: number): string => new Date(value).toISOString();
  return {
    ...terms,
    issuedAt: time(terms.issuedAt),
    notBefore: time(terms.notBefore),
    expires: time(terms.expires),
    ...(trial === true && { trial }),
    ...(renews && { renews: renews.serial }),
    key,
    revoked,
    file,
  };
}

function describe({ terms, revoked }: IssuedLicense): string {
  const nodes = terms.nodes === 0 ? 'node limit of the tier' : `${terms.nodes} nodes`;
  const until = new Date(terms.expires).toISOString().slice(0, 10);
  const tier = tierName(parseTier(terms.tier));
  const marks = `${terms.trial === true ? ', trial' : ''}${revoked ? ', REVOKED' : ''}`;
  return `${terms.serial}  ${tier}  ${cleanName(terms.customer)}, ${nodes}, until ${until}${marks}`;
}
