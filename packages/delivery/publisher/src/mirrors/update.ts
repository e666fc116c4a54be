/** @file Brings one mirror up to date. */
import { codes, HyperSyncError, isHyperSyncError, sha512Integrity } from '@hypersync/base';
import { nameInScope, NpmTarget, type NpmListing } from '@hypersync/registry-client';
import type { Workspace } from '../workspace.ts';
import {
  audienceOf,
  deprecationChanges,
  EARLIER_TAG,
  missingVersions,
  tagChanges,
  type MirrorState,
} from './compare.ts';
import type { MirrorContent, MirroredPackage } from './content.ts';
import type { Mirror } from './registered.ts';
import { metadataUpload, signedTarball, versionUpload } from './uploads.ts';

/** The versions that a mirror got, and those that it already had, each as `name@version`. */
export interface MirrorUpdate {
  readonly published: string[];
  readonly existing: string[];
}

/** What the steps of one update share. */
interface Job extends MirrorUpdate {
  readonly workspace: Workspace;
  readonly mirror: Mirror;
  readonly target: NpmTarget;
  /** What the registry has refused. The update goes on, because nothing may keep a recall from the mirror. */
  readonly refusals: HyperSyncError[];
}

/**
 * Uploads what a mirror lacks, and sets its tags and deprecations. The metadata goes last, so that hosts see the
 * previous release until the packages of the next exist.
 * @throws The first refusal that leaves the mirror behind, after the metadata is sent, or any other failure at once.
 */
export async function updateMirror(
  workspace: Workspace,
  { mirror, target }: { readonly mirror: Mirror; readonly target: NpmTarget },
  content: MirrorContent,
  state: MirrorState,
): Promise<MirrorUpdate> {
  const job: Job = { workspace, mirror, target, published: [], existing: [], refusals: [] };
  // Every tier has the runtime, so it can show who may read the registry before a paid plugin is there.
  const isRuntime = ([{ versions }]: MirrorState['packages'][number]): boolean => versions[0]?.facts.kind === 'runtime';
  for (const [wanted, listing] of state.packages.filter(isRuntime)) {
    await updatePackage(job, wanted, listing);
    if (state.newest === null) await checkNotPublic(job, wanted.name);
  }
  for (const [wanted, listing] of state.packages.filter((one) => !isRuntime(one)))
    await updatePackage(job, wanted, listing);
  await updateMetadata(job, content, state.metadata);
  const [refusal] = job.refusals;
  if (refusal === undefined) return { published: job.published, existing: job.existing };
  const more = job.refusals.length > 1 ? ` It has refused ${job.refusals.length - 1} more requests.` : '';
  throw new HyperSyncError(refusal.code, `${refusal.message}${more} It has the metadata, so hosts learn of recalls.`, {
    hint: 'Restore a deleted version in that registry or publish a newer one, and check that the account may publish, tag and deprecate.',
  });
}

