import { codes, HyperSyncError } from '@hypersync/base';
import { tierName } from '@hypersync/manifest';
import { notePending, type Context } from '../context.ts';
import { pruneGenerations, quarantinedIn } from '../desired/prune.ts';
import { size } from '../report.ts';
import { newestRevocations } from '../sources/revocations.ts';

/** `hyper-install generations`: lists the generations and marks the active one. */
export async function generations(context: Context): Promise<number> {
  notePending(context);
  const { current, generations: all, pending } = context.store.state();
  const revocations = await newestRevocations(context);
  const rows = all.map(({ id, lock, health, current: isCurrent }) => ({
    id,
    current: isCurrent,
    health: lock === null ? ('damaged' as const) : health,
    created: lock?.created ?? null,
    tier: lock?.tier ?? null,
    release: lock?.manifest.release ?? null,
    runtime: lock?.runtime.version ?? null,
    plugins:
      lock === null ? {} : Object.fromEntries(Object.entries(lock.plugins).map(([name, one]) => [name, one.version])),
    quarantined: quarantinedIn(lock, revocations),
  }));
  const lines = rows.map(({ id, current: mark, health, created, tier, release, plugins, quarantined }) => {
    const what =
      tier === null ? 'cannot be read' : `${tierName(tier)} release ${release}, ${Object.keys(plugins).length} plugins`;
    const recalled = quarantined.length === 0 ? '' : `; quarantined: ${quarantined.join(', ')}`;
    return `${mark ? '*' : ' '} ${String(id).padStart(4)}  ${(created ?? '').padEnd(24)}  ${health.padEnd(9)}  ${what}${recalled}`;
  });
  const text = lines.length === 0 ? `Nothing is installed in ${context.settings.root}.` : lines.join('\n');
  context.report.result({ schemaVersion: 1, kind: 'generations', current, pending, generations: rows } as const, text);
  return 0;
}

/** `hyper-install prune`: removes old generations and the package trees that no remaining generation uses. */
export async function collectGarbage(context: Context, keep: number): Promise<number> {
  const { store, settings, report, environment } = context;
  if (environment.fs.stat(settings.root) === null) {
    throw new HyperSyncError(codes.notInstalled, `There is no installation in ${settings.root}.`);
  }
  const done = await store.write('gc', (session) => pruneGenerations(context, session, keep), {
    waitMs: settings.waitMs,
  });
  const { generations: removed, trees, bytes, inUse } = done;
  const busy = inUse.length === 0 ? '' : ` Kept because they are in use: ${inUse.join(', ')}.`;
  report.result(
    {
      schemaVersion: 1,
      kind: 'gc',
      changed: removed.length + trees.length + bytes > 0,
      generations: removed,
      trees,
      bytes,
      inUse,
    },
    `Removed ${removed.length} generations and ${trees.length} unused packages, freeing ${size(bytes)}.${busy}`,
  );
  return 0;
}
