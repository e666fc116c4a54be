import { Option, type Command } from 'commander';
import type { ChangeFlags } from '../commands/access/change.ts';
import type { ExplainFlags } from '../commands/access/explain.ts';
import type { SetFlags, ShowFlags } from '../commands/access/settings.ts';
import type { Add, AddGroup } from './add.ts';
import { PARTIAL, viaApi } from './cluster.ts';

const settings = () => import('../commands/access/settings.ts');

/** Registers the `access` commands. */
export function addAccess(addGroup: AddGroup): void {
  const add = addGroup('access', 'manage the access policy and the other security settings');
  addSettings(add);
  add<ExplainFlags>(
    'explain <client> <action>',
    'show whether a policy allows an action, and which rule decides',
    async (context, flags, args) => (await import('../commands/access/explain.ts')).explain(context, flags, args),
  )
    .option('--policy <file>', 'policy file (default: the policy of the configured node)')
    .option('--config <file>', 'configuration file of the node')
    .option('--api <url>', 'REST API URL of the node to ask for its policy (default: the node configured on this host)')
    .option('--token-file <file>', 'file that contains your bearer token')
    .option('--cert <file>', 'your client certificate (PEM), as an alternative to a token')
    .option('--cert-key <file>', 'private key of the client certificate (PEM)')
    .option('--ca <file>', 'CA certificate of the cluster (PEM)')
    .addOption(
      new Option('--role <role>', 'role of the token or certificate (default: from the token file, or read)').choices([
        'read',
        'write',
        'admin',
      ]),
    )
    .option('--key <key>', 'ask about one key (default: all keys); with --cert and no --cert-key, the private key')
    .option('--prefix <prefix>', 'ask about all keys that start with this')
    .option('--tenant <tenant>', "ask about this tenant's personal data (default: the client's own, or else _shared)")
    .option('--purpose <purpose>', 'ask about the personal data of one purpose (default: all purposes)')
    .option('--address <ip>', 'source address of the client (default: unknown)')
    .option('--at <time>', 'time of the request, such as 2030-01-31T17:00:00Z (default: now)')
    .addHelpText('after', EXPLAIN);
}

function addSettings(add: Add): void {
  viaApi(
    add<ShowFlags>('show', 'show the security settings in force', async (context, flags) =>
      (await settings()).show(context, flags),
    ).option('--policy', 'print only the text of the policy'),
  ).addHelpText('after', SHOW);
  changing(
    add<ChangeFlags>('apply <file>', 'put a policy in force on all members', async (context, flags, [file]) =>
      (await settings()).apply(context, flags, file!),
    ).option('--strict', 'refuse an access policy that may leave a client unconfined, which is the default'),
  ).addHelpText('after', APPLY);
  changing(
    add<ChangeFlags>('adopt', "make this node's security settings those of the cluster", async (context, flags) =>
      (await settings()).adopt(context, flags),
    ),
  ).addHelpText('after', ADOPT);
  const onOff = (flag: string, what: string): Option => new Option(`${flag} <state>`, what).choices(['on', 'off']);
  const whenFull = new Option('--audit-when-full <action>', 'what to refuse while the audit log cannot be written');
  changing(
    add<SetFlags>('set', 'change the audit requirements or turn a feature on or off', async (context, flags) =>
      (await settings()).set(context, flags),
    )
      .addOption(onOff('--personal-data', 'whether the members hold data keys and serve personal data'))
      .addOption(onOff('--multi-signatures', 'whether the members issue post-quantum certificates'))
      .option('--audit-reads <prefix...>', 'record reads under exactly these prefixes with their client')
      .option('--no-audit-reads', 'record no reads')
      .option('--audit-writes <prefix...>', 'record writes under exactly these prefixes with their client')
      .option('--no-audit-writes', 'record no writes')
      .option('--audit-retention <duration>', 'how long audit entries are kept, such as 400d, or "forever"')
      .addOption(whenFull.choices(['continue', 'refuse-writes', 'refuse-all']))
      .addOption(onOff('--audit-checkpoints', 'whether every member must sign its audit log'))
      .option('--remove-policy', 'let the roles of tokens and certificates decide, for all keys alike'),
  ).addHelpText('after', SET);
}

function changing(command: Command): Command {
  return viaApi(
    command
      .option('--dry-run', 'check the change and show the difference, but change nothing')
      .option('--override', "take the other settings from this node's files, although other members differ")
      .option('--replaces <digest>', 'refuse the change unless the settings still have this digest from access show')
      .option('--yes', 'do not ask on a terminal')
      .option('--partial', PARTIAL),
  );
}

const SHOW = `
Examples:
  hypersync access show
  hypersync access show --policy > policy.yaml
`;

const APPLY = `
Examples:
  hypersync access apply policy.yaml --dry-run
  hypersync access apply policy.yaml
`;

const ADOPT = `
Examples:
  hypersync access adopt --config node.yaml
`;

const SET = `
Examples:
  hypersync access set --personal-data on
  hypersync access set --audit-writes '' --audit-reads secrets/ tenants/acme/ --audit-retention 400d
`;

const EXPLAIN = `
The exit code is 0 if the action is allowed, and 77 if it is denied. With --policy, no node needs to run.
Otherwise the credentials are yours, not those of <client>, and need the action access:admin.

Examples:
  hypersync access explain shop keys:write --key tenants/acme/cart --policy policy.yaml
  hypersync access explain shop personal-data:read --purpose billing --policy policy.yaml
  hypersync access explain ops backup:read --role admin --address 10.0.0.7 --config node.yaml
  hypersync access explain shop keys:read --key tenants/acme/cart --cert ops.crt --cert-key ops.key
`;
