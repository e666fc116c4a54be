import { examples } from '@hypersync/base/command-line';
import { Option, type Command } from 'commander';
import type { PutFlags } from '../commands/data.ts';
import type { TimedFlags, WriteFlags } from '../commands/store/flags.ts';
import type { DeleteFlags, ReadKeysFlags } from '../commands/store/keys.ts';
import type { LeaseAction, LeaseFlags } from '../commands/store/lease.ts';
import type { LockFlags } from '../commands/store/lock.ts';
import type { CallFlags } from '../commands/store/operations.ts';
import type { ReceiptFlags } from '../commands/store/verify-receipt.ts';
import type { ProofFlags } from '../commands/store/verify-proof.ts';
import type { WatchKeysFlags } from '../commands/store/watch-keys.ts';
import type { Add, AddGroup } from './add.ts';
import { containmentOption } from './containment.ts';
import { withCredentials } from './credentials.ts';

const store = () => import('../commands/store/index.ts');

/** Registers the commands that work with keys and values. */
export function addValues(add: Add, addGroup: AddGroup): void {
  addWrites(add);
  addReads(add);
  addOperations(add);
  addVerifyReceipt(add);
  addLeases(addGroup('lease', 'grant, renew and revoke leases, whose end deletes their keys'));
  addLock(add);
}

/** Adds the flags of a write that can return a receipt. */
function withReceipt(command: Parameters<typeof withTimeout>[0]): void {
  withTimeout(
    command
      .option('--receipt', 'print a receipt that contains the request; needs a Byzantine mechanism')
      .option('--multi-signed', 'like --receipt, and add ML-DSA signatures'),
  );
}

function addWrites(add: Add): void {
  withReceipt(
    add<PutFlags>(
      'put <key> <value>',
      'write a value and wait for the decision; - reads the value from stdin',
      async (context, flags, args) => (await import('../commands/data.ts')).put(context, flags, args),
    )
      .option('--expected <value>', 'write only if the key holds this value; an empty one also matches a missing key')
      .addOption(new Option('--if-absent', 'write only if the key has no value').conflicts('expected'))
      .option('--lease <id>', 'attach the key to this lease, whose end deletes it')
      .addHelpText(
        'after',
        examples(
          'hypersync put color blue',
          'hypersync put color green --expected blue',
          'hypersync put config/app - < app.json',
        ),
      ),
  );
  withReceipt(
    add<DeleteFlags>('delete [key]', 'delete a key, or the keys with a prefix', async (context, flags, [key]) =>
      (await store()).deleteKeys(context, flags, key),
    )
      .option('--prefix', 'delete all keys that start with the argument')
      .option('--all', 'delete every key')
      .addOption(
        new Option('--expected <value>', 'delete only if the key holds this value').conflicts(['prefix', 'all']),
      )
      .addHelpText('after', examples('hypersync delete color', 'hypersync delete sessions/ --prefix')),
  );
  withReceipt(
    add<WriteFlags>('txn', 'run a transaction that is given as JSON on stdin', async (context, flags) =>
      (await import('../commands/store/txn.ts')).txn(context, flags),
    ).addHelpText('after', TXN_EXAMPLE),
  );
  withTimeout(
    add<TimedFlags>('compact <revision>', 'discard the history before a revision', async (context, flags, [revision]) =>
      (await store()).compact(context, flags, revision!),
    ).addHelpText('after', examples('hypersync compact 1200')),
  );
}

const TXN_EXAMPLE = `
Example:
  hypersync txn < transaction.json

Example input:
  {"compare": [{"key": "owner", "target": "version", "operator": "=", "operand": 0}],
   "success": [{"put": {"key": "owner", "value": "worker-1"}}],
   "failure": [{"get": {"key": "owner"}}]}
`;

