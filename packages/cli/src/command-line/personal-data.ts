import { examples } from '@hypersync/base/command-line';
import type { Command } from 'commander';
import type * as Commands from '../commands/personal-data/index.ts';
import type { KeysAction, KeysFlags } from '../commands/personal-data/keys.ts';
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
  ).option('--retain <duration>', 'start or extend the retention period of this subject and purpose, such as 90d');
  add('get <subject> <purpose> <name>', 'read a value', 'get', 'get customer-4711 billing address');
  add('delete <subject> <purpose> <name>', 'delete one value', 'remove', 'delete customer-4711 billing address');
  add('list <subject>', 'list what is stored about a subject', 'list', 'list customer-4711').option(...PURPOSE);
  add('export <subject>', 'print the values of a subject as JSON', 'exportValues', 'export customer-4711').option(
    ...PURPOSE,
  );
  add(
    'retention <subject> <duration>',
    'erase the data of a subject after a period from now; none keeps it',
    'retention',
    'retention customer-4711 30d --purpose newsletter',
  ).option(...PURPOSE);
  add('erase <subject>', 'make every copy of the data of a subject unreadable', 'erase', 'erase customer-4711 --yes')
    .option(...PURPOSE)
    .option('--yes', 'confirm the erasure, which cannot be undone');
  addPlain('status', "show the state of a node's data keys", 'status', 'status');
  addKeys(addGroup('personal-data keys', 'save and restore the data keys, which no snapshot contains'));
}

function addKeys(add: Add): void {
  const action = (name: KeysAction, operand: string, summary: string, example: string): Command =>
    add<KeysFlags>(`${name} ${operand}`, summary, async (context, flags, [target]) =>
      (await import('../commands/personal-data/keys.ts')).keys(context, flags, name, target),
    ).addHelpText('after', examples(`hypersync personal-data keys ${name} ${example}`));
  const withFile = (name: KeysAction, summary: string): Command =>
    action(name, '<file>', summary, 'keys.backup --passphrase-file passphrase')
      .option('--passphrase-file <file>', 'file with the passphrase (default: $HYPERSYNC_KEY_BACKUP_PASSPHRASE)')
      .option('--passphrase-stdin', 'read the passphrase from standard input');
  const commands = [
    withFile('save', 'write an encrypted backup of the data keys').option(
      '--valid-for <duration>',
      'how long a restore accepts the file (default: 30d)',
    ),
    withFile('restore', 'restore the data keys from a backup').option(
      '--accept-expired',
      'accept an expired file, which may bring back erased subjects',
    ),
    action('forget', '<id>', 'take a destroyed key backup off the record', '5f0c9a1be2d47a63'),
    action('discard-missing', '', 'erase the values whose data keys are lost', '--yes').option(
      '--yes',
      'confirm the erasure, which cannot be undone',
    ),
  ];
  for (const command of commands) viaApi(command);
}
