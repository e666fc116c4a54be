/** @file Looks for a recall again at a host's turn, which can come long after the release was prepared. */
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { yankOf, type LockFile, type RevocationList } from '@hypersync/manifest';
import { checkInterrupted, type Context } from '../context.ts';
import { openSession } from '../sources/origin.ts';

/** A registry that is down or slow must not hold up a release that has already been verified. */
const REFRESH_MS = 5000;

/** @throws HS-2800 if the generation adds a version that the vendor has blocked or quarantined. */
export async function refuseRecalled(context: Context, generation: number): Promise<void> {
  const { generations } = context.store.state();
  const prepared = generations.find(({ id }) => id === generation)?.lock ?? null;
  const active = generations.find(({ current }) => current)?.lock ?? null;
  if (prepared === null || prepared === active) return;
  const revocations = await fetchRevocations(context, prepared);
  if (revocations === null) return;
  const installed = active === null ? [] : packagesOf(active);
  for (const { name, version } of packagesOf(prepared)) {
    if (installed.some((one) => one.name === name && one.version === version)) continue;
    const yank = yankOf(revocations, name, version);
    if (yank?.level === 'block' || yank?.level === 'quarantine')
      throw new HyperSyncError(codes.upgradeNotPossible, `The vendor has recalled ${name} ${version}: ${yank.reason}`);
  }
}

function packagesOf({ runtime, plugins }: LockFile): readonly { readonly name: string; readonly version: string }[] {
  return [runtime, ...Object.values(plugins)];
}

/** Returns null if the vendor's current metadata is not available in time. */
async function fetchRevocations(context: Context, { tier }: LockFile): Promise<RevocationList | null> {
  const { environment, report } = context;
  const interrupted = AbortSignal.any([environment.interrupted, AbortSignal.timeout(REFRESH_MS)]);
  try {
    const session = await openSession({ ...context, environment: { ...environment, interrupted } }, tier, 'upgrade');
    await session.close();
    return session.catalog.revocations;
  } catch (thrown) {
    checkInterrupted(context);
    const reason = interrupted.aborted ? 'The registry did not answer in time.' : errorFrom(thrown).message;
    report.progress({ event: 'warning', message: `The updater could not check for new recalls. ${reason}` });
    return null;
  }
}
