import { Option, type Command } from 'commander';
import type { MembersFlags, MigrateFlags, SelectFlags } from '../commands/cluster.ts';
import type { ProposeFlags, ReadFlags } from '../commands/data.ts';
import type { StatusFlags } from '../commands/status.ts';
import type { NodeFlags } from '../endpoints.ts';
import type { Add } from './add.ts';

const online = () => import('../commands/online.ts');

/** Registers the commands that talk to a running cluster. */
export function addCluster(add: Add): void {
  addValues(add);
  addAdministration(add);
}

function addValues(add: Add): void {
  viaApi(
    add<StatusFlags>('status', 'show the desired, installed and running state of a node', async (context, flags) =>
      (await online()).status(context, flags),
    ).option('--wait <seconds>', 'wait up to this long for the node to become ready'),
  );
  viaClients(
    add<ProposeFlags>(
      'propose <key> <value>',
      'write a value and wait for the decision; - reads the value from stdin',
      async (context, flags, args) => (await online()).propose(context, flags, args),
    )
      .option('--expected <value>', 'write only if the key holds this value; if empty, only if it has no value')
      .option('--timeout <seconds>', 'timeout including retries', '10'),
  );
  viaClients(
    add<ReadFlags>('read <key>', 'read the value of a key', async (context, flags, [key]) =>
      (await online()).read(context, flags, key!),
    )
      .addOption(
        new Option('--level <level>', 'consistency level (default: the strongest that the mechanism supports)').choices(
          ['linearizable', 'lease', 'sequential', 'causal', 'eventual'],
        ),
      )
      .option('--timeout <seconds>', 'timeout including retries', '10'),
  );
  viaClients(
    add<NodeFlags>('watch', 'stream decisions and node events', async (context, flags) =>
      (await online()).watch(context, flags),
    ),
  );
}

function addAdministration(add: Add): void {
  viaApi(
    add<MembersFlags>(
      'members [action] [member]',
      'list the members, or change them: add name=host:port, remove name',
      async (context, flags, args) => (await online()).members(context, flags, args),
    )
      .option('--public-key <hex>', 'public key of the new member, required if the members have keys')
      .option('--weight <votes>', 'voting weight of the new member')
      .option('--allow-weaker', 'remove a permanently lost member, losing any writes that only it had'),
  );
  viaApi(
    add<NodeFlags>(
      'snapshot <action> <file>',
      'back up all keys and values: save, verify or restore a snapshot file',
      async (context, flags, args) => (await online()).snapshot(context, flags, args),
    ).option('--clients <list>', 'for restore: comma-separated host:port of client services'),
  );
  viaApi(
    add<SelectFlags>(
      'select <mechanism>',
      'select the mechanism for a cluster that has not formed yet',
      async (context, flags, [id]) => (await online()).select(context, flags, id!),
    ).option('--protocol-config <json>', 'overrides for the default configuration of the mechanism'),
  );
  viaApi(
    add<MigrateFlags>(
      'migrate <action>',
      'migrate a running cluster to another mechanism: plan, start, status, verify, cancel',
      async (context, flags, [action]) => (await online()).migrate(context, flags, action!),
    )
      .option('--to <mechanism>', 'target mechanism')
      .option('--protocol-config <json>', 'overrides for the default configuration of the mechanism')
      .option('--allow-weaker', 'accept the losses that migrate plan lists'),
  );
}

/** Adds `--api` and the credential flags, for administrative commands. These use the audited REST API. */
export function viaApi(command: Command): Command {
  return common(command.option('--api <url>', 'REST API URL of a node (default: the node configured on this host)'));
}

/** Adds `--clients` and the credential flags, for commands that read or write over gRPC, which deduplicates retries. */
function viaClients(command: Command): Command {
  return common(command.option('--clients <list>', 'comma-separated host:port of client services'));
}

function common(command: Command): Command {
  return command
    .option('--config <file>', 'configuration file of the local node, which supplies address and credentials')
    .option('--token-file <file>', 'file that contains a bearer token')
    .option('--cert <file>', 'client certificate (PEM), as an alternative to a token')
    .option('--key <file>', 'private key of the client certificate (PEM)')
    .option('--ca <file>', 'CA certificate of the cluster (PEM)');
}
