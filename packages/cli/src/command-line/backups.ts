import { examples } from '@hypersync/base/command-line';
import type { Command } from 'commander';
import type { NewClusterFlags } from '../commands/backups/new-cluster.ts';
import type { RunFlags } from '../commands/backups/run.ts';
import type { ScheduleFlags } from '../commands/backups/schedule.ts';
import type { DeleteFlags, SourceFlags } from '../commands/backups/stored.ts';
import type { AddGroup } from './add.ts';
import { viaApi } from './cluster.ts';
import { withCredentials } from './credentials.ts';
import { allowWeakerOption, partialOption, securityOption } from './snapshot.ts';

const commands = () => import('../commands/backups/index.ts');
const CONFIG = 'configuration file of the local node';
const NAMES =
  '\nA backup is named latest, CLUSTER, CLUSTER/MEMBER or CLUSTER/MEMBER/NUMBER. Without a number, the newest with keys is taken.\n';

const backupExamples = (...lines: readonly string[]): string =>
  examples(...lines.map((line) => `hypersync backups ${line}`));

/** Registers the commands for scheduled backups. */
export function addBackups(addGroup: AddGroup): void {
  const add = addGroup('backups', 'schedule, list, restore and delete the backups that this member takes');
  const schedule = add<ScheduleFlags>(
    'schedule',
    'show or change the destination, the interval and the retention',
    async (context, flags) => (await commands()).schedule(context, flags),
  )
    .option('--to <destination>', 'a folder, s3://BUCKET/PREFIX or azure://CONTAINER/PREFIX')
    .option('--every <duration>', 'time between two backups, from 5m to 366d, or off (at first: 1d)')
    .option('--at <time>', 'time of day in UTC from which the intervals count, as HH:MM, or off (at first: off)')
    .option('--keep <count>', 'number of backups that this member keeps (at first: 7)')
    .option('--passphrase-file <file>', 'passphrase with which each run saves the data keys of personal data')
    .option('--keys-to <folder>', 'folder for the data keys (at first: the destination, if that is a folder)')
    .option('--dry-run', 'show the new settings, without storing them or trying the destination')
    .option('--unchecked', 'store the settings without trying the destination or preparing its folder');
  withBucket(schedule)
    .option('--config <file>', CONFIG)
    .addHelpText(
      'after',
      backupExamples(
        'schedule --to /srv/backups --every 6h --at 02:30 --keep 28',
        'schedule --to s3://backups/shop --endpoint https://s3.example --credentials bucket.env',
      ),
    );

  const run = add<RunFlags>('run', 'take a backup now, and delete the expired ones', async (context, flags) =>
    (await import('../commands/backups/run.ts')).runBackup(context, flags),
  )
    .option('--if-due', 'do nothing unless the schedule asks for a backup')
    .option('--wait <duration>', 'wait up to this long for the node to become ready (default: 5s)');
  withCredentials(run).addHelpText('after', backupExamples('run', 'run --if-due --wait 1m'));

  const list = add<SourceFlags>('list', 'list the backups of all members at a destination', async (context, flags) =>
    (await commands()).listBackups(context, flags),
  );
  withSource(list)
    .option('--config <file>', CONFIG)
    .addHelpText('after', backupExamples('list', 'list --from /srv/backups'));

  const remove = add<DeleteFlags>('delete <backups...>', 'delete stored backups', async (context, flags, names) =>
    (await commands()).deleteBackups(context, flags, names),
  ).option('--force', "also delete a cluster's last good backup");
  withSource(remove)
    .option('--config <file>', CONFIG)
    .addHelpText(
      'after',
      '\nCLUSTER/MEMBER/NUMBER names one backup. CLUSTER/MEMBER and CLUSTER name all of theirs.\n' +
        backupExamples('delete 5f3a9c01d2e4/h1/12', 'delete 5f3a9c01d2e4 --force'),
    );

  const verify = add<SourceFlags>(
    'verify <backup>',
    'read a stored backup, and check it',
    async (context, flags, [name]) => (await commands()).useBackup(context, flags, 'verify', name!),
  );
  viaApi(withSource(verify)).addHelpText('after', NAMES + backupExamples('verify latest', 'verify 5f3a9c01d2e4/h1/12'));

  addRestore(add);
}

function addRestore(add: ReturnType<AddGroup>): void {
  const restore = add<NewClusterFlags>(
    'restore <backup>',
    'restore a stored backup into the cluster',
    async (context, flags, [name]) =>
      (flags.newCluster ?? flags.to) === undefined
        ? (await commands()).useBackup(context, flags, 'restore', name!)
        : (await commands()).startCluster(context, flags, name!),
  )
    .option('--new-cluster', 'latest means the newest backup of the cluster that this one replaces, if there is any')
    .option('--to <destination>', "with --new-cluster: this cluster's destination (default: that of the schedule)")
    .option('--exact', 'replace all keys and leases with the saved ones, instead of merging')
    .addOption(securityOption())
    .addOption(allowWeakerOption())
    .addOption(partialOption())
    .option('--force', 'also restore a backup without keys, or one that a later cluster has superseded')
    .option('--passphrase-file <file>', 'passphrase of the key backup (default: that of the schedule)')
    .option('--keys-from <folder>', 'folder of the key backup (default: that of the schedule, or else the source)')
    .option('--clients <list>', 'comma-separated host:port of client services');
  viaApi(withSource(restore)).addHelpText(
    'after',
    NAMES +
      backupExamples(
        'restore latest --exact',
        'restore latest --exact --new-cluster',
        'restore 5f3a9c01d2e4 --exact --from s3://backups/shop --endpoint https://s3.example --credentials bucket.env',
      ),
  );
}

function withSource(command: Command): Command {
  return withBucket(command.option('--from <destination>', 'a folder or a bucket (default: that of the schedule)'));
}

function withBucket(command: Command): Command {
  return command
    .option('--endpoint <url>', "URL of the bucket's service")
    .option('--region <name>', 'region of an S3 bucket (default: us-east-1)')
    .option(
      '--credentials <file>',
      "the bucket's keys as NAME=VALUE lines, unless an identity is used; - reads standard input",
    );
}
