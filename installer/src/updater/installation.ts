/** @file The updater's changes to a real installation. They take the same locks and checks as the commands. */
import { codes, errorFrom, HyperSyncError, type ErrorCode } from '@hypersync/base';
import { MAX_NOTES_LENGTH, shape, type Offer, type Order, type Selector } from '@hypersync/base/updater';
import { contentDigest, parseTier } from '@hypersync/manifest';
import { runtimeCapabilities } from '@hypersync/manifest/builds';
import type { WriteSession } from '@hypersync/store';
import { prepare } from '../activation/apply.ts';
import { verifyGeneration } from '../commands/verify.ts';
import type { Context } from '../context.ts';
import { installedRelease } from '../desired/differences.ts';
import { installedTier, licenseAction } from '../installed.ts';
import { makePlan, targetOf, type Plan } from '../planning/plan.ts';
import { skippedLines } from '../planning/plan-text.ts';
import { describeWithdrawal } from '../planning/withdrawals.ts';
import { afterRollback, intactChoice, isSaved, MAX_DECLINED, withChoice, type Choice } from '../releases/choice.ts';
import { contentsOf, findLock, findRelease } from '../releases/generation.ts';
import { describeReturn } from '../releases/going-back.ts';
import { declineOf, declineRelease, declinesInForce, updateHistory, type Decline } from '../releases/history.ts';
import type { Selection } from '../releases/select.ts';
import { hasConsentFile } from '../reports/consent-file.ts';
import { watchCommand } from '../reports/watch.ts';
import { LOCK_WAIT_MS } from '../services/follow.ts';
import { openOrigin, type Origin } from '../sources/origin.ts';
import { checkConfigurations, describeEffect } from '../nodes/configurations.ts';
import { findNodes } from '../nodes/find-nodes.ts';
import { checkNode } from './check-node.ts';
import type { Job, NodePaths } from './journal.ts';
import { refuseRecalled } from './recalls.ts';
import { offeredTier, withClusterLicense, withLicenseToSave } from './tier-change.ts';
import { ensureUnits } from './units.ts';
import type { Installation, Prepared } from './updater.ts';

/** The installation on this host, as the updater's state machine uses it. */
export class HostInstallation implements Installation {
  readonly #context: Context;
  readonly #node: NodePaths;
  readonly #running: () => number | null;

  /** @param running Returns the generation that the node runs, or null if that is unknown. */
  constructor(context: Context, node: NodePaths, running: () => number | null = () => null) {
    this.#running = running;
    this.#context = context;
    this.#node = node;
  }

