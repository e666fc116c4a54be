import { examples } from '@hypersync/base/command-line';
import { Option, type Command } from 'commander';
import type { SnapshotAction, SnapshotFlags } from '../commands/snapshot.ts';
import type { AddGroup } from './add.ts';
import { viaApi } from './cluster.ts';

/** Registers the commands that back up and restore the state. */
export function addSnapshot(addGroup: AddGroup): void {
  const add = addGroup('snapshot', "save, verify and restore a backup of the cluster's state");
  const action = (name: SnapshotAction, summary: string): Command =>
    add<SnapshotFlags>(`${name} <file>`, summary, async (context, flags, [file]) =>
      (await import('../commands/snapshot.ts')).snapshot(context, flags, name, file!),
    );
  viaApi(
    action('save', 'write a snapshot to a file or a pipe; - is standard output')
      .option('--local', "without a quorum: save this member's copy, which may lack acknowledged writes")
      .option('--force', 'also replace a file that is not an earlier snapshot of this cluster'),
  ).addHelpText(
    'after',
    examples('hypersync snapshot save monday.snapshot', 'hypersync snapshot save - | gzip > monday.snapshot.gz'),
  );
  action('verify', 'check a snapshot of HyperSync or etcd, without a cluster; - is standard input').addHelpText(
    'after',
    examples('hypersync snapshot verify monday.snapshot', 'gunzip < monday.snapshot.gz | hypersync snapshot verify -'),
  );
  viaApi(
    action('restore', 'restore a snapshot of HyperSync or etcd into a running cluster; - is standard input')
      .option('--exact', 'replace all keys and leases with the saved ones, instead of merging')
      .option('--skip-unfit', 'for a snapshot of etcd: go on without the keys that the cluster cannot take')
      .addOption(securityOption())
      .addOption(allowWeakerOption())
      .option('--force', 'also restore a snapshot without keys')
      .addOption(partialOption())
      .option('--clients <list>', 'comma-separated host:port of client services'),
  ).addHelpText('after', RESTORE);
}

const RESTORE = `
The whole snapshot is verified before the first write. One from a pipe therefore needs room in TMPDIR (default: /var/tmp).
The state of an application's own state machine is always replaced as a whole, as with --exact.

Examples:
  hypersync snapshot restore monday.snapshot
  gunzip < monday.snapshot.gz | hypersync snapshot restore - --exact
`;

/** The flag that decides about the security settings in a backup. */
export function securityOption(): Option {
  const description = 'take the saved security settings or not (default: take them if the cluster has no policy)';
  return new Option('--security <settings>', description).choices(['restore', 'keep']);
}

/** The flag with which each of the members that must be asked gets the restore from its own host. */
export function partialOption(): Option {
  return new Option('--partial', "for an application's state: ask only this member, and run the command on others too");
}

/** The flag that accepts a restore that does not give back everything. */
export function allowWeakerOption(): Option {
  return new Option('--allow-weaker', 'accept the loss of what the cluster cannot keep, such as leases or siblings');
}
