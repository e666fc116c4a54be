/** @file The flags that locate a tree, and the commands that restore and prune one. */
import { codes, HyperSyncError, type Clock } from '@hypersync/base';
import { examples } from '@hypersync/base/command-line';
import { isStoreLocation, openStore, type Environment, type StoreOptions } from '@hypersync/object-store';
import { Option, type Command } from 'commander';

/** The flags of every command that works on a tree. */
export interface TreeFlags {
  readonly tree: string;
  readonly endpoint?: string;
  readonly output: 'text' | 'json';
}

interface CommandEnvironment {
  readonly stdout: { write(text: string): unknown };
  readonly clock: Clock;
  readonly env?: Environment;
}

/** Returns how to reach the object storage that `--tree` names, or null if it names a folder. */
export function storeOptionsOf({ tree, endpoint }: TreeFlags, env: Environment = {}): StoreOptions | null {
  return isStoreLocation(tree) ? { location: tree, endpoint, env } : null;
}

/** @throws HS-1002 if `--endpoint` is given for a tree in a folder. */
export function refuseUnusedEndpoint({ tree, endpoint }: TreeFlags): void {
  if (endpoint === undefined || isStoreLocation(tree)) return;
  throw new HyperSyncError(codes.invalidUsage, `--endpoint names an object store, but ${tree} is a folder.`, {
    hint: 'Pass --tree as s3://BUCKET/PREFIX or azure://CONTAINER/PREFIX, or leave out --endpoint.',
  });
}

/** Adds the flags that say where a tree is, and `--output`. */
export function withTree(command: Command): Command {
  return command
    .requiredOption('--tree <location>', 'registry tree: a folder, s3://BUCKET/PREFIX or azure://CONTAINER/PREFIX')
    .option('--endpoint <url>', 'URL of the object store (default: HYPERSYNC_STORE_ENDPOINT)')
    .addOption(new Option('--output <form>', 'output format').choices(['text', 'json']).default('text'));
}

/** @throws HS-1002 unless the flag's value is a whole number in the range. */
export function wholeNumber(flag: string, text: string, least: number, most: number): number {
  if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
  throw new HyperSyncError(codes.invalidUsage, `${flag} must be a whole number from ${least} to ${most}.`);
}

/** Registers `restore` and `prune`. */
export function addBucketCommands(program: Command, { stdout, clock, env }: CommandEnvironment): void {
  const storeOf = (flags: TreeFlags) => {
    const options = storeOptionsOf(flags, env);
    if (options !== null) return openStore(options);
    const hint = 'A folder is not pruned, and is restored only to a new directory, without --replace.';
    throw new HyperSyncError(codes.invalidUsage, '--tree must name a tree in an object store.', { hint });
  };
  const print = ({ output }: TreeFlags, report: object, text: string): void =>
    void stdout.write(`${output === 'json' ? JSON.stringify(report, null, 2) : text}\n`);

  withTree(program.command('restore'))
    .description('check a backup and make it the tree in an object store or a new folder, in one step')
    .requiredOption('--from <path>', 'directory or .tar file that backup wrote')
    .option('--replace', 'replace a different or damaged tree in an object store')
    .addHelpText('after', examples('hyper-registry restore --from /backup/tree-monday.tar --tree /srv/tree'))
    .action(async (flags: TreeFlags & { from: string; replace?: boolean }) => {
      const { restoreBucket, restoreFolder } = await import('./maintenance.ts');
      refuseUnusedEndpoint(flags);
      const replace = flags.replace === true;
      const report =
        isStoreLocation(flags.tree) || replace
          ? await restoreBucket(await storeOf(flags), flags.from, { replace, clock })
          : await restoreFolder(flags.tree, flags.from, clock);
      print(flags, report, `Restored ${report.from} to ${report.tree} (${report.files} files, ${report.bytes} bytes).`);
    });

  withTree(program.command('prune'))
    .description('remove old metadata versions and unreferenced objects from an object store')
    .option('--keep <count>', 'versions to keep of each role; all roots are kept', '10')
    .option('--dry-run', 'only count what would be removed')
    .addHelpText(
      'after',
      examples('hyper-registry prune --tree s3://acme-registry/tree --endpoint https://s3.example --dry-run'),
    )
    .action(async (flags: TreeFlags & { keep: string; dryRun?: boolean }) => {
      const options = { keep: wholeNumber('--keep', flags.keep, 2, 1_000_000), dryRun: flags.dryRun === true };
      const report = await (await import('./prune.ts')).prune(await storeOf(flags), options);
      const what = `${report.files.length} old metadata files, and ${report.objects} objects with ${report.bytes} bytes`;
      const lines = [`${options.dryRun ? 'Would remove' : 'Removed'} ${what}.`];
      if (report.locked !== undefined)
        lines.push(`A lock still protects ${report.locked} more objects. Prune again after it has ended.`);
      if (report.versioned === true && report.objects > 0)
        lines.push(
          'The bucket has versioning, so it keeps the bytes until a lifecycle rule expires noncurrent versions.',
        );
      print(flags, report, lines.join('\n'));
    });
}
