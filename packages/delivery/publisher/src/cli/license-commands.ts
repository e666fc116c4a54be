import { codes, HyperSyncError } from '@hypersync/base';
import { durationFlag } from '@hypersync/base/duration-flag';
import { expiryOf } from '@hypersync/entitlement';
import { parseTier, tierName } from '@hypersync/manifest';
import type { Command } from 'commander';
import { openKeyring, readKeys } from '../keyring.ts';
import type { IssuedLicense, LicenseRequest } from '../licenses.ts';
import { customerLabel } from '../licenses/customers.ts';
import { replacedSerials, requireRecords } from '../licenses/records.ts';
import { dayOf, endPhrase, SECOND } from '../licenses/terms.ts';
import { DAY } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { report } from './catalog-commands.ts';
import { wholeDays, wholeNumber, type Action, type AddCommand, type CommandContext } from './command.ts';
import { warnIfRefused } from './reissue-warning.ts';

interface IssueFlags {
  readonly customer: string;
  readonly name?: string;
  readonly tier: string;
  readonly start?: string;
  /** False for `--no-end`. */
  readonly end?: string | false;
  readonly validFor?: string;
  readonly nodes?: string;
  readonly grace?: string;
  readonly serial?: string;
  readonly floor?: string;
  readonly out?: string;
  readonly trial?: boolean;
}

interface RenewFlags extends Partial<Pick<IssueFlags, 'customer' | 'serial' | 'out'>> {
  readonly extendBy?: string;
  readonly end?: string;
  readonly force?: boolean;
}

interface ChangeFlags extends Partial<Pick<IssueFlags, 'customer' | 'serial' | 'out' | 'tier' | 'nodes'>> {
  readonly from?: string;
  readonly cancelPending?: boolean;
}

interface ListFlags {
  readonly customer?: string;
  readonly expiresWithin?: string;
  readonly expired?: boolean;
}

const TIER_NAMES = 'CORE, Basic, PRO, Advanced, "QM Venture", "QM Campaign" or "QM Imperium"';

/** Adds the `license` commands. */
export function addLicenseCommands(program: Command, add: AddCommand): void {
  const license = program.command('license').description('issue, renew, change, list and revoke licenses');
  for (const addCommand of [addIssue, addRenew, addChange, addRename, addShow, addExport, addRevoke, addSync])
    addCommand(license, add);
}

function addIssue(license: Command, add: AddCommand): void {
  const command = add<IssueFlags>(
    license,
    'issue',
    'issue a license and write its token to a file that only you can read',
    [
      'hyper-publish license issue --customer "Globex" --tier PRO --valid-for 365d --passphrase-file ~/passphrase --out ~/globex.jwt',
      'hyper-publish license issue --customer C-1042 --name "Initech" --tier Basic --start 2028-01-01 --end 2028-12-31 --passphrase-file ~/passphrase',
    ],
    async (context, flags) => {
      const { checkNodeLimit, issueWorkspaceLicense } = await import('../licenses.ts');
      const workspace = await context.workspace();
      const floor = flags.floor === undefined ? {} : { floor: wholeNumber('--floor', flags.floor, 0) };
      const [tier, nodes] = [parseTier(flags.tier), wholeNumber('--nodes', flags.nodes, 0)];
      checkNodeLimit(workspace, tier, nodes);
      const issued = await issueWorkspaceLicense(workspace, await context.neededPassphrase(), {
        customer: flags.customer,
        name: flags.name,
        tier,
        ...datesOf(flags),
        nodes,
        ...(flags.serial === undefined ? {} : { serial: flags.serial }),
        ...floor,
        out: flags.out,
        trial: flags.trial,
      });
      if (issued.terms.expires <= workspace.clock.now()) context.console.warning('This license has already ended.');
      printLicense(context, workspace, issued, flags.out);
    },
  )
    .requiredOption('--customer <id>', 'ID or name of a customer, or the ID of a new one')
    .option('--name <name>', 'name of a new customer (default: the ID)')
    .requiredOption('--tier <tier>', TIER_NAMES)
    .option('--start <date>', 'first day of validity, in UTC (default: now)')
    .option('--end <date>', 'last day of validity, in UTC')
    .option('--no-end', 'issue a license that never expires')
    .option('--valid-for <duration>', 'validity in whole days, instead of --end (default: 365d)')
    .option('--nodes <number>', 'node limit (default: 0, the limit of the tier)')
    .option('--grace <duration>', 'whole days after expiry during which upgrades and joins still work (default: 14d)')
    .option('--serial <text>', 'serial number (default: random)')
    .option('--floor <number>', 'lowest release number that the customer’s hosts accept (default: the current release)')
    .option('--trial', 'issue a trial, which leaves a paid license valid')
    .option('--no-trial', 'confirm that a short license of a higher tier is a purchase')
    .option('--out <file>', 'also write the token to this new file; a copy is always kept in the workspace');
  // Both flags set `end`, so the later one would silently win.
  const given = new Set<string>();
  for (const flag of ['end', 'no-end'])
    command.on(`option:${flag}`, () => {
      if (given.add(flag).size > 1) command.error("error: option '--end' cannot be used with option '--no-end'");
    });
}

