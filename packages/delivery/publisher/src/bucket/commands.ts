import type { Command } from 'commander';
import type { AddCommand } from '../cli/command.ts';

/** Adds the `tree move` command. */
export function addTreeCommands(program: Command, add: AddCommand): void {
  const tree = program.command('tree').description('store the registry tree in an object store');
  add<{ to: string; endpoint?: string; region?: string; replace?: boolean }>(
    tree,
    'move',
    'upload the registry tree to a bucket, and publish there from now on',
    [
      'hyper-publish tree move --to s3://acme-registry/tree --endpoint https://s3.acme.example',
      'hyper-publish tree move --to azure://registry/tree --endpoint https://blob.acme.example',
    ],
    async (context, { to, endpoint, region, replace = false }) => {
      const { moveTree } = await import('./move-tree.ts');
      const moved = await moveTree(await context.workspace(), { location: to, endpoint, region, replace });
      context.console.result(
        { kind: 'tree-move', ...moved },
        `Stored ${moved.files} files in ${moved.location}. Every change to the tree is now committed there.`,
      );
    },
  )
    .requiredOption('--to <location>', 's3://BUCKET/PREFIX or azure://CONTAINER/PREFIX')
    .option('--endpoint <url>', 'URL of the storage service (default: HYPERSYNC_STORE_ENDPOINT)')
    .option('--region <name>', 'S3 region (default: AWS_REGION, or us-east-1)')
    .option('--replace', 'overwrite a different or damaged tree at that location');
}
