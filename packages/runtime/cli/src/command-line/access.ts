import { Option } from 'commander';
import type { ExplainFlags } from '../commands/access/explain.ts';
import type { AuditFlags } from '../commands/audit/flags.ts';
import { collect, type Add, type AddGroup } from './add.ts';

/** Registers the `access` commands. */
export function addAccess(addGroup: AddGroup): void {
  const add = addGroup('access', 'examine an access policy');
  add<ExplainFlags>(
    'explain <client> <action>',
    'show whether a policy allows an action, and which rule decides',
    async (context, flags, args) => (await import('../commands/access/explain.ts')).explain(context, flags, args),
  )
    .option('--policy <file>', 'policy file (default: that of the configured node)')
    .option('--config <file>', 'configuration file of the node')
    .addOption(
      new Option('--role <role>', 'role of the token or certificate')
        .choices(['read', 'write', 'admin'])
        .default('read'),
    )
    .option('--key <key>', 'ask about one key (default: all keys)')
    .option('--prefix <prefix>', 'ask about all keys that start with this')
    .option('--address <ip>', 'source address of the client (default: unknown)')
    .option('--at <time>', 'time of the request, such as 2030-01-31T17:00:00Z (default: now)')
    .addHelpText('after', EXPLAIN);
}

/** Registers the `audit` command. */
export function addAudit(add: Add): void {
  add<AuditFlags>(
    'audit <action> [data-dir]',
    'verify, query, export, checkpoint, hold, release or holds: work with the audit log of a node',
    async (context, flags, args) => (await import('../commands/audit/index.ts')).audit(context, flags, args),
  )
    .option('--config <file>', 'configuration file of the node, instead of its data directory')
    .option('--head <number:hash>', 'verify: an entry that you recorded earlier and that the log must contain')
    .option('--checkpoints <path>', 'verify: a signed checkpoint of the node, or a directory of them')
    .option('--public-key <file>', 'verify: PEM file with a key that signs checkpoints (repeatable)', collect)
    .option('--archived', 'verify: accept that older files were moved away by hand')
    .option('--event <id>', 'query, export: only this event, or a group such as access.* (repeatable)', collect)
    .option('--by <name>', 'query, export: only entries of this actor')
    .option('--since <time>', 'query, export: only entries at or after this date or time')
    .option('--until <time>', 'query, export: only entries before this date or time')
    .option('--after <number>', 'query, export: only entries with a higher number')
    .option('--limit <count>', 'query: print at most this many entries (default: 1000)')
    .option('--out <path>', 'export: the new file; checkpoint: the directory')
    .option('--key <file>', 'checkpoint: PEM file with the Ed25519 private key')
    .option('--name <name>', 'hold, release: name of the legal hold')
    .option('--reason <text>', 'hold, release: why it is placed or released')
    .addHelpText('after', AUDIT);
}

const EXPLAIN = `
The exit code is 0 if the action is allowed, and 77 if it is denied. No node needs to run.

Examples:
  hypersync access explain shop keys:write --key tenants/acme/cart --policy policy.yaml
  hypersync access explain ops backup:read --role admin --address 10.0.0.7 --config node.yaml
`;

const AUDIT = `
Examples:
  hypersync audit verify --config node.yaml --checkpoints /mnt/vault/n1 --public-key audit.pub
  hypersync audit query --config node.yaml --event 'access.*' --since 2030-01-31
  hypersync audit export --config node.yaml --out audit.jsonl
  hypersync audit hold --config node.yaml --name case-17 --reason 'Preservation order'
`;
