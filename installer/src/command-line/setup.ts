import { Option, type Command } from 'commander';
import { text } from './options.ts';
import type { Options, Setup } from './request.ts';

/** The flags that are passed on to the runtime's command, and whether only `init` has them. */
const PASSED_ON = [
  { flag: '--name <name>', help: "name of this host's node (default: the host name)", initOnly: false },
  {
    flag: '--address <host[:port]>',
    help: 'where the other hosts reach this one (default: detected)',
    initOnly: false,
  },
  { flag: '--mechanism <id>', help: 'initial mechanism', initOnly: true },
  { flag: '--expect <count>', help: 'number of founders, including this host', initOnly: true },
  { flag: '--invitation <file>', help: 'also write an invitation for the other hosts', initOnly: true },
  { flag: '--certificate-lifetime <duration>', help: "validity of the members' certificates", initOnly: true },
  { flag: '--issuer-backup <file>', help: 'keep the CA of this backup of an issuer', initOnly: true },
  { flag: '--new-cluster', help: 'go on even if another cluster is calling this host', initOnly: true },
] as const;

/** Adds the flags that make the host a member right after installing. */
export function withSetupFlags(command: Command): Command {
  const join = new Option(
    '--join <file>',
    'install what the cluster of this invitation runs, and join it; - is standard input',
  );
  command
    .option('--init', 'then found a cluster on this host, as hypersync init does')
    .addOption(join.conflicts(['init', 'release', 'channel']));
  for (const { flag, help, initOnly } of PASSED_ON)
    command.option(flag, `with ${initOnly ? '--init' : '--init or --join'}: ${help}`);
  return command;
}

/** Returns what the flags ask for; null for a plain installation. It reports a flag that would have no effect. */
export function setupIn(command: Command, options: Options): Setup | null {
  const [file, founds] = [text(options['join']), options['init'] === true];
  const args = PASSED_ON.flatMap(({ flag, initOnly }) => {
    const option = new Option(flag);
    const given = options[option.attributeName()];
    const value = text(given);
    if (value === null && given !== true) return [];
    if (!founds && (initOnly || file === null))
      command.error(`error: option '${option.long}' needs ${initOnly ? '--init' : '--init or --join'}`);
    return [value === null ? flag : `${option.long}=${value}`];
  });
  if (file !== null) return { kind: 'join', file, args };
  return founds ? { kind: 'init', args } : null;
}