function addReads(add: Add): void {
  withTimeout(
    add<ReadKeysFlags>(
      'get <key>',
      'read the value of a key, or list keys by prefix; a pipe or file gets the exact bytes of a single value',
      async (context, flags, [key]) =>
        (flags.prefix ?? flags.revision ?? flags.keysOnly ?? flags.count ?? flags.limit) === undefined
          ? (await import('../commands/data.ts')).get(context, flags, key!)
          : (await store()).readKeys(context, flags, key!),
    )
      .addOption(
        new Option('--level <level>', 'consistency level (default: the strongest that the mechanism supports)').choices(
          ['linearizable', 'lease', 'sequential', 'causal', 'eventual'],
        ),
      )
      .option('--fail-if-missing', 'exit with status 66 if the key has no value')
      .option('--prefix', 'list all keys that start with the argument')
      .option('--keys-only', 'with --prefix: leave out the values')
      .addOption(new Option('--count', 'with --prefix: print only the number of keys').conflicts(['keysOnly', 'limit']))
      .option('--limit <count>', 'with --prefix: list at most this many keys')
      .option('--revision <number>', 'read the state as it was at this revision')
      .addHelpText(
        'after',
        examples('hypersync get color', 'hypersync get config/ --prefix', "hypersync get --prefix '' --keys-only"),
      ),
  );
  viaClients(
    add<WatchKeysFlags>(
      'watch [key]',
      'stream the changes to a key or prefix; without a key, all decisions and node events',
      async (context, flags, [key]) =>
        (key ?? flags.prefix ?? flags.revision ?? flags.previous) === undefined
          ? (await import('../commands/watch.ts')).watch(context, flags)
          : (await store()).watchKeys(context, flags, key),
    )
      .option('--after <cursor>', 'resume after this decision: its cursor from --output json, or <epoch>-<index>')
      .option('--prefix', 'watch all keys that start with the argument')
      .option('--revision <number>', 'with a key: start at this revision instead of the next one')
      .option('--previous', 'with a key: also print the value that each change replaced')
      .addHelpText('after', examples('hypersync watch color', 'hypersync watch config/ --prefix --output json')),
  );
}

function addOperations(add: Add): void {
  withTimeout(
    add<TimedFlags>(
      'operations [name]',
      "list the mechanism's own operations, or show the fields of one",
      async (context, flags, [name]) => (await store()).operations(context, flags, name),
    ).addHelpText('after', examples('hypersync operations', 'hypersync operations counter.add')),
  );
  withTimeout(
    add<CallFlags>(
      'call <name> [fields...]',
      "call one of the mechanism's own operations",
      async (context, flags, args) => (await store()).call(context, flags, args),
    )
      .option('--input <file>', 'read the input as a JSON object from this file; - reads it from stdin')
      .option('--follow', 'keep reading a stream, and print one output per line')
      .addHelpText('after', CALL),
  );
  add<ProofFlags>(
    'verify-proof <root> [file]',
    'check the output of tree.prove or tree.absence against a trusted root, offline; the default is stdin',
    async (context, flags, args) => (await store()).verifyProof(context, flags, args),
  )
    .option('--key <key>', 'refuse a proof about any other key')
    .addHelpText('after', VERIFY_PROOF);
}

function addVerifyReceipt(add: Add): void {
  add<ReceiptFlags>(
    'verify-receipt [file]',
    'check the receipt of a write against a trusted record of the cluster, offline; the default is stdin',
    async (context, flags, [file]) => (await store()).verifyReceiptFile(context, flags, file),
  )
    .requiredOption('--record <file>', 'the file that hypersync governance epochs --out has written')
    .option('--key <key>', 'refuse a receipt for anything but a write to this key; needs --value or --deleted')
    .option('--value <value>', 'with --key: the value that was written')
    .addOption(new Option('--deleted', 'with --key: the key was deleted').conflicts('value'))
    .option('--expected <value>', 'with --key: the value that the write expected')
    .addOption(new Option('--if-absent', 'with --key: the write expected no value').conflicts('expected'))
    .option('--accept-failed', 'also accept the receipt of a failed comparison')
    .option('--members <file>', 'demand the ML-DSA signatures of more than two thirds of the keys in this members file')
    .addHelpText('after', VERIFY_RECEIPT);
}

