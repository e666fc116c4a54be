import { examples } from '@hypersync/base/command-line';
import type { Command } from 'commander';
import type { CheckFlags } from '../commands/check.ts';
import type { MigrateAction, MigrateFlags } from '../commands/cluster.ts';
import type { MembersAction, MembersFlags } from '../commands/members.ts';
import type { FeatureVersionFlags } from '../commands/feature-version.ts';
import type { QuotaFlags } from '../commands/quota.ts';
import type { SelectFlags } from '../commands/select.ts';
import type { StatusFlags } from '../commands/status/index.ts';
import type { AuthorizerFlags } from '../remote/authorizers.ts';
import type { Add, AddGroup } from './add.ts';
import { withCredentials } from './credentials.ts';

const online = () => import('../commands/online.ts');

/** The help text of `--partial`. */
export const PARTIAL = 'in a Byzantine cluster, ask only this node; run the same command on other members within 30 s';

/** Registers the commands that talk to a running cluster. */
export function addCluster(add: Add, addGroup: AddGroup): void {
  addStatus(add);
  addMembers(addGroup('members', 'list, add, move, replace and remove members'));
  addSelect(add);
  addMigrate(addGroup('migrate', 'migrate a running cluster to another mechanism'));
  addLeader(addGroup('leader', 'show or move the leader'));
  addFeatureVersion(addGroup('feature-version', 'show or raise the cluster feature version'));
  addQuota(addGroup('quota', 'show or set the limits of the state'));
}

function addStatus(add: Add): void {
  viaApi(
    add<StatusFlags>('status', 'show the desired, installed and running state of a node', async (context, flags) =>
      (await online()).status(context, flags),
    )
      .option('--wait <duration>', 'wait up to this long for the node to become ready')
      .addHelpText('after', examples('hypersync status', 'hypersync status --wait 1m --output json')),
  );
  viaApi(
    add<CheckFlags>('check', 'have every member verify its files, and compare their states', async (context, flags) =>
      (await online()).check(context, flags),
    )
      .option('--timeout <duration>', 'how long the members may take to verify their files (default: 5m)')
      .addHelpText('after', examples('hypersync check', 'hypersync check --timeout 20m')),
  );
}

function addMembers(add: Add): void {
  const action = (name: MembersAction, operand: string, summary: string): Command =>
    add<MembersFlags>(`${name} ${operand}`, summary, async (context, flags, named) =>
      (await online()).members(context, flags, name, named),
    );
  viaApi(action('list', '', 'list the members and their health')).addHelpText(
    'after',
    examples('hypersync members list'),
  );
  const changes = [
    action('add', '<name=host:port...>', 'add nodes that were started with --join true')
      .option(
        '--public-key <hex>',
        'public keys of the new members, separated by commas; required if the members have keys',
      )
      .option('--weight <votes>', 'voting weight of each new member')
      .addHelpText('after', examples('hypersync members add d=10.0.0.4:7000 --public-key "$KEY"')),
    action('update', '<name=host:port...>', 'change the addresses of members').addHelpText(
      'after',
      examples('hypersync members update c=10.0.1.3:7000'),
    ),
    action('replace', '<name> [name=host:port]', 'replace a member with a node that was started with --join true')
      .option('--public-key <hex>', 'public key of the new node; required if the members have keys')
      .option('--weight <votes>', 'voting weight of the new node')
      .addHelpText(
        'after',
        examples(
          'hypersync members replace c --public-key "$KEY"',
          'hypersync members replace c d=10.0.0.4:7000 --public-key "$KEY"',
        ),
      ),
    action('remove', '<name...>', 'remove members').addHelpText('after', examples('hypersync members remove c')),
  ];
  for (const command of changes)
    asSetting(
      command.option(
        '--allow-weaker',
        'accept a loss of data, such as the writes that only permanently lost members had',
      ),
    );
}

function addSelect(add: Add): void {
  viaApi(
    add<SelectFlags>(
      'select <mechanism> [tier]',
      'select the mechanism for a cluster that has not formed yet; a tier, if given, must include it',
      async (context, flags, [id, tier]) => (await online()).select(context, flags, id!, tier),
    ).option('--protocol-config <json>', 'overrides for the default configuration of the mechanism'),
  ).addHelpText('after', examples('hypersync select raft --api http://127.0.0.1:8000'));
}

