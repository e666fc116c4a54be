import { codes, HyperSyncError } from '@hypersync/base';
import { STABLE, tierName, yankOf, type ReleaseEntry } from '@hypersync/manifest';
import type { TierReleases } from '@hypersync/trust';
import type { Context } from '../context.ts';
import { licenseAction } from '../installed.ts';
import { notesText } from '../planning/plan-text.ts';
import { intactChoice } from '../releases/choice.ts';
import { openSession } from '../sources/origin.ts';
import { tierOf } from './bundle.ts';

/** One release, as the command shows it. */
interface Row extends Pick<ReleaseEntry, 'number' | 'name' | 'issued'> {
  readonly state: 'available' | 'unavailable' | 'retired';
  /** The channels that give it to everybody. */
  readonly channels: readonly string[];
  readonly rollouts: readonly { readonly channel: string; readonly percent: number; readonly paused: boolean }[];
  /** Set if hosts must pass through it. */
  readonly required?: true;
  readonly notes?: string | null;
  readonly packages?: readonly { readonly name: string; readonly version: string; readonly withdrawn: string | null }[];
}

/** `hyper-install releases`: lists the releases of a tier, or shows one with its packages and notes. */
export async function releases(context: Context, release: string | null): Promise<number> {
  const tier = tierOf(context);
  const session = await openSession(context, tier, licenseAction(context, tier));
  try {
    const { catalog, license } = session;
    const options = { floor: license?.floor ?? 0 };
    const signed = (await catalog.releases?.(tier, options)) ?? null;
    let rows: readonly Row[];
    if (signed === null) {
      const { release: number, issued } = (await catalog.tierManifest(tier, options)).manifest;
      rows = [{ number, name: null, issued, state: 'available', channels: [STABLE], rollouts: [] } as const].filter(
        () => release === null || release === String(number),
      );
    } else if (release === null) rows = (await signed.all()).map((entry) => rowOf(signed, entry));
    else
      rows = await detailsOf(
        signed,
        release,
        (name, version) => yankOf(catalog.revocations, name, version)?.level ?? null,
      );
    if (rows.length === 0)
      throw new HyperSyncError(
        codes.releaseUnavailable,
        `${tierName(tier)} has no release ${JSON.stringify(release?.slice(0, 80))}.`,
      );
    const installed = context.store.state().generations.find(({ current }) => current)?.lock?.manifest.release ?? null;
    const { channel = null, pin = null } = intactChoice(context) ?? {};
    const result = { schemaVersion: 1, kind: 'releases', tier, installed, channel, pin, releases: rows } as const;
    const shown = rows.filter(({ state, number }) => release !== null || state !== 'retired' || number === installed);
    const width = Math.max(0, ...shown.map(({ name }) => name?.length ?? 0));
    const lines = shown.flatMap((row) => [summaryLine(row, width, { installed, pin }), ...detailLines(row)]);
    context.report.result(result, [`Releases of ${tierName(tier)}:`, ...lines].join('\n'));
    return 0;
  } finally {
    await session.close();
  }
}

function rowOf({ index, lineage: releaseLines }: TierReleases, { number, name, issued, state }: ReleaseEntry): Row {
  const all = Object.entries(index.channels);
  const channels = all.filter(([, { release }]) => release === number).map(([channel]) => channel);
  const rollouts = all.flatMap(([channel, { rollout }]) =>
    rollout?.release === number ? [{ channel, percent: rollout.percent, paused: rollout.paused }] : [],
  );
  const ofOldRuntime = channels.includes(STABLE) ? 'available' : 'unavailable';
  const required = releaseLines?.steps.some(({ install }) => install === number) === true;
  return {
    number,
    name,
    issued,
    ...(required && { required }),
    state: state === 'stable-only' ? ofOldRuntime : state,
    channels,
    rollouts,
  };
}

async function detailsOf(
  signed: TierReleases,
  release: string,
  levelOf: (name: string, version: string) => string | null,
): Promise<readonly Row[]> {
  const entry = await signed.find(release);
  if (entry === null) return [];
  const { runtime, plugins } = (await signed.manifest(entry)).manifest;
  const packages = [runtime, ...plugins].map(({ name, version }) => ({
    name,
    version,
    withdrawn: levelOf(name, version),
  }));
  return [{ ...rowOf(signed, entry), packages, notes: await signed.notes(entry) }];
}

function summaryLine(row: Row, width: number, host: { installed: number | null; pin: number | null }): string {
  const remarks = [
    ...row.channels,
    ...row.rollouts.map(
      ({ channel, percent, paused }) => `${channel} (rollout${paused ? ' paused' : ''} at ${percent} %)`,
    ),
    ...(row.state === 'available' ? [] : [row.state]),
    ...(row.required === true ? ['required'] : []),
    ...(row.number === host.installed ? ['installed'] : []),
    ...(row.number === host.pin ? ['pinned'] : []),
  ];
  return `${String(row.number).padStart(5)}  ${(row.name ?? '').padEnd(width)}  ${row.issued.slice(0, 10)}  ${remarks.join(', ')}`.trimEnd();
}

function detailLines({ packages = [], notes = null }: Row): readonly string[] {
  const lines = packages.map(
    ({ name, version, withdrawn }) => `  ${name} ${version}${withdrawn === null ? '' : ` (recalled: ${withdrawn})`}`,
  );
  return notes === null ? lines : [...lines, 'Release notes:', notesText(notes)];
}
