import type { Command } from 'commander';
import type * as Commands from '../commands/personal-data/index.ts';
import type { KeysFlags } from '../commands/personal-data/keys.ts';
import type { Add, AddGroup } from './add.ts';
import { viaApi } from './cluster.ts';

const PURPOSE = ['--purpose <purpose>', 'only the data that is held for this purpose'] as const;

/** Registers the `personal-data` commands. */
export function addPersonalData(addGroup: AddGroup): void {
  const addCommand = addGroup('personal-data', 'store, export and erase the data of a person');
  const addPlain = (usage: string, summary: string, name: keyof typeof Commands, example: string): Command =>
    viaApi(
      addCommand<Commands.PersonalDataFlags>(usage, summary, async (context, flags, args) =>
        (await import('../commands/personal-data/index.ts'))[name](context, flags, args),
      ),
    ).addHelpText('after', `\nExample:\n  hypersync personal-data ${example}\n`);
  const add: typeof addPlain = (...definition) =>
    addPlain(...definition).option(
      '--tenant <tenant>',
      "act for this tenant; _shared selects the data of no tenant (default: the client's tenant)",
    );
  add(
    'put <subject> <purpose> <name> <value>',
    'write a value; - reads it from stdin',
    'put',
    'put customer-4711 billing address "12 Harbour Road" --retain 365d',
  ).option('--retain <period>', 'start or extend the retention period of this subject and purpose, such as 90d');
  add('get <subject> <purpose> <name>', 'read a value', 'get', 'get customer-4711 billing address');
  add('delete <subject> <purpose> <name>', 'delete one value', 'remove', 'delete customer-4711 billing address');
  add('list <subject>', 'list what is stored about a subject', 'list', 'list customer-4711').option(...PURPOSE);
  add('export <subject>', 'print the values of a subject as JSON', 'exportValues', 'export customer-4711').option(
    ...PURPOSE,
  );
  add(
    'retention <subject> <period>',
    'erase the data of a subject after a period from now; none keeps it',
    'retention',
    'retention customer-4711 30d --purpose newsletter',
  ).option(...PURPOSE);
  add('erase <subject>', 'make every copy of the data of a subject unreadable', 'erase', 'erase customer-4711 --yes')
    .option(...PURPOSE)
    .option('--yes', 'confirm the erasure, which cannot be undone');
  addPlain('status', "show the state of a node's data keys", 'status', 'status');
  addKeys(addCommand);
}

const KEYS_EXAMPLES = `
Examples:
  hypersync personal-data keys backup keys.backup --passphrase-file passphrase
  hypersync personal-data keys restore keys.backup --passphrase-file passphrase
  hypersync personal-data keys forget 5f0c9a1be2d47a63
  hypersync personal-data keys discard-missing --yes
`;

function addKeys(add: Add): void {
  viaApi(
    add<KeysFlags>(
      'keys <action> [target]',
      'protect the data keys: backup FILE, restore FILE, forget ID, discard-missing',
      async (context, flags, args) => (await import('../commands/personal-data/keys.ts')).keys(context, flags, args),
    )
      .option('--passphrase-file <file>', 'file with the passphrase (default: $HYPERSYNC_KEY_BACKUP_PASSPHRASE)')
      .option('--passphrase-stdin', 'read the passphrase from standard input')
      .option('--valid-for <period>', 'for backup: how long a restore accepts the file (default: 30d)')
      .option('--accept-expired', 'for restore: accept an expired file, which may bring back erased subjects')
      .option('--yes', 'for discard-missing: confirm the erasure, which cannot be undone'),
  ).addHelpText('after', KEYS_EXAMPLES);
}
