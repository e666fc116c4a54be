import { Command, Option } from 'commander';
import { abandonNodes, dryRun, withCommonFlags, withRegistryFlags } from './options.ts';
import type { Choose, Options } from './request.ts';

/** Adds the commands that renew the license, and that update and identify the installer. */
export function addMaintenanceCommands(program: Command, choose: Choose): void {
  addLicense(program, choose);
  addSelfUpdate(program, choose);
  addFingerprint(program, choose);
}

function addFingerprint(program: Command, choose: Choose): void {
  withCommonFlags(
    program.command('fingerprint').description('print the fingerprint of the vendor’s root in this installer'),
  )
    .argument('[expected]', 'the fingerprint from your vendor; exit with code 80 if it differs')
    .addHelpText('after', FINGERPRINT_EXAMPLES)
    .action((expected: string | undefined, options: Options) =>
      choose(
        {
          command: 'deferred',
          name: 'fingerprint',
          run: async (context) => (await import('../commands/fingerprint.ts')).fingerprint(context, expected ?? null),
        },
        options,
      ),
    );
}

function addLicense(program: Command, choose: Choose): void {
  const command = program.command('license').description('show the license, or replace it without an upgrade');
  withMetadataFlags(withCommonFlags(command))
    .argument('[file]', 'license file from your vendor')
    .option('--force', 'accept a license of another customer')
    .addOption(abandonNodes())
    .addOption(dryRun())
    .option('--refresh', 'first fetch the vendor’s license keys and revocations, and take the license’s successor')
    .option('--offline <bundle>', 'like --refresh, from a file created by "bundle"')
    .addOption(
      new Option(
        '--out <file>',
        'write the license’s successor, or else the license, here; needs no installation',
      ).conflicts(['force', 'abandonNodes']),
    )
    .addHelpText('after', LICENSE_EXAMPLES)
    .action((file: string | undefined, { force, refresh, out, ...options }: Options) => {
      const flags = {
        replace: file !== undefined,
        force: force === true,
        refresh: refresh === true || options['offline'] !== undefined,
      };
      choose(
        {
          command: 'deferred',
          name: 'license',
          changesLicense: out === undefined && (flags.replace || flags.refresh),
          run: async (context) =>
            typeof out === 'string'
              ? (await import('../maintenance/license-file.ts')).writeLicenseFile(context, out, flags.refresh)
              : (await import('../maintenance/license.ts')).license(context, flags),
        },
        { ...options, license: file },
      );
    });
}

function addSelfUpdate(program: Command, choose: Choose): void {
  const command = program
    .command('self-update')
    .description('replace the installer with the one that the vendor signs');
  withMetadataFlags(withCommonFlags(command))
    .option('--check', 'change nothing, and exit with code 2 if there is an update')
    .addOption(dryRun())
    .option('--force', 'install an update again after it was rolled back')
    .addOption(
      new Option('--rollback', 'go back to the installer before the last update').conflicts(['check', 'force']),
    )
    .addOption(new Option('--probe', 'report on this installer for its trial').hideHelp())
    .addHelpText('after', SELF_UPDATE_EXAMPLES)
    .action(({ check, force, rollback, probe, ...options }: Options) =>
      choose(
        {
          command: 'deferred',
          name: 'self-update',
          run: async (context) => {
            if (probe === true) return (await import('../maintenance/trial.ts')).probe(context);
            const { rollBackInstaller, selfUpdate } = await import('../maintenance/self-update.ts');
            if (rollback === true) return rollBackInstaller(context);
            return selfUpdate(context, { check: check === true, force: force === true });
          },
        },
        options,
      ),
    );
}

/** Adds the flags for fetching the signed metadata, which needs neither a tier nor a license. */
function withMetadataFlags(command: Command): Command {
  const all = withRegistryFlags(new Command(), { withTier: false }).options;
  const unrelated = new Set(['--license', '--offline', '--self-test-timeout']);
  for (const option of all) if (!unrelated.has(option.long ?? '')) command.addOption(option);
  return command;
}

const LICENSE_EXAMPLES = `
Examples:
  hyper-install license                          # show the customer, tier and expiry date
  hyper-install license --refresh                # fetch and save the renewal that the vendor has published
  hyper-install license renewed.jwt              # replace the license; needs no network
  hyper-install license renewed.jwt --refresh    # the same, after the vendor has changed its license key
  hyper-install license old.jwt --refresh --out new.jwt    # fetch the renewal into a file
`;

const SELF_UPDATE_EXAMPLES = `
Examples:
  hyper-install self-update --check       # see whether there is a newer installer
  hyper-install self-update               # verify it, try it and switch to it
  hyper-install self-update --rollback    # go back; needs no network
`;

const FINGERPRINT_EXAMPLES = `
Examples:
  hyper-install fingerprint                   # print it; needs no network
  hyper-install fingerprint "$FINGERPRINT"    # fail unless it is this one
`;
