import { Option } from 'commander';
import type { SnapshotFlags } from '../commands/snapshot.ts';
import type { Add } from './add.ts';
import { viaApi } from './cluster.ts';

/** Registers the command that backs up and restores the state. */
export function addSnapshot(add: Add): void {
  viaApi(
    add<SnapshotFlags>(
      'snapshot <action> <file>',
      'back up all keys and values: save, verify or restore a snapshot file; verify and restore also take one of etcd',
      async (context, flags, args) => (await import('../commands/online.ts')).snapshot(context, flags, args),
    )
      .option('--clients <list>', 'for restore: comma-separated host:port of client services')
      .option('--exact', 'for restore: replace all keys and leases with the saved ones, instead of merging')
      .option('--skip-unfit', 'for restore of an etcd snapshot: go on without the keys that the cluster cannot take')
      .addOption(securityOption('for restore: ')),
  );
}

/** The flag that decides about the security settings in a backup. `scope` starts its description. */
export function securityOption(scope: string): Option {
  const description = `${scope}take the saved security settings or not (default: only if the cluster has no policy)`;
  return new Option('--security <settings>', description).choices(['restore', 'keep']);
}
