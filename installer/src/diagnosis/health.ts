import { codes, HyperSyncError } from '@hypersync/base';
import { yankOf, type LockFile, type Revocation, type RevocationList } from '@hypersync/manifest';
import { verifyGeneration } from '../commands/verify.ts';
import type { Context } from '../context.ts';
import { installedTier } from '../installed.ts';
import { expectedLauncher, noexecProblem } from '../launchers.ts';
import { intactChoice } from '../releases/choice.ts';
import { failure, pass, warning, type Finding } from './findings.ts';
import { repairCommand, withRepairHint } from './repair-hint.ts';

/** Checks the `current` link and the journal. */
export function rootFindings(context: Context): readonly Finding[] {
  const { root } = context.settings;
  const { pending, problem, current } = context.store.state();
  const recover = 'Run hyper-install prune, or any other command that modifies the installation, to complete recovery.';
  const lost = current === null && installedTier(context) !== null ? `No generation is active in ${root}.` : null;
  const damage = problem ?? lost;
  const active = current === null ? `nothing is installed in ${root}` : `generation ${current} is active in ${root}`;
  return [
    damage === null
      ? pass('root', active)
      : failure('current', withRepairHint(context, new HyperSyncError(codes.generationRecordModified, damage))),
    ...(pending === null ? [] : [warning('pending', pending, recover)]),
  ];
}

/** Verifies the active generation, and checks its self-test result, its withdrawn versions and the launchers. */
export async function installationFindings(
  context: Context,
  revocations: RevocationList | null,
): Promise<readonly Finding[]> {
  const { current, generations } = context.store.state();
  if (current === null) return [];
  const { health = 'healthy', lock = null } = generations.find(({ id }) => id === current) ?? {};
  const untested = `generation ${current} ${health === 'untested' ? 'has not passed its self-test yet' : 'failed its self-test'}`;
  return [
    await signatureFinding(context),
    ...(health === 'healthy' ? [] : [warning('self-test', untested, `To test it, run: ${repairCommand(context)}`)]),
    ...withdrawnIn(lock, revocations).map(({ package: name, version, level, reason }) =>
      warning('withdrawn', `${name} ${version} was recalled (${level}): ${reason}`, nextUpgrade(context)),
    ),
    ...launcherFindings(context),
  ];
}

/** Returns the advice for replacing a withdrawn or untrusted package, which depends on whether the host is pinned. */
export function nextUpgrade(context: Context): string {
  const choice = intactChoice(context);
  if (choice?.pin == null) return 'Run hyper-install upgrade, which installs a replacement if the vendor has one.';
  return `This host is pinned. If hyper-install upgrade does not help, run it with --channel ${choice.channel} or another --release.`;
}

/** Lists the yanks that affect the packages of a generation. */
export function withdrawnIn(lock: LockFile | null, revocations: RevocationList | null): readonly Revocation[] {
  if (lock === null || revocations === null) return [];
  return [lock.runtime, ...Object.values(lock.plugins)].flatMap(
    ({ name, version }) => yankOf(revocations, name, version) ?? [],
  );
}

async function signatureFinding(context: Context): Promise<Finding> {
  try {
    const { id, plugins } = await verifyGeneration(context, null);
    return pass('installation', `generation ${id} matches its signatures: ${plugins.size} plugins and the runtime`);
  } catch (thrown) {
    return failure('installation', withRepairHint(context, thrown));
  }
}

function launcherFindings(context: Context): readonly Finding[] {
  const outdated = context.store.outdatedFiles(expectedLauncher(context));
  if (outdated.length > 0) {
    const message = `missing, damaged or out of date: ${outdated.join(', ')}`;
    return [warning('launcher', message, `To restore them, run: ${repairCommand(context)}`)];
  }
  const noexec = noexecProblem(context);
  return noexec === null ? [] : [warning('launcher', noexec, 'Mount the file system with the exec option.')];
}
