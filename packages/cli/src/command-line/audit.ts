import { examples } from '@hypersync/base/command-line';
import type { Command } from 'commander';
import type { AuditFlags } from '../commands/audit/flags.ts';
import type { AuditActionName } from '../commands/audit/index.ts';
import { collect, type AddGroup } from './add.ts';

const READS_EXPORTS: ReadonlySet<AuditActionName> = new Set(['verify', 'query', 'export']);
const FILTERED = 'accept an export that was made with filters, and so has gaps';

/** Registers the `audit` commands. */
export function addAudit(addGroup: AddGroup): void {
  const add = addGroup('audit', 'query, verify and preserve the audit log of a node');
  const action = (name: AuditActionName, summary: string, ...uses: readonly string[]): Command =>
    add<AuditFlags>(
      `${name} ${READS_EXPORTS.has(name) ? '[data-dir-or-export]' : '[data-dir]'}`,
      summary,
      async (context, flags, [folder]) =>
        (await import('../commands/audit/index.ts')).audit(context, flags, name, folder),
    )
      .option('--config <file>', 'configuration file of the node, instead of its data directory')
      .addHelpText('after', examples(...uses.map((flags) => `hypersync audit ${name} ${flags}`)));
  withFilters(
    action(
      'query',
      'print entries',
      "--event 'access.*' --since 2030-01-31",
      '--event keys.written --prefix tenants/acme/',
      'audit.jsonl --by alice',
    ),
  ).option('--limit <count>', 'print at most this many entries (default: 1000)');
  withFilters(action('export', 'write entries to a file', '--out audit.jsonl')).option('--out <file>', 'the new file');
  action(
    'verify',
    'check that no entry was changed or removed',
    '--config node.yaml',
    'audit.jsonl',
    '--checkpoints /mnt/vault/n1 --public-key audit.pub',
  )
    .option('--head <number:hash>', 'an entry that you recorded earlier and that the log must contain')
    .option('--checkpoints <path>', 'a signed checkpoint of the node, or a directory of them')
    .option('--public-key <file>', 'PEM file with a key that signs checkpoints (repeatable)', collect)
    .option('--archived', 'accept that files were moved away by hand')
    .option('--filtered', FILTERED);
  action('checkpoint', 'sign the current end of the log', '--key audit.key --out /mnt/vault/n1')
    .option('--key <file>', 'PEM file with the Ed25519 private key')
    .option('--out <dir>', 'the directory for the checkpoint');
  withHold(
    action(
      'hold',
      'place a legal hold, which keeps entries beyond their retention',
      "--name case-17 --reason 'Preservation order'",
    ),
  );
  withHold(action('release', 'release a legal hold', "--name case-17 --reason 'Case closed'"));
  action('holds', 'list the legal holds in force', '--config node.yaml');
}

function withFilters(command: Command): Command {
  return command
    .option('--event <id>', 'only this event, or a group such as access.* (repeatable)', collect)
    .option('--by <name>', 'only entries of this actor')
    .option('--prefix <prefix>', 'only reads and writes of keys that start with this')
    .option('--since <time>', 'only entries at or after this date or time')
    .option('--until <time>', 'only entries before this date or time')
    .option('--after <number>', 'only entries with a higher number')
    .option('--archived', 'accept that files were moved away by hand')
    .option('--filtered', FILTERED);
}

function withHold(command: Command): Command {
  return command
    .option('--name <name>', 'name of the legal hold (required)')
    .option('--reason <text>', 'the reason to record (required)');
}