async function updatePackage(job: Job, wanted: MirroredPackage, before: NpmListing): Promise<void> {
  const { workspace, target } = job;
  const missing = missingVersions(wanted, before);
  const uploaded: string[] = [];
  for (const artifact of wanted.versions) {
    const { version, tarball } = artifact.entry;
    const id = `${before.name}@${version}`;
    await unlessRefused(job, id, wanted.current.has(version), async () => {
      if (missing.includes(artifact)) {
        const tags = [...wanted.tags].flatMap(([tag, tagged]) => (tagged === version ? [tag] : []));
        const tag = tags.includes('latest') ? 'latest' : (tags[0] ?? EARLIER_TAG);
        workspace.onProgress({ step: 'mirror', detail: `${job.mirror.name}: ${id}` });
        const outcome = await target.publish({ ...(await versionUpload(workspace, artifact, target.scope)), tag });
        job[outcome === 'published' ? 'published' : 'existing'].push(id);
        uploaded.push(version);
        return;
      }
      // A renamed package has other bytes than the signed one, so only hosts can check it.
      if (target.scope === null && before.versions.get(version)?.dist['integrity'] !== sha512Integrity(tarball.sha512))
        await target.checkContent(before, version, signedTarball(workspace, artifact));
      job.existing.push(id);
    });
  }
  // Some registries move `latest` to every upload, so the tags are read again.
  const listing = uploaded.length === 0 ? before : await target.listWith(before.name, uploaded);
  const note = (text: string): void => workspace.onProgress({ step: 'note', detail: `${job.mirror.name} ${text}` });
  for (const [tag, version] of tagChanges(wanted, listing)) {
    await unlessRefused(job, `the tag ${tag} of ${listing.name}`, true, async () => {
      if (await target.setTag(listing.name, tag, version)) return;
      note(`cannot move the tag latest, so tell its users to install ${listing.name}@stable`);
    });
  }
  const messages = deprecationChanges(wanted, listing);
  if (messages.size === 0) return;
  await unlessRefused(job, `the deprecations of ${listing.name}`, true, async () => {
    if (await target.deprecate(listing.name, messages)) return;
    note(`cannot deprecate versions, so npm does not warn of the recalls of ${listing.name}`);
  });
}

async function updateMetadata(job: Job, content: MirrorContent, before: NpmListing): Promise<void> {
  const { workspace, target } = job;
  const version = content.metadataVersion;
  const isThere = before.versions.has(version);
  if (!isThere) await target.publish({ ...(await metadataUpload(workspace, content, target.scope)), tag: 'latest' });
  const { tags } = isThere ? before : await target.listWith(before.name, [version]);
  if (tags.get('latest') !== version && !(await target.setTag(before.name, 'latest', version))) {
    throw new HyperSyncError(codes.mirrorRefused, `It does not tag ${before.name}@${version} as latest.`, {
      hint: 'Delete that version in the registry, so that it can be uploaded again.',
    });
  }
  job[isThere ? 'existing' : 'published'].push(`${before.name}@${version}`);
}

/**
 * Runs one step, and notes it if the registry refuses it for good. Azure Artifacts and CodeArtifact do so with a
 * version that was deleted or archived.
 * @param isNeeded Whether the mirror is behind without the step.
 */
async function unlessRefused(job: Job, what: string, isNeeded: boolean, step: () => Promise<void>): Promise<void> {
  try {
    await step();
  } catch (error) {
    if (!isHyperSyncError(error)) throw error;
    const isRefusal = [400, 403, 404, 405, 409, 413, 422].some((status) => status === error.details['status']);
    if (!isRefusal && error.code !== codes.publishConflict) throw error;
    const message = `It has refused ${what}: ${error.message}`;
    if (isNeeded) job.refusals.push(new HyperSyncError(error.code, message));
    else job.workspace.onProgress({ step: 'note', detail: `${job.mirror.name} cannot serve pinned hosts. ${message}` });
  }
}

/** Refuses to send paid plugins to a registry that anybody can read, such as a new Gitea organization. */
async function checkNotPublic({ workspace, mirror, refusals }: Job, name: string): Promise<void> {
  if (mirror.tier === 'core' || mirror.allowAnonymous) return;
  // Without the runtime, the registry's answer would prove nothing.
  if (refusals[0] !== undefined) throw refusals[0];
  using stranger = new NpmTarget({ address: mirror.address, token: null, environment: workspace.env ?? process.env });
  const listing = await stranger.list(nameInScope(name, stranger.scope)).catch((error: unknown) => {
    const isDenied = isHyperSyncError(error) && typeof error.details['status'] === 'number';
    if (isDenied && error.code !== codes.registryServerError) return null;
    throw error;
  });
  if (listing === null || listing.versions.size === 0) return;
  throw new HyperSyncError(
    codes.mirrorRefused,
    `Anybody who can reach this registry can read it, so the plugins of ${audienceOf(mirror.tier)} were not sent.`,
    {
      hint: 'Make the registry private. If only licensed users can reach it, use hyper-publish mirror add with --allow-anonymous.',
    },
  );
}
