/** @file Says when going back lands on a recalled version or crosses a required step. */
import { errorFrom } from '@hypersync/base';
import {
  contentDigest,
  SINGLE_RELEASE_LINE,
  undoneSteps,
  yankOf,
  type ReleaseLines,
  type LockFile,
  type TierManifest,
} from '@hypersync/manifest';
import { unlessAbsent, type TierReleases } from '@hypersync/trust';
import { storedCatalog } from '../sources/revocations.ts';
import { type InstallationContext } from '../context.ts';
import { findManifest, findRelease, openGenerationCatalog } from './generation.ts';

/** Names the required steps that a host goes back across. A step that changes nothing for its tier is left out. */
export async function describeUndoneSteps(
  context: InstallationContext,
  { releaseLines, releases }: { readonly releaseLines: ReleaseLines; readonly releases: TierReleases | null },
  left: LockFile,
  landing: TierManifest,
): Promise<readonly string[]> {
  const from = left.manifest.release;
  const sentences: string[] = [];
  for (const { release } of undoneSteps(releaseLines, from, landing.release)) {
    const step = await findRelease(context, releases, landing.tier, release);
    if (step !== null && contentDigest(step) === contentDigest(landing)) continue;
    sentences.push(
      `Going back from release ${from} to release ${landing.release} crosses the required release ${release}. Ask the vendor whether release ${landing.release} can read what the nodes have stored since.`,
    );
  }
  return sentences;
}

/** The risks of a return to a generation, as sentences. */
interface ReturnRisks {
  readonly warnings: readonly string[];
  /** Those of the warnings that name a required step which the return crosses. */
  readonly crossed: readonly string[];
}

/**
 * Lists the warnings of a return to a generation, from the metadata that the host has. It never rejects, because
 * metadata that cannot be read must not block a rollback.
 * @param left The generation that the host has run since, or null if there is none.
 */
export async function describeReturn(
  context: InstallationContext,
  left: LockFile | null,
  landing: LockFile,
): Promise<ReturnRisks> {
  const warnings: string[] = [];
  try {
    const catalog = await storedCatalog(context);
    for (const { name, version } of [landing.runtime, ...Object.values(landing.plugins)]) {
      const yank = catalog && yankOf(catalog.revocations, name, version);
      if (yank === null) continue;
      warnings.push(
        `Release ${landing.manifest.release} has the recalled ${name} ${version} (level ${yank.level}): ${yank.reason.replace(/\.$/, '')}.`,
      );
    }
    const manifest = findManifest(context, landing);
    if (left === null || manifest === null) return { warnings, crossed: [] };
    // The last refresh lacks the tier's role if it was for another tier.
    const releaseLines =
      (await unlessAbsent(catalog?.lineage?.(left.tier))) ??
      (await (await openGenerationCatalog(context, left)).catalog.lineage?.(left.tier)) ??
      SINGLE_RELEASE_LINE;
    const crossed = await describeUndoneSteps(context, { releaseLines, releases: null }, left, manifest);
    return { warnings: [...warnings, ...crossed], crossed };
  } catch (thrown) {
    const failure = `Recalls and required steps could not be checked. ${errorFrom(thrown).message}`;
    return { warnings: [...warnings, failure], crossed: [] };
  }
}
