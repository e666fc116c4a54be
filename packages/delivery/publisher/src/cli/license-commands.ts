import { isHyperSyncError } from '@hypersync/base';
import { parseTier, tierName } from '@hypersync/manifest';
import { Option, type Command } from 'commander';
import { readKeys } from '../keyring.ts';
import type { IssuedLicense } from '../licenses.ts';
import type { Workspace } from '../workspace.ts';
import { report } from './catalog-commands.ts';
import { wholeNumber, type AddCommand, type CommandContext } from './command.ts';

interface IssueFlags {
  readonly customer: string;
  readonly tier: string;
  readonly days: string;
  readonly nodes?: string;
  readonly grace?: string;
  readonly serial?: string;
  readonly floor?: string;
  readonly out?: string;
}

/** Adds the `license issue`, `license show` and `license revoke` commands. */
export function addLicenseCommands(program: Command, add: AddCommand): void {
  const license = program.command('license').description('issue, show and revoke licenses');
  add<IssueFlags>(
    license,
    'issue',
    'issue a license and write its token to a file that only you can read',
    [
      'hyper-publish license issue --customer "Globex" --tier PRO --days 365 --passphrase-file ~/passphrase --out ~/globex.jwt',
    ],
    async (context, flags) => {
      const { issueWorkspaceLicense } = await import('../licenses.ts');
      const workspace = await context.workspace();
      const floor = flags.floor === undefined ? {} : { floor: wholeNumber('--floor', flags.floor, 0) };
      const issued = await issueWorkspaceLicense(workspace, await context.neededPassphrase(), {
        customer: flags.customer,
        tier: parseTier(flags.tier),
        days: wholeNumber('--days', flags.days, 365),
        nodes: wholeNumber('--nodes', flags.nodes, 0),
        graceDays: wholeNumber('--grace', flags.grace, 14),
        ...(flags.serial === undefined ? {} : { serial: flags.serial }),
        ...floor,
        out: flags.out,
      });
      const file = flags.out ?? issued.file;
      await warnAboutNodes(context, workspace, issued);
      context.console.result({ kind: 'license', ...shown(issued), file }, `${describe(issued)}\n${file}`);
    },
  )
    .requiredOption('--customer <name>', 'name of the customer')
    .requiredOption('--tier <tier>', 'CORE, Basic, PRO, Advanced, "QM Venture", "QM Campaign" or "QM Imperium"')
    .addOption(new Option('--days <number>', 'days of validity').default('365'))
    .option('--nodes <number>', 'node limit (default: 0, the limit of the tier)')
    .option('--grace <number>', 'days after expiry during which upgrades still work (default: 14)')
    .option('--serial <text>', 'serial number (default: random)')
    .option('--floor <number>', 'lowest release number that the customer’s hosts accept (default: the current release)')
    .option('--out <file>', 'also write the token to this new file; a copy is always kept in the workspace');
  addShow(license, add);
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
  add(
    license,
    'show [serial]',
    'show the terms of one license, or list all; tokens are never printed',
    ['hyper-publish license show', 'hyper-publish license show L-0a1b2c3d4e5f6071 --output json'],
    async (context, _flags, [serial]) => {
      const { hasRevokedKey, listLicenses, showLicense } = await import('../licenses.ts');
      const workspace = await context.workspace({ readOnly: true });
      const licenses = serial === undefined ? listLicenses(workspace) : [showLicense(workspace, serial)];
      const keys = readKeys(workspace);
      const lines = licenses.map(
        (one) => `${describe(one)}${hasRevokedKey(one, keys) ? `, INVALID: ${one.key} is revoked` : ''}`,
      );
      const body = licenses.map((one) => ({ ...shown(one), keyRevoked: hasRevokedKey(one, keys) }));
      context.console.result(
        { kind: 'licenses', licenses: body },
        lines.join('\n') || 'No licenses have been issued yet.',
      );
    },
  );
}

async function warnAboutNodes(context: CommandContext, workspace: Workspace, { terms }: IssuedLicense): Promise<void> {
  if (terms.nodes === 0) return;
  const { catalogOf } = await import('../workspace-catalog.ts');
  try {
    const tier = catalogOf(workspace).tiers.find(({ id }) => id === terms.tier);
    if (tier === undefined || tier.maxNodes === 0 || terms.nodes <= tier.maxNodes) return;
    context.console.warning(
      `${tier.title} allows ${tier.maxNodes} nodes. A license can only lower that limit, so ${terms.nodes} has no effect.`,
    );
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    context.console.warning(`The node limit was not compared with the tier’s: ${thrown.message}`);
  }
}

function shown({ terms, key, revoked, file }: IssuedLicense): Readonly<Record<string, unknown>> {
  const time = (value: number): string => new Date(value).toISOString();
  return {
    ...terms,
    issuedAt: time(terms.issuedAt),
    notBefore: time(terms.notBefore),
    expires: time(terms.expires),
    key,
    revoked,
    file,
  };
}

function describe({ terms, revoked }: IssuedLicense): string {
  const nodes = terms.nodes === 0 ? 'node limit of the tier' : `${terms.nodes} nodes`;
  const until = new Date(terms.expires).toISOString().slice(0, 10);
  const tier = tierName(parseTier(terms.tier));
  return `${terms.serial}  ${tier}  ${terms.customer}, ${nodes}, until ${until}${revoked ? ', REVOKED' : ''}`;
}
