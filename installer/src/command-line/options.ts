/** @file The flags that several commands share. */
import { Option, type Command } from 'commander';

// Creating these once, instead of for each command, shortens the start of the program.
const COMMON = [
  new Option(
    '--root <dir>',
    'installation directory (default: /var/lib/hypersync for root, else ~/.local/share/hypersync)',
  ),
  new Option('--config <file>', 'YAML file with settings'),
  new Option('--output <form>', 'output format: text, json or ndjson'),
  new Option('--verbose', 'print stack traces with errors'),
];
const VENDOR = [
  new Option('--license <file>', 'license file from your vendor; it is saved for later commands'),
  new Option('--offline <bundle>', 'use a file created by "bundle" instead of the registry'),
  new Option('--registry <url>', 'registry or mirror URL (default: the vendor’s registry)'),
  new Option('--registry-kind <kind>', 'registry type: auto, hypersync or npm (default: auto)'),
  new Option('--token-file <file>', 'file with the access token for a standard npm registry'),
  new Option('--token-command <command>', 'shell command that prints a short-lived token for that registry'),
  new Option('--ca <file>', 'PEM file with additional trusted CA certificates'),
  new Option('--connect-timeout <duration>', 'time allowed for connecting, including the proxy tunnel and TLS'),
  new Option('--timeout <duration>', 'time that a request may go without receiving data'),
  new Option('--retries <count>', 'number of times to repeat a request that failed without progress'),
];

/** Adds the flags that every command has. */
export function withCommonFlags(command: Command): Command {
  for (const option of COMMON) command.addOption(option);
  return command;
}

/** Adds the flags of a command that reads releases from a registry or a bundle. */
export function withRegistryFlags(command: Command, { withTier } = { withTier: true }): Command {
  if (withTier) command.option('--tier <tier>', 'CORE, Basic, PRO, Advanced, QM Venture, QM Campaign or QM Imperium');
  withTimeoutFlags(command);
  for (const option of VENDOR) command.addOption(option);
  return command;
}

/** Adds the time limits of a command that locks the installation and may run a self-test. */
export function withTimeoutFlags(command: Command): Command {
  return command.addOption(wait()).addOption(selfTestTimeout());
}

export const wait = (): Option =>
  new Option('--wait <duration>', 'time to wait if another command has locked the installation (default: 0s)');

export const dryRun = (): Option =>
  new Option('--dry-run', 'change nothing, but check everything and report what would change');

export const selfTestTimeout = (): Option =>
  new Option('--self-test-timeout <duration>', 'timeout for the self-test (default: 2m)');

export const allowWeakerEvidence = (): Option =>
  new Option('--allow-weaker-evidence', 'accept a release that demands less evidence than an earlier one');

export const abandonNodes = (): Option =>
  new Option('--abandon-nodes <names>', 'go ahead even if these comma-separated nodes could not start afterwards');

export const allowDowntime = (): Option =>
  new Option('--allow-downtime', 'go ahead even if the cluster stops serving until every member is upgraded');

/** Adds the flags with which the operator previews an installation, or accepts a risky one in advance. */
export function withConsentFlags(command: Command): Command {
  return command
    .addOption(dryRun())
    .option('--yes', 'remove or downgrade plugins without asking for confirmation')
    .addOption(abandonNodes())
    .addOption(allowDowntime())
    .addOption(allowWeakerEvidence());
}

/** Returns a flag's value if the flag takes one and was given, and otherwise null. */
export function text(value: string | boolean | undefined): string | null {
  return typeof value === 'string' ? value : null;
}