const VERIFY_RECEIPT = `
Example:
  hypersync put invoice/17 paid --receipt --output json > receipt.json
  hypersync verify-receipt receipt.json --record epochs.json --key invoice/17 --value paid
`;

const VERIFY_PROOF = `
Example:
  hypersync call tree.prove key=apple > proof.json
  hypersync verify-proof "$ROOT" proof.json --key apple
`;

const CALL = `
In field=value, the value is text if the field takes text, and otherwise JSON. In field:=value, it is always JSON.

Examples:
  hypersync call counter.add key=visits amount=5
  hypersync call siblings.get key=cart
`;

function addLeases(add: Add): void {
  const action = (name: LeaseAction, operand: string, summary: string): Command =>
    add<LeaseFlags>(`${name} ${operand}`, summary, async (context, flags, [argument]) =>
      (await store()).lease(context, flags, name, argument),
    );
  const commands = [
    action('grant', '<duration>', 'create a lease with this time to live, and print its ID').addHelpText(
      'after',
      examples('hypersync lease grant 1m', 'hypersync put workers/a alive --lease "$(hypersync lease grant 30s)"'),
    ),
    action('keep-alive', '<id>', 'renew a lease until interrupted')
      .option('--once', 'renew it once and exit')
      .addHelpText('after', examples('hypersync lease keep-alive 4711', 'hypersync lease keep-alive 4711 --once')),
    action('revoke', '<id>', 'end a lease, and delete its keys')
      .option(
        '--holder-stopped',
        "state that the holder of the lease's lock has stopped, so that the next need not wait",
      )
      .addHelpText('after', examples('hypersync lease revoke 4711')),
    action('show', '<id>', 'show the remaining time and the keys of a lease').addHelpText(
      'after',
      examples('hypersync lease show 4711'),
    ),
    action('list', '', 'list the leases').addHelpText('after', examples('hypersync lease list')),
  ];
  for (const command of commands) withTimeout(command);
}

function addLock(add: Add): void {
  viaClients(
    add<LockFlags>(
      'lock <name> [command...]',
      'hold a lock while the command after -- runs, or without one until interrupted',
      async (context, flags, args) => (await store()).lock(context, flags, args),
    )
      .option('--ttl <duration>', 'how long the lock outlives a holder that has died', '1m')
      .option('--wait <duration>', 'give up if the lock is not acquired in this time (default: no limit)')
      .addOption(new Option('--try', 'exit with 75 at once if the lock is busy, like --wait 0').conflicts('wait'))
      .addOption(containmentOption())
      .addHelpText('after', LOCK),
  );
}

const LOCK = `
The command gets HYPERSYNC_FENCING_TOKEN. It and all its descendants are stopped if the lock is lost or this process
dies, and the lock is released only when they are gone. To keep the lock while a node is down, name several in --clients.

Examples:
  hypersync lock nightly --ttl 30s --wait 10m -- ./backup.sh --full
  hypersync lock nightly --try -- ./backup.sh
  hypersync lock nightly --containment pid-namespace -- ./backup.sh
`;

function withTimeout(command: Command): Command {
  return viaClients(
    command.option('--timeout <duration>', 'deadline including retries (default: 30s without progress)'),
  );
}

/** Adds `--clients` and the credential flags, for commands that read or write over gRPC, which deduplicates retries. */
function viaClients(command: Command): Command {
  command.option('--clients <list>', 'comma-separated host:port of client services');
  command.option('--faulty <count>', '0 trusts one member, also under a Byzantine mechanism; f compares f + 1 replies');
  return withCredentials(command);
}
