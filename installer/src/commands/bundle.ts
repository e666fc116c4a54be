import { codes, HyperSyncError, sha512Hex, shellWord } from '@hypersync/base';
import { parseTier, tierName, type TierId } from '@hypersync/manifest';
import { fetchEarlierReleases } from '@hypersync/trust';
import type { Wanted } from '../command-line/request.ts';
import type { Context } from '../context.ts';
import { fetchRelease } from '../activation/fetch-artifacts.ts';
import { packOfflineBundle } from '../sources/offline-bundle.ts';
import { openOrigin } from '../sources/origin.ts';
import { writeOutput } from '../output-file.ts';
import { size } from '../report.ts';

/** `hyper-install bundle`: writes an offline bundle from which another host can install or upgrade a tier. */
export async function bundle(context: Context, out: string | null, wanted: Wanted = {}): Promise<number> {
  const { environment, report } = context;
  const tier = tierOf(context);
  const fetched = new Map<string, Uint8Array>();
  const origin = await openOrigin(context, tier, 'fetch', {
    wanted,
    record: (path, bytes) => fetched.set(path, bytes),
  });
  try {
    report.progress({ event: 'phase', phase: 'download', message: 'Downloading and verifying' });
    const artifacts = await fetchRelease(context, origin);
    // The host needs the notes, and every page of the index to look the release up by its name.
    await origin.selection.notes();
    const { releases } = origin.selection;
    await releases?.all();
    await origin.catalog.successors.loadAll();
    const metadata = new Map(fetched);
    // Include the whole root chain, because an older installer starts from an older root.
    for (const [name, bytes] of origin.catalog.files()) {
      if (name.endsWith('.root.json')) metadata.set(`metadata/${name}`, bytes);
    }
    const { release } = origin.manifest.manifest;
    const steps = releases === null ? [] : await fetchEarlierReleases(releases, release);
    const packed = packOfflineBundle({ tier, release, metadata, earlier: fetched, artifacts });
    const file = out ?? `${environment.cwd}/hypersync-${tier}-${release}.tgz`;
    writeOutput(context, file, packed);
    const times = origin.catalog.expiries().map((role) => Date.parse(role.expires));
    const expires = new Date(Math.min(...times)).toISOString();
    report.result(
      {
        schemaVersion: 1,
        kind: 'bundle',
        tier,
        release,
        file,
        bytes: packed.length,
        sha512: sha512Hex(packed),
        artifacts: artifacts.length,
        expires,
        ...(steps.length > 0 && { steps }),
      },
      [
        `Wrote ${tierName(tier)} release ${release} (${artifacts.length - 1} plugins and the runtime, ${size(packed.length)}) to ${file}.`,
        `The bundle expires on ${expires.slice(0, 10)}. To install it, run: hyper-install --tier ${tier} --offline ${shellWord(file)}${origin.license === null ? '' : ' --license FILE'}`,
        ...steps.map(
          (step) =>
            `A host that has not passed the required release ${step} first needs a bundle made with --release ${step}.`,
        ),
      ].join('\n'),
    );
    return 0;
  } finally {
    await origin.close();
  }
}

/** Returns the tier of `--tier`, or else the installed one. */
export function tierOf({ settings, store }: Context): TierId {
  if (settings.tier !== null) return parseTier(settings.tier);
  const installed = store.state().generations.find((generation) => generation.current)?.lock?.tier;
  if (installed !== undefined) return installed;
  throw new HyperSyncError(codes.invalidUsage, 'No tier was given, and there is no installation to take it from.', {
    hint: 'Pass --tier, for example --tier CORE, which needs no license.',
  });
}
