import { codes, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { BUNDLE_KINDS, contentDigest, type LockFile, type TierId } from '@hypersync/manifest';
import { bundleName, type GenerationContent, type TransactionEvent, type WriteSession } from '@hypersync/store';
import { checkInterrupted, type Context } from '../context.ts';
import { hasNewLicense, plannedDifferences, type Difference } from '../desired/differences.ts';
import { pruneSurplus } from '../desired/prune.ts';
import { compareSource } from '../desired/source.ts';
import { repairInstallation, runningLauncher } from '../launchers.ts';
import type { Origin } from '../sources/origin.ts';
import { saveLicense } from '../sources/used-licenses.ts';
import { refuseStranding } from '../nodes/stranding.ts';
import { lossesIn, makePlan, targetOf, type Plan, type Planned } from '../planning/plan.ts';
import { planText } from '../planning/plan-text.ts';
import { intactChoice, isSaved, withChoice } from '../releases/choice.ts';
import { findLock } from '../releases/generation.ts';
import { describeReturn } from '../releases/going-back.ts';
import { declineRelease, readHistory, updateHistory, type Decline } from '../releases/history.ts';
import { refuseOldCatalog } from '../sources/revocations.ts';
import type { Obtained } from './fetch-artifacts.ts';
import { runSelfTest, type SelfTestReport } from './self-test.ts';
import { mechanismsToTest } from './self-test-scope.ts';

/** What became of a plan's generation. */
interface Activation {
  readonly plan: Plan;
  /** Whether the generation is new. */
  readonly isWritten: boolean;
  readonly generation: number;
  readonly previous: number | null;
  /** Null in a dry run, and if the generation was already active and healthy. */
  readonly selfTest: SelfTestReport | null;
}

/** The result of `apply`. */
export interface Applied extends Activation {
  readonly differences: readonly Difference[];
  readonly changed: boolean;
}

/** The options of `apply`. */
export interface ApplyOptions {
  /** The command name to record in the journal. */
  readonly action: string;
  readonly yes: boolean;
  /** Set when applying a saved plan. It must throw unless the fresh plan equals the saved one. */
  readonly require?: ((plan: Plan) => void) | undefined;
}

/**
 * Plans, downloads, commits, activates and self-tests a release. It holds the installation lock throughout, so that the
 * plan cannot become stale. If the self-test fails, the previous generation is restored.
 */
export async function apply(context: Context, origin: Origin, options: ApplyOptions): Promise<Applied> {
  const { store, settings } = context;
  // Plan once without the lock: most runs have nothing to do, and a rejected plan must not create any directories.
  const first = options.require === undefined ? await makePlan(context, origin) : null;
  const done = first === null ? null : alreadyDone(context, origin, first);
  if (done !== null) return { ...done, differences: [], changed: await repairInstallation(context, 'running') };
  return store.write(
    options.action,
    async (session) => {
      checkInterrupted(context);
      origin.refuseOldLicense();
      await refuseOldCatalog(context, origin.catalog);
      const planned = isStillValid(first, session) ? first : await makePlan(context, origin);
      options.require?.(planned.plan);
      const differences = plannedDifferences(context, origin, planned);
      const activation = await carryOut(context, session, origin, planned, options.yes);
      await compareSource(context).save?.();
      if (activation.isWritten) await pruneSurplus(context, session);
      return { ...activation, differences, changed: differences.length > 0 };
    },
    { waitMs: settings.waitMs },
  );
}

async function carryOut(
  context: Context,
  session: WriteSession,
  origin: Origin,
  { plan, lock }: Planned,
  yes: boolean,
): Promise<Activation> {
  for (const message of plan.warnings) context.report.progress({ event: 'warning', message });
  await refuseStranding(context, targetOf(origin, plan));
  if (!plan.pending && lock !== null)
    return activateWithChoice(context, origin, () => finishWithoutChanges(context, session, origin, plan, lock));
  context.report.progress({ event: 'note', message: planText(plan) });
  await confirmLoss(context, plan, yes);
  return installGeneration(context, session, origin, plan);
}

/** Downloads what a plan needs, activates it as a new generation and self-tests it. */
async function installGeneration(
  context: Context,
  session: WriteSession,
  origin: Origin,
  plan: Plan,
): Promise<Activation> {
  const artifacts = await fetchAll(context, origin, plan, session);
  const license = context.store.readLicense();
  await saveSharedFiles(context, session, origin);
  checkInterrupted(context);
  const { current: previous, generations } = session.state;
  const base = generations.find(({ id }) => id === previous);
  const mechanisms = mechanismsToTest(context, plan, origin.manifest.manifest, base);
  context.report.progress({ event: 'phase', phase: 'write', message: 'Writing and activating the new generation' });
  return activateWithChoice(context, origin, async () => {
    const generation = await session.commit(contentOf(origin, plan, artifacts), (event) =>
      reportSwitch(context, event),
    );
    const candidate = { generation, previous, license, entry: runtimeEntry(origin), mechanisms };
    const selfTest = await selfTestOrRollBack(context, session, candidate);
    return { plan, isWritten: true, generation, previous, selfTest };
  });
}

/**
 * Downloads, writes and self-tests a planned release without activating it, and returns its generation. The caller
 * discards a generation whose test fails.
 */
export async function prepare(context: Context, session: WriteSession, origin: Origin, plan: Plan): Promise<number> {
  origin.refuseOldLicense();
  await refuseOldCatalog(context, origin.catalog);
  await refuseStranding(context, targetOf(origin, plan));
  const artifacts = await fetchAll(context, origin, plan, session);
  await saveSharedFiles(context, session, origin);
  const base = session.state.generations.find(({ current }) => current);
  const mechanisms = mechanismsToTest(context, plan, origin.manifest.manifest, base);
  const generation = await session.prepare(contentOf(origin, plan, artifacts));
  await decliningOnFailure(context, origin, () => runSelfTest(context, runtimeEntry(origin), mechanisms, generation));
  await noteHealthy(context, session, generation);
  return generation;
}

/** Activates the selected release together with its choice, and records the outcome in the host's history. */
async function activateWithChoice(
  context: Context,
  origin: Origin,
  activate: () => Promise<Activation>,
): Promise<Activation> {
  const channel = intactChoice(context)?.channel;
  const applied = await decliningOnFailure(context, origin, () =>
    withChoice(context, origin.selection.choice, activate),
  );
  const { isWritten, previous } = applied;
  const hasLeft =
    isWritten && previous !== null && channel !== undefined && channel !== origin.selection.choice.channel;
  await updateHistory(context, { channels: hasLeft ? [{ channel, generation: previous }] : [] });
  return applied;
}

/** Declines the selected release if `body` fails its self-test, so that no timer tries it again and again. */
async function decliningOnFailure<T>(context: Context, origin: Origin, body: () => Promise<T>): Promise<T> {
  try {
    return await body();
  } catch (thrown) {
    const { code } = errorFrom(thrown);
    const { manifest } = origin.manifest;
    const hasFailed = code === codes.installSelfTestFailed || code === codes.installSelfTestTimeout;
    // Nothing is declined after a failed change of tier. No timer makes such a change, and the failure says nothing
    // about this release of the installed tier.
    if (!hasFailed || findLock(context)?.tier !== manifest.tier) throw thrown;
    const decline: Decline = {
      release: manifest.release,
      contents: contentDigest(manifest),
      reason: 'self-test-failed',
    };
    await declineRelease(context, decline).catch((cause: unknown) =>
      context.report.progress({ event: 'warning', message: errorFrom(cause).message }),
    );
    throw thrown;
  }
}

/** A plan for an empty root remains valid while the root is empty. Any other plan is recomputed under the lock. */
function isStillValid(first: Planned | null, session: WriteSession): first is Planned {
  return first !== null && first.lock === null && session.state.generations.length === 0;
}

/** Returns the no-op result, or null if anything needs installing, recovering, saving or testing. */
function alreadyDone(context: Context, origin: Origin, { plan, lock }: Planned): Activation | null {
  const { generations, pending } = context.store.state();
  const current = generations.find((generation) => generation.current);
  if (plan.pending || pending !== null || lock === null || current?.health !== 'healthy') return null;
  if (hasNewLicense(context, origin) || compareSource(context).save !== null) return null;
  if (!isSaved(context, origin.selection.choice)) return null;
  for (const message of plan.warnings) context.report.progress({ event: 'warning', message });
  return { plan, isWritten: false, generation: lock.generation, previous: lock.generation, selfTest: null };
}

/**
 * Handles a plan without changes. It still saves a renewed license, and tests a generation whose installation was
 * interrupted before its self-test.
 */
async function finishWithoutChanges(
  context: Context,
  session: WriteSession,
  origin: Origin,
  plan: Plan,
  lock: LockFile,
): Promise<Activation> {
  await saveSharedFiles(context, session, origin);
  const { generation } = lock;
  const healthy = session.state.generations
    .filter((one) => one.health === 'healthy' && one.lock !== null)
    .map(({ id }) => id);
  if (healthy.includes(generation)) return { plan, isWritten: false, generation, previous: generation, selfTest: null };
  const { abandoned } = readHistory(context);
  const selfTest = await selfTestOrRollBack(context, session, {
    generation,
    previous: generation,
    instead: healthy.findLast((id) => id < generation && !abandoned.includes(id)) ?? generation,
    entry: runtimeEntry(origin),
  });
  return { plan, isWritten: false, generation, previous: generation, selfTest };
}

const runtimeEntry = (origin: Origin): string => origin.manifest.manifest.runtime.entry;

async function fetchAll(
  context: Context,
  origin: Origin,
  plan: Plan,
  session: WriteSession,
): Promise<readonly Obtained[]> {
  context.report.progress({ event: 'phase', phase: 'download', message: 'Downloading and verifying' });
  try {
    const { obtainArtifacts } = await import('./fetch-artifacts.ts');
    const base = plan.base?.generation ?? null;
    const stage: WriteSession['stage'] = (artifact, files) => session.stage(artifact, files);
    return await obtainArtifacts(context, origin, plan.changes, { base, stage });
  } catch (thrown) {
    // Report a download that the user aborted as an interruption instead of a network error.
    checkInterrupted(context);
    throw thrown;
  }
}

/** Saves the files that live outside generations: buffered trust metadata, a new license and the launchers. */
async function saveSharedFiles(context: Context, session: WriteSession, origin: Origin): Promise<void> {
  const { token } = origin;
  const isNew = token !== null && hasNewLicense(context, origin);
  const launcher = runningLauncher(context, runtimeEntry(origin));
  const kept = [
    origin.keepMetadata(),
    session.keepLauncher(launcher),
    ...(isNew ? [saveLicense(context, session, token, origin.licenseKeys)] : []),
  ];
  // The writes run concurrently to share fsync latency. All of them must settle before the lock is released.
  for (const outcome of await Promise.allSettled(kept)) if (outcome.status === 'rejected') throw outcome.reason;
}

function contentOf(origin: Origin, plan: Plan, artifacts: readonly Obtained[]): GenerationContent {
  const { manifest: verified, catalog, license } = origin;
  const metadata = new Map(catalog.files());
  for (const { content, bundle, additionalBundles } of artifacts) {
    const { entry } = content.artifact;
    metadata.set(bundleName(entry), bundle);
    for (const kind of BUNDLE_KINDS) {
      const additional = additionalBundles[kind];
      if (additional !== undefined) metadata.set(bundleName(entry, kind), additional);
    }
  }
  const runtime = artifacts.find((artifact) => artifact.id === 'runtime');
  if (runtime === undefined) throw new HyperSyncError(codes.unexpected, 'The plan has no runtime.');
  const plugins = artifacts.filter((artifact) => artifact.id !== 'runtime');
  const { role, roleVersion, rootVersion, sha512, manifest } = verified;
  return {
    lock: {
      schemaVersion: 1,
      kind: 'lock',
      tier: plan.tier,
      registry: plan.registry,
      manifest: { role, roleVersion, rootVersion, release: manifest.release, sha512 },
      license:
        license === null ? null : { serial: license.serial, customer: license.customer, tier: license.tier as TierId },
      runtime: runtime.locked,
      plugins: Object.fromEntries(plugins.map(({ id, locked }) => [id, locked])),
    },
    manifest: verified.bytes,
    metadata,
    runtime: runtime.content,
    plugins: new Map(plugins.map(({ id, content }) => [id, content])),
  };
}

/** Asks for confirmation before removing or downgrading packages. Without a terminal, `--yes` is required. */
async function confirmLoss({ environment, report }: Context, plan: Plan, yes: boolean): Promise<void> {
  const lossy = lossesIn(plan);
  if (lossy.length === 0 || yes) return;
  const names = lossy.map((change) => change.name).join(', ');
  const ask = report.form === 'text' ? environment.confirm : null;
  if (ask !== null && (await ask(`This will remove or downgrade ${names}. Continue?`))) return;
  throw new HyperSyncError(
    codes.confirmationRequired,
    `The plan removes or downgrades ${names}; nothing was changed.`,
    {
      hint: 'Review the plan, and run the command again with --yes.',
    },
  );
}

interface Candidate {
  readonly generation: number;
  /** The generation that was active before the command, if any. */
  readonly previous: number | null;
  /** The generation to activate if the self-test fails. Defaults to `previous`. */
  readonly instead?: number;
  /** The license saved before the command. It is restored on failure, because the new one may not cover `previous`. */
  readonly license?: string | null;
  readonly entry: string;
  /** The mechanisms to test. The default is all of them. */
  readonly mechanisms?: readonly string[] | null;
}

/** Self-tests the generation that was just activated, and rolls back if it fails (attack C06). */
export async function selfTestOrRollBack(
  context: Context,
  session: WriteSession,
  { generation, previous, instead, license = null, entry, mechanisms = null }: Candidate,
): Promise<SelfTestReport | null> {
  // The generation of a dry run exists only in memory, where no runtime can load it.
  if (context.settings.isDryRun === true) return null;
  let result: SelfTestReport;
  try {
    result = await runSelfTest(context, entry, mechanisms);
  } catch (thrown) {
    // Only a failed test marks the generation unhealthy; an interrupted one proves nothing.
    const failed = isHyperSyncError(thrown) && thrown.code !== codes.interrupted;
    if (license !== null) await session.keepLicense(license);
    const outcome = await rollBack(context, session, generation, failed ? (instead ?? previous) : previous);
    if (failed) await session.markUnhealthy(generation);
    throw withOutcome(thrown, outcome);
  }
  await noteHealthy(context, session, generation);
  return result;
}

/** Records a passed self-test. If that write fails, the generation stays active and the next command tests it again. */
async function noteHealthy({ environment, report }: Context, session: WriteSession, generation: number): Promise<void> {
  try {
    await session.markHealthy(generation, environment.machine.node);
  } catch (thrown) {
    report.progress({
      event: 'warning',
      message: `the self-test passed, but its result could not be saved: ${(thrown as Error).message}`,
    });
  }
}

async function rollBack(context: Context, session: WriteSession, from: number, to: number | null): Promise<string> {
  const { report } = context;
  if (from === to) return `Generation ${from} remains active.`;
  report.progress({ event: 'phase', phase: 'rollback', message: 'Rolling back' });
  const exists = to !== null && session.state.generations.some((one) => one.id === to);
  if (exists) await session.switchTo(to);
  else await session.switchOff();
  // No node has run the failed generation, so going back crosses no required step.
  const landing = exists ? findLock(context, to) : null;
  for (const message of landing === null ? [] : (await describeReturn(context, null, landing)).warnings)
    report.progress({ event: 'warning', message });
  return exists ? `Generation ${to} is active again.` : 'No generation is active, as before.';
}

function withOutcome(thrown: unknown, outcome: string): unknown {
  if (!isHyperSyncError(thrown)) return thrown;
  const { hint, details, cause } = thrown;
  return new HyperSyncError(thrown.code, `${thrown.message} ${outcome}`, { hint, details, cause });
}

function reportSwitch({ report }: Context, event: TransactionEvent): void {
  if (event.event !== 'switched') return;
  report.progress({ event: 'phase', phase: 'switch', message: `Switched to generation ${event.to}` });
}