function addMigrate(add: Add): void {
  const action = (name: MigrateAction, summary: string, example: string = name): Command =>
    add<MigrateFlags>(name, summary, async (context, flags) =>
      (await online()).migrate(context, flags, name),
    ).addHelpText('after', examples(`hypersync migrate ${example}`));
  const withTarget = (name: MigrateAction, summary: string): Command =>
    action(name, summary, `${name} --to paxos`)
      .option('--to <mechanism>', 'target mechanism (required)')
      .option('--protocol-config <json>', 'settings of the mechanism to change; null returns one to its default');
  viaApi(withTarget('plan', 'show whether a migration is possible and what it loses, without changing anything'));
  asSetting(
    withTarget('start', 'migrate, and wait until the new mechanism runs').option(
      '--allow-weaker',
      'accept the losses that migrate plan lists',
    ),
  );
  viaApi(action('status', 'show the progress of a migration'));
  viaApi(action('verify', 'check that all members started the current epoch with the same state'));
  viaApi(action('abort', 'stop a migration while the members are still preparing'));
}

function addLeader(add: Add): void {
  viaApi(
    add<AuthorizerFlags>('show', 'show the leader', async (context, flags) =>
      (await online()).leader(context, flags, 'show'),
    ),
  ).addHelpText('after', examples('hypersync leader show'));
  asChange(
    add<AuthorizerFlags>(
      'move [member]',
      'move the leadership to a member, by default the next healthy one',
      async (context, flags, [member]) => (await online()).leader(context, flags, 'move', member),
    ),
  ).addHelpText('after', examples('hypersync leader move', 'hypersync leader move b'));
}

function addFeatureVersion(add: Add): void {
  const action = (name: 'show' | 'raise', summary: string): Command =>
    add<FeatureVersionFlags>(name, summary, async (context, flags) =>
      (await online()).featureVersion(context, flags, name),
    );
  viaApi(
    action('show', "show the feature version and the mechanism's format, and whether they can be raised"),
  ).addHelpText('after', examples('hypersync feature-version show'));
  asSetting(
    action('raise', "raise the feature version and the mechanism's format after upgrading every member")
      .option('--yes', 'confirm the raise, which cannot be undone')
      .option('--allow-weaker', 'accept that gossip drops the events that a read no longer returns'),
  ).addHelpText('after', examples('hypersync feature-version raise --yes'));
}

function addQuota(add: Add): void {
  const show = add<QuotaFlags>('show', 'show the size of the state and its limits', async (context, flags) =>
    (await online()).showQuota(context, flags),
  );
  viaApi(show).addHelpText('after', examples('hypersync quota show'));
  asSetting(
    add<QuotaFlags>(
      'set [size]',
      'set the quota to a size such as 4GiB, or change another limit',
      async (context, flags, [size]) => (await online()).setQuota(context, flags, size),
    )
      .option('--history <revisions>', 'the number of revisions that automatic compaction keeps')
      .option('--request-size <size>', 'the limit on the keys and values of one request, up to 10MiB')
      .option('--txn-operations <number>', 'the limit on the operations in a branch of a transaction'),
  ).addHelpText('after', examples('hypersync quota set 4GiB', 'hypersync quota set --history 50000'));
}

/** Adds the flags of a change that several members of a Byzantine cluster must authorize. */
export function asChange(command: Command): Command {
  return viaApi(command.option('--partial', PARTIAL));
}

/** Adds the flags of a change to what the cluster runs or how it is set up, which has a dry run. */
export function asSetting(command: Command): Command {
  return asChange(command.option('--dry-run', 'check the change, and do not make it'));
}

/** Adds `--api` and the credential flags, for administrative commands. These use the audited REST API. */
export function viaApi(command: Command): Command {
  return withCredentials(
    command.option('--api <url>', 'REST API URL of a node (default: the node configured on this host)'),
  );
}