function datesOf({
  start,
  end,
  validFor,
  grace,
}: IssueFlags): Pick<LicenseRequest, 'notBefore' | 'days' | 'expires' | 'graceDays'> {
  if (end !== undefined && validFor !== undefined)
    throw new HyperSyncError(codes.invalidUsage, 'Give only one of --end, --no-end and --valid-for.');
  if (end === false && grace !== undefined)
    throw new HyperSyncError(codes.invalidUsage, 'A license without an end has no grace period, so leave out --grace.');
  return {
    ...(start !== undefined && { notBefore: startOfDay('--start', start) }),
    ...(end === undefined
      ? { days: wholeDays('--valid-for', validFor ?? '365d') }
      : { expires: end === false ? null : endOfDay('--end', end) }),
    ...(grace !== undefined && { graceDays: durationFlag(grace, '--grace', { unit: 'd', bare: 'd', least: 0 }) }),
  };
}

/** Parses a date in UTC, and returns its first moment in ms since the Unix epoch. */
function startOfDay(flag: string, text: string): number {
  const time = Date.parse(`${text}T00:00:00Z`);
  if (time >= 0 && dayOf(time) === text) return time;
  const message = `${flag} must be a date such as 2027-12-31, but it is ${JSON.stringify(text.slice(0, 40))}.`;
  throw new HyperSyncError(codes.invalidUsage, message);
}

function endOfDay(flag: string, text: string): number {
  return startOfDay(flag, text) + DAY - SECOND;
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
      const expires = flags.end === undefined ? undefined : endOfDay('--end', flags.end);
      if (days !== undefined && expires !== undefined)
        throw new HyperSyncError(codes.invalidUsage, 'Give either --extend-by or --end.');
      const request = { of: subjectOf(named, flags.customer), days, expires, serial, force, out };
      const workspace = await context.workspace();
      const { license: renewed, changed } = await renewLicense(workspace, await context.neededPassphrase(), request);
      if (!changed)
        context.console.note(`Already renewed, so nothing was issued. To add a term, renew ${renewed.terms.serial}.`);
      printLicense(context, workspace, renewed, out, { changed });
    },
  )
    .option('--customer <id>', 'renew the paid license of the customer with this ID or name')
    .option(
      '--extend-by <duration>',
      'whole days to add; 0d signs the same terms again (default: the term that was first issued)',
    )
    .option('--end <date>', 'last day of the renewed license, in UTC, instead of --extend-by')
    .option('--serial <text>', 'serial number of the new license (default: random)')
    .option('--force', 'renew a license although a later one has superseded it')
    .option('--out <file>', 'also write the token to this new file');
}

function addChange(license: Command, add: AddCommand): void {
  add<ChangeFlags>(
    license,
    'change [serial]',
    'replace a license with one of another tier or node limit that keeps its end; safe to repeat',
    [
      'hyper-publish license change --customer "Globex" --tier Advanced --passphrase-file ~/passphrase',
      'hyper-publish license change L-0a1b2c3d4e5f6071 --nodes 3 --from 2028-01-01 --passphrase-file ~/passphrase',
    ],
    async (context, flags, [named]) => {
      const { changeLicense } = await import('../licenses.ts');
      const { serial, cancelPending, out } = flags;
      const of = subjectOf(named, flags.customer);
      const tier = flags.tier === undefined ? undefined : parseTier(flags.tier);
      const nodes = flags.nodes === undefined ? undefined : wholeNumber('--nodes', flags.nodes, 0);
      const from = flags.from === undefined ? undefined : startOfDay('--from', flags.from);
      if (tier === undefined && nodes === undefined && cancelPending !== true)
        throw new HyperSyncError(codes.invalidUsage, 'Say what to change: --tier, --nodes or --cancel-pending.');
      const workspace = await context.workspace();
      const request = { of, tier, nodes, from, cancelPending, serial, out };
      const { license: next, changed } = await changeLicense(workspace, await context.neededPassphrase(), request);
      if (!changed) context.console.note('The license already has these terms, so nothing was issued.');
      printLicense(context, workspace, next, out, { changed });
    },
  )
    .option('--customer <id>', 'change the paid license of the customer with this ID or name')
    .option('--tier <tier>', `the new tier: ${TIER_NAMES}`)
    .option('--nodes <number>', 'the new node limit, or 0 for the limit of the tier')
    .option('--from <date>', 'first day of the new terms, in UTC (default: now)')
    .option('--cancel-pending', 'drop the changes that would have started later')
    .option('--serial <text>', 'serial number of the new license (default: random)')
    .option('--out <file>', 'also write the token to this new file');
}

function addRename(license: Command, add: AddCommand): void {
  add(
    license,
    'rename <customer> <name>',
    'change the name of a customer, whose ID and licenses stay',
    ['hyper-publish license rename "Globex" "Globex Corporation"'],
    async (context, _flags, [customer = '', newName = '']) => {
      const { renameCustomer } = await import('../licenses.ts');
      const { id, name, changed } = await renameCustomer(await context.workspace(), customer, newName);
      const text = `The customer with the ID ${id} is ${changed ? 'now' : 'already'} named ${name}.`;
      context.console.result({ kind: 'customer', customer: id, name, changed }, text);
    },
  );
}

