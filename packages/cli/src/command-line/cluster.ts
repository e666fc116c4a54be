import type { Command } from 'commander';
import type { CheckFlags } from '../commands/check.ts';
import type { MembersFlags, MigrateFlags } from '../commands/cluster.ts';
import type { FeatureVersionFlags } from '../commands/feature-version.ts';
import type { QuotaFlags } from '../commands/quota.ts';
import type { SelectFlags } from '../commands/select.ts';
import type { StatusFlags } from '../commands/status/index.ts';
import type { AuthorizerFlags } from '../remote/authorizers.ts';
import type { Add } from './add.ts';
import { withCredentials } from './credentials.ts';
import { addValues } from './values.ts';

const online = () => import('../commands/online.ts');

export const PARTIAL = 'in a Byzantine cluster, ask only this node; run the same command on other members within 30 s';

/** Registers the commands that talk to a running cluster. */
export function addCluster(add: Add): void {
  addStatus(add);
  addValues(add);
  addAdministration(add);
  addLeader(add);
  addStateSettings(add);
}

function addStatus(add: Add): void {
  viaApi(
    add<StatusFlags>('status', 'show the desired, installed and running state of a node', async (context, flags) =>
      (await online()).status(context, flags),
    ).option('--wait <seconds>', 'wait up to this long for the node to become ready'),
  );
  viaApi(
    add<CheckFlags>('check', 'have every member verify its files, and compare their states', async (context, flags) =>
      (await online()).check(context, flags),
    ).option('--timeout <seconds>', 'how long the members may take to verify their files (default: 300)'),
  );
}

function addAdministration(add: Add): void {
  viaApi(
    add<MembersFlags>(
      'members [action] [members...]',
      'list the members, or change one or several: add name=host:port, update name=host:port, remove name',
      async (context, flags, args) => (await online()).members(context, flags, args),
    )
      .option(
        '--public-key <hex>',
        'public keys of the new members, separated by commas; required if the members have keys',
      )
      .option('--weight <votes>', 'voting weight of each new member')
      .option('--allow-weaker', 'remove permanently lost members, losing any writes that only they had')
      .option('--partial', PARTIAL),
  );
  viaApi(
    add<SelectFlags>(
      'select <mechanism> [tier]',
      'select the mechanism for a cluster that has not formed yet; a tier, if given, must include it',
      async (context, flags, [id, tier]) => (await online()).select(context, flags, id!, tier),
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
      .option('--allow-weaker', 'accept the losses that migrate plan lists')
      .option('--partial', PARTIAL),
  );
}

function addLeader(add: Add): void {
  viaApi(
    add<AuthorizerFlags>(
      'leader [action] [member]',
      'show the leader, or move it to a member, by default the next healthy one: move [name]',
      async (context, flags, args) => (await online()).leader(context, flags, args),
    ).option('--partial', PARTIAL),
  );
}

function addStateSettings(add: Add): void {
  viaApi(
    add<FeatureVersionFlags>(
      'feature-version [action]',
      'show the cluster feature version, or raise it after upgrading every member: raise',
      async (context, flags, [action]) => (await online()).featureVersion(context, flags, action),
    )
      .option('--yes', 'confirm the raise, which cannot be undone')
      .option('--partial', PARTIAL),
  );
  viaApi(
    add<QuotaFlags>(
      'quota [size]',
      'show the size and the quota of the state, or set the quota to a size such as 4GiB',
      async (context, flags, [size]) => (await online()).quota(context, flags, size),
    )
      .option('--history <revisions>', 'set the number of revisions that automatic compaction keeps')
      .option('--request-size <size>', 'set the limit on the keys and values of one request, up to 10MiB')
      .option('--txn-operations <number>', 'set the limit on the operations in a branch of a transaction')
      .option('--partial', PARTIAL),
  );
}

/** Adds `--api` and the credential flags, for administrative commands. These use the audited REST API. */
export function viaApi(command: Command): Command {
  return withCredentials(
    command.option('--api <url>', 'REST API URL of a node (default: the node configured on this host)'),
  );
}
