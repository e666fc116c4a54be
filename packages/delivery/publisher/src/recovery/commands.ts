import { resolve } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { releaseLabel } from '@hypersync/manifest';
import { Option, type Command } from 'commander';
import { wholeNumber, type AddCommand } from '../cli/command.ts';
import { formatPlan } from '../publication/publication-plan.ts';
import type { Workspace } from '../workspace.ts';
import type { Recovery, RecoverySource } from './recover.ts';

interface RecoverFlags {
  readonly from?: string;
  readonly endpoint?: string;
  readonly region?: string;
  readonly lost?: boolean;
  readonly seen?: string[];
  readonly skip?: string;
  readonly revoke?: string[];
  readonly token?: string;
  readonly allowWeakerEvidence?: boolean;
  readonly license?: string[];
}

/** Adds the `recover` command. */
export function addRecoverCommand(program: Command, add: AddCommand): void {
  add<RecoverFlags>(
    program,
    'recover',
    'make a workspace that was restored from a backup continue after what hosts have seen',
    [
      'hyper-publish recover --from /srv/registry/tree --passphrase-file ~/passphrase',
      'hyper-publish recover --from s3://acme-registry/tree --dry-run',
      'hyper-publish recover --lost --seen customer-host/ --passphrase-file ~/passphrase',
    ],
    async (context, flags) => {
      const { recoverWorkspace } = await import('./recover.ts');
      const { importLicenses } = await import('./licenses.ts');
      const { catalogWarnings } = await import('./catalog-gaps.ts');
      const { revoke, token, allowWeakerEvidence, dryRun = false } = flags;
      const workspace = await context.workspace();
      const request = { source: await sourceOf(workspace, flags), revoke, token, allowWeakerEvidence };
      const onPlan = (plan: Parameters<typeof formatPlan>[0]): void => context.console.note(formatPlan(plan));
      const recovery = await recoverWorkspace(workspace, await context.passphrase(), request, { dryRun, onPlan });
      const licenses = dryRun ? [] : await importLicenses(workspace, flags.license ?? []);
      for (const warning of catalogWarnings(workspace)) context.console.warning(warning);
      context.console.result({ kind: 'recovery', dryRun, ...recovery, licenses }, describe(recovery, licenses, dryRun));
    },
  )
    .option('--from <location>', 'folder or bucket of the surviving tree (default: the workspace’s bucket or tree)')
    .option('--endpoint <url>', 'URL of the storage service (default: HYPERSYNC_STORE_ENDPOINT, or the recorded one)')
    .option('--region <name>', 'S3 region (default: AWS_REGION, or the recorded one)')
    .addOption(
      new Option('--lost', 'the newest tree is lost: continue the restored one under higher numbers').conflicts('from'),
    )
    .option('--seen <dir...>', 'with --lost, the newest metadata: an installation, a tree or an unpacked bundle')
    .option('--skip <count>', 'with --lost, how many version and release numbers to leave unused (default: 1000)')
    .option('--revoke <id...>', 'also replace these root or targets keys, because they are lost')
    .option('--token <uri>', 'generate the new keys in this PKCS#11 token')
    .option('--allow-weaker-evidence', 'continue although the restored settings drop a demand of a tier')
    .addOption(
      new Option('--license <file...>', 'record these licenses, which were issued after the backup').conflicts(
        'dryRun',
      ),
    )
    .option('--dry-run', 'verify the source and show what is missing, without changing anything');
}

async function sourceOf(workspace: Workspace, flags: RecoverFlags): Promise<RecoverySource> {
  const { from, lost = false, seen, skip } = flags;
  if (lost !== (seen !== undefined) || (!lost && skip !== undefined)) {
    throw new HyperSyncError(codes.invalidUsage, '--lost needs --seen, and --seen and --skip need --lost.', {
      hint: 'Ask a customer who has upgraded recently for trust/ and generations/*/metadata/ of their installation, and pass the folder that holds them to --seen.',
    });
  }
  if (seen !== undefined) return { seen, skip: skip === undefined ? undefined : wholeNumber('--skip', skip, 0) };
  const { isStoreLocation } = await import('@hypersync/object-store');
  const { readBucketLocation } = await import('../bucket/location.ts');
  const { resolveLocation } = await import('../bucket/move-tree.ts');
  const location = from ?? readBucketLocation(workspace.directory)?.location ?? workspace.paths.tree;
  return { tree: isStoreLocation(location) ? resolveLocation(workspace, { ...flags, location }) : resolve(location) };
}

function describe(recovery: Recovery, licenses: readonly string[], dryRun: boolean): string {
  const list = (label: string, items: readonly string[]): string[] =>
    items.length === 0 ? [] : [`${label}: ${items.join(', ')}`];
  const next = recovery.signed ? ' New metadata is signed; serve this tree from now on.' : '';
  return [
    `Files that the backup lacked: ${recovery.imported}`,
    ...list('Lost keys, which get a successor', recovery.replacedKeys),
    ...list('Offline keys that are newer than the backup', recovery.absentKeys),
    ...list('Lost versions, to build and publish again', recovery.lostVersions),
    ...list('Lost releases', recovery.lostReleases.map(releaseLabel)),
    ...list(
      'Channels to set again',
      recovery.lostChannels.map(({ name, release }) => `${name} (had release ${release})`),
    ),
    ...(recovery.lostInstaller
      ? ['The published installer is lost. Publish it again with hyper-publish installer publish.']
      : []),
    ...list('Licenses recorded', licenses),
    dryRun ? 'Dry run: nothing was written.' : `The workspace continues after release ${recovery.release}.${next}`,
  ].join('\n');
}
