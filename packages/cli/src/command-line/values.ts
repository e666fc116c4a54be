import { Option, type Command } from 'commander';
import type { ProposeFlags, ReadFlags } from '../commands/data.ts';
import type { WatchFlags } from '../commands/watch.ts';
import type { Add } from './add.ts';
import { withCredentials } from './credentials.ts';

const online = () => import('../commands/online.ts');

/** Registers the commands that write, read and watch values. */
export function addValues(add: Add): void {
  viaClients(
    add<ProposeFlags>(
      'propose <key> <value>',
      'write a value and wait for the decision; - reads the value from stdin',
      async (context, flags, args) => (await online()).propose(context, flags, args),
    )
      .option('--expected <value>', 'write only if the key holds this value; if empty, only if it has no value')
      .option('--timeout <seconds>', 'timeout including retries', '30'),
  );
  viaClients(
    add<ReadFlags>(
      'read <key>',
      'read the value of a key; a pipe or file gets its exact bytes',
      async (context, flags, [key]) => (await online()).read(context, flags, key!),
    )
      .addOption(
        new Option('--level <level>', 'consistency level (default: the strongest that the mechanism supports)').choices(
          ['linearizable', 'lease', 'sequential', 'causal', 'eventual'],
        ),
      )
      .option('--fail-if-missing', 'exit with status 66 if the key has no value')
      .option('--timeout <seconds>', 'timeout including retries', '30'),
  );
  viaClients(
    add<WatchFlags>('watch', 'stream decisions and node events', async (context, flags) =>
      (await online()).watch(context, flags),
    ).option('--after <cursor>', 'resume after this decision: its cursor from --output json, or <epoch>-<index>'),
  );
}

/** Adds `--clients` and the credential flags, for commands that read or write over gRPC, which deduplicates retries. */
function viaClients(command: Command): Command {
  return withCredentials(command.option('--clients <list>', 'comma-separated host:port of client services'));
}