  /** Says what the host would install, without changing a generation. */
  async offer(selector: Selector): Promise<Offer> {
    await this.#decline(selector.declined ?? []);
    return this.#withOrigin(selector, async (origin) => {
      const plan = await this.#plan(origin);
      const recalled = plan.withdrawn.filter(({ installed, level }) => installed && level !== 'hidden');
      const installed = this.#installedGeneration(plan);
      const equivalent = this.#equivalentGeneration(selector, origin, plan);
      return {
        release: plan.release,
        name: plan.name,
        notes: notesOf(plan),
        tier: selector.tier === undefined ? undefined : offeredTier(origin, plan),
        target: plan.target?.release,
        isBehind: await origin.selection.isBehind(),
        declined: this.#rolledBack().slice(-MAX_DECLINED),
        channel: plan.pinned ? null : plan.channel,
        changesChoice: !isSaved(this.#context, origin.selection.choice),
        generation: equivalent ?? installed,
        installsOnly: equivalent !== undefined && installed === null,
        repeatsStopped: selector.stopped !== undefined && (await this.#hasContentsOf(origin, selector.stopped)),
        runs: contentsOf(this.#context, findLock(this.#context, this.#running())) ?? undefined,
        changes: plan.changes.filter(({ action }) => action !== 'keep').map(({ id, from, to }) => ({ id, from, to })),
        recalls: recalled.map((one) => ({ id: one.id, description: shape.clip(describeWithdrawal(one)) })),
        warnings: [...(await this.#configurationWarnings(origin)), ...plan.warnings].map((text) => shape.clip(text)),
      };
    });
  }

  async #configurationWarnings({ manifest: { manifest } }: Origin): Promise<readonly string[]> {
    const { nodes } = await findNodes(this.#context);
    const { effects } = await checkConfigurations(this.#context, manifest, nodes, this.#node.nodeFile);
    return effects.map(describeEffect);
  }

  /** Returns the node's generation if a restart with the planned release would change nothing that it runs. */
  #equivalentGeneration({ byContents }: Selector, origin: Origin, plan: Plan): number | undefined {
    const lock = findLock(this.#context, this.#running());
    const isDamaged = plan.damage !== undefined || plan.changes.some(({ action }) => action === 'repair');
    if (byContents !== true || lock?.tier !== plan.tier || isDamaged) return undefined;
    // A generation can lack recalled mechanisms of its release.
    const hasMechanisms =
      targetOf(origin, plan).mechanisms.toSorted().join() === Object.keys(lock.plugins).sort().join();
    const hasContents = contentsOf(this.#context, lock) === contentDigest(origin.manifest.manifest);
    return hasMechanisms && hasContents ? lock.generation : undefined;
  }

  /** Returns the active generation if it is intact and is what is planned. New metadata alone needs no restart. */
  #installedGeneration({ base, tier, release, changes, damage }: Plan): number | null {
    const isSame = base?.release === release && tier === installedTier(this.#context) && damage === undefined;
    return isSame && changes.every(({ action }) => action === 'keep') ? base.generation : null;
  }

  async #hasContentsOf({ selection, manifest: { manifest } }: Origin, release: number): Promise<boolean> {
    const other = await findRelease(this.#context, selection.releases, manifest.tier, release);
    return other !== null && contentDigest(other) === contentDigest(manifest);
  }

  #rolledBack(): readonly number[] {
    return declinesInForce(this.#context).flatMap(({ release, reason }) => (reason === 'rolled-back' ? [release] : []));
  }

  async #decline(releases: readonly number[]): Promise<void> {
    for (const release of releases.slice(-MAX_DECLINED)) {
      if (this.#rolledBack().includes(release)) continue;
      await this.#write(() => declineRelease(this.#context, { release, contents: null, reason: 'rolled-back' }));
    }
  }

  prepare(order: Order, onWrite: (generation: number) => Promise<void>): Promise<Prepared> {
    const context = this.#context;
    const write = async (origin: Origin, session: WriteSession): Promise<Prepared> => {
      const plan = await this.#plan(origin);
      if (plan.release !== order.release)
        throw refusal(`The host is now offered release ${plan.release}, and not release ${order.release}.`);
      const installed = this.#installedGeneration(plan);
      if (installed === null) await onWrite(Math.max(0, ...session.state.generations.map(({ id }) => id)) + 1);
      const generation = installed ?? (await prepare(context, session, withLicenseToSave(context, origin), plan));
      await checkNode(context, this.#node, generation, origin.manifest.manifest.runtime.entry);
      const choice = await choiceAfter(order.selector, plan, origin.selection);
      const equivalent = this.#equivalentGeneration(order.selector, origin, plan);
      return {
        generation,
        isOwnGeneration: installed === null,
        equivalent,
        choice,
        previousChoice: intactChoice(context),
      };
    };
    return this.#reporting(order.release, false, () =>
      this.#withOrigin({ ...order.selector, step: order.release }, (origin) =>
        this.#write((session) => write(origin, session)),
      ),
    );
  }

  activate({ release, tier, generation, choice }: Job): Promise<void> {
    const activate = async (session: WriteSession): Promise<void> => {
      const { id, lock } = await verifyGeneration(this.#context, generation);
      if (lock.manifest.release !== release || lock.tier !== (tier ?? installedTier(this.#context)))
        throw refusal('The installation was changed after the release had been prepared.');
      await this.#switchTo(session, id, choice);
    };
    return this.#reporting(release, false, async () => {
      if (generation !== null) await refuseRecalled(this.#context, generation);
      // The units go first. If the host lost power after the switch, the node would otherwise start with the old ones.
      await ensureUnits(this.#context, generation);
      await this.#write(activate);
      await ensureUnits(this.#context);
    });
  }

  async checkPrevious({ previous }: Job): Promise<void> {
    const { id, manifest } = await verifyGeneration(this.#context, previous);
    await checkNode(this.#context, this.#node, id, manifest.runtime.entry);
  }

  async describeReturn({ generation, previous }: Job): Promise<string | undefined> {
    const context = this.#context;
    const landing = findLock(context, previous ?? this.#running() ?? undefined);
    const left = previous === null ? null : findLock(context, generation);
    const warnings = landing === null ? [] : (await describeReturn(context, left, landing)).warnings;
    return warnings.length === 0 ? undefined : shape.clip(warnings.join(' '));
  }

  async restore({ release, previous, previousChoice }: Job): Promise<void> {
    if (previous === null) return;
    await this.#restoreUnits(previous);
    await this.#reporting(release, true, () =>
      this.#write((session) => this.#switchTo(session, previous, previousChoice)),
    );
    await this.#restoreUnits(null);
  }

  /** A rollback goes ahead even if the units cannot be changed, as on a full disk. The upkeep tries again later. */
  async #restoreUnits(generation: number | null): Promise<void> {
    try {
      await ensureUnits(this.#context, generation);
    } catch (thrown) {
      const message = `The units could not be restored. ${errorFrom(thrown).message}`;
      this.#context.report.progress({ event: 'warning', message });
    }
  }

  discard({ release, generation, isOwnGeneration }: Job, { declines }: { readonly declines: boolean }): Promise<void> {
    return this.#write(async (session) => {
      const lock = findLock(this.#context, generation);
      const decline: Decline =
        lock?.manifest.release === release
          ? declineOf(this.#context, lock)
          : { release, contents: null, reason: 'rolled-back' };
      if (isOwnGeneration && generation !== null) await session.discard(generation);
      if (declines) await declineRelease(this.#context, decline);
    });
  }

  async #plan(origin: Origin): Promise<Plan> {
    const { release, runtime } = origin.manifest.manifest;
    if (!runtimeCapabilities(runtime).updater)
      throw refusal(`Release ${release} has runtime ${runtime.version}, whose nodes do not work with an updater.`);
    return (await makePlan(this.#context, origin)).plan;
  }

  async #withOrigin<T>(selector: Selector, body: (origin: Origin) => Promise<T>): Promise<T> {
    const { release, channel, isAsked, step } = selector;
    const installed = installedTier(this.#context);
    if (installed === null)
      throw new HyperSyncError(codes.notInstalled, `Nothing is installed in ${this.#context.store.root}.`);
    const tier = selector.tier === undefined ? installed : parseTier(selector.tier);
    const running = this.#running();
    const wanted = {
      ...(selector.tier !== undefined && release === null && channel === null && installedRelease(this.#context)),
      ...(release !== null && { release }),
      ...(channel !== null && { channel }),
      ...(running !== null && { running }),
      ...(step !== undefined && { clusterStep: step }),
      isAsked,
      isForCluster: true,
    };
    const context = await withClusterLicense(this.#context, selector.license);
    const origin = await openOrigin(context, tier, licenseAction(context, tier), { wanted });
    try {
      return await body(origin);
    } finally {
      await origin.close();
    }
  }

  #write<T>(body: (session: WriteSession) => Promise<T>): Promise<T> {
    const { store, settings } = this.#context;
    return store.write('updater', body, { waitMs: settings.waitMs || LOCK_WAIT_MS });
  }

  async #switchTo(session: WriteSession, generation: number, choice: Choice | null): Promise<void> {
    const activate = async (): Promise<void> => {
      if (session.state.current !== generation) await session.switchTo(generation);
    };
    await (choice === null ? activate() : withChoice(this.#context, choice, activate));
    await updateHistory(this.#context);
  }

  /** Tells the vendor about an outcome if the operator has opted in. A restart never waits for that. */
  async #reporting<T>(release: number, isRollback: boolean, body: () => Promise<T>): Promise<T> {
    const finish = hasConsentFile(this.#context) ? watchCommand(this.#context, isRollback) : null;
    let code: ErrorCode | null = null;
    try {
      return await body();
    } catch (thrown) {
      code = errorFrom(thrown).code;
      throw thrown;
    } finally {
      void finish?.(release, code);
    }
  }
}

/**
 * Returns the choice to store. Going back to a named release declines the release that was installed, so that
 * unattended upgrades do not return to it.
 */
async function choiceAfter(selector: Selector, { base, release }: Plan, selection: Selection): Promise<Choice> {
  const goesBack = selector.release !== null && (await selection.isBehind());
  return goesBack ? afterRollback(selection.choice, { from: base?.release ?? null, to: release }) : selection.choice;
}

/** Joins the notes of a release and of those that it skips, as far as a message has room for them. */
function notesOf(plan: Plan): string | null {
  const text = [...(plan.notes === null ? [] : [plan.notes]), ...skippedLines(plan)].join('\n').replaceAll('\r', '');
  if (text.length <= MAX_NOTES_LENGTH) return text === '' ? null : shape.clip(text, MAX_NOTES_LENGTH);
  const ending = '\nThe notes are cut off here. On a host, hyper-install plan shows the rest.';
  return `${shape.clip(text, MAX_NOTES_LENGTH - ending.length)}${ending}`;
}

const refusal = (message: string): HyperSyncError => new HyperSyncError(codes.upgradeNotPossible, message);