function subjectOf(serial?: string, customer?: string): { serial: string } | { customer: string } {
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
      printLicense(context, workspace, issued, out);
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
  const examples = ['', ' --customer "Globex"', ' --expires-within 30d'].map(
    (flags) => `hyper-publish license list${flags}`,
  );
  add(license, 'list', 'list the issued licenses', examples, showLicenses)
    .option('--customer <id>', 'only the licenses of the customer with this ID or name')
    .option('--expires-within <duration>', 'only the licenses that end within these whole days and have no successor')
    .option('--expired', 'only the licenses that have ended without a successor; adds to --expires-within');
  add(
    license,
    'show [serial]',
    'show the terms of a license; its token is never printed',
    ['hyper-publish license show L-0a1b2c3d4e5f6071 --output json'],
    showLicenses,
  );
}

/** Shows one license, or all that pass the filters. */
const showLicenses: Action<ListFlags> = async (context, flags, [serial]) => {
  const { hasRevokedKey, showLicense } = await import('../licenses.ts');
  const workspace = await context.workspace({ readOnly: true });
  requireRecords(workspace);
  const licenses = serial === undefined ? await filterLicenses(workspace, flags) : [showLicense(workspace, serial)];
  const keys = readKeys(workspace);
  const now = workspace.clock.now();
  if (flags.output === 'json') {
    const body = licenses.map((one) => ({ ...shown(one), keyRevoked: hasRevokedKey(one, keys) }));
    return context.console.result({ kind: 'licenses', licenses: body }, '');
  }
  const lines = licenses.map(
    (one) => `${describe(one, now)}${hasRevokedKey(one, keys) ? `, INVALID: ${one.key} is revoked` : ''}`,
  );
  const isFiltered = flags.expiresWithin !== undefined || flags.expired === true;
  const none = isFiltered ? 'No license matches.' : 'No licenses have been issued yet.';
  context.console.result({ kind: 'licenses' }, lines.join('\n') || none);
};

async function filterLicenses(workspace: Workspace, flags: ListFlags): Promise<readonly IssuedLicense[]> {
  const { customerIds, licenseStates, listLicenses } = await import('../licenses.ts');
  const all = listLicenses(workspace);
  const ids = flags.customer === undefined ? null : customerIds(all, flags.customer);
  const own = all.filter(({ terms }) => ids?.includes(terms.customer) ?? true);
  if (flags.expiresWithin === undefined && flags.expired !== true) return own;

  const now = workspace.clock.now();
  const latest = now + wholeDays('--expires-within', flags.expiresWithin ?? '0d') * DAY;
  const stateOf = licenseStates(own, now);
  const states = ['valid', 'due', ...(flags.expired === true ? ['expired'] : [])];
  return own
    .filter((one) => one.terms.expires <= latest && states.includes(stateOf(one).state))
    .sort((a, b) => a.terms.expires - b.terms.expires);
}

function printLicense(
  context: CommandContext,
  workspace: Workspace,
  issued: IssuedLicense,
  file = issued.file,
  more: object = {},
): void {
  const replaces = replacedSerials(issued);
  const line =
    describe(issued, workspace.clock.now()) + (replaces.length > 0 ? `, replaces ${replaces.join(', ')}` : '');
  context.console.result({ kind: 'license', ...shown(issued), file, ...more }, `${line}\n${file}`);
}

function shown(license: IssuedLicense): Readonly<Record<string, unknown>> {
  const { name, key, revoked, file, renews, replacedBy } = license;
  const { trial, ...terms } = license.terms;
  const time = (value: number): string => new Date(value).toISOString();
  return {
    ...terms,
    name,
    issuedAt: time(terms.issuedAt),
    notBefore: time(terms.notBefore),
    expires: expiryOf(terms),
    ...(trial === true && { trial }),
    ...(renews && { renews: renews.serial }),
    replaces: replacedSerials(license),
    replacedBy: replacedBy && { serial: replacedBy.serial, from: time(replacedBy.from) },
    key,
    revoked,
    file,
  };
}

function describe(license: IssuedLicense, now: number): string {
  const { terms, name, revoked, replacedBy } = license;
  const from = (time: number): string => (time > now ? ` from ${dayOf(time)}` : '');
  const facts = [
    customerLabel({ id: terms.customer, name }),
    terms.nodes === 0 ? 'node limit of the tier' : `${terms.nodes} nodes`,
    ...(terms.notBefore > now ? [`from ${dayOf(terms.notBefore)}`] : []),
    endPhrase(license),
    ...(terms.trial === true ? ['trial'] : []),
    ...(revoked ? ['REVOKED'] : []),
    ...(replacedBy === null || revoked ? [] : [`replaced by ${replacedBy.serial}${from(replacedBy.from)}`]),
  ];
  return `${terms.serial}  ${tierName(parseTier(terms.tier))}  ${facts.join(', ')}`;
}
