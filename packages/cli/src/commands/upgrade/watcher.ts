/** @file Follows an upgrade through the APIs of members, each of which the upgrade restarts. */
import { setTimeout as delay } from 'node:timers/promises';
import type { UpgradeProgress, UpgradeStatus } from '@hypersync/api/rest';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { backoffDelay, type Backoff } from '@hypersync/base/backoff';
import type { Context } from '../../context.ts';
import type { Remote } from '../../remote/remote.ts';
import { plain } from '../../report.ts';
import { isInProgress, releaseText } from './format.ts';
import { ProgressPrinter } from './progress.ts';

/** How often and for how long a watcher asks the members. */
export interface Timing {
  readonly pollMs: number;
  /** The delays between rounds in which no member reported the upgrade. */
  readonly backoff: Backoff;
  /** How long a member that has just restarted may need to hear from the others. */
  readonly settleMs: number;
  /** How long no member may report the upgrade. It covers a failed start and its rollback at the default timeouts. */
  readonly giveUpMs: number;
}

const TIMING: Timing = { pollMs: 250, backoff: { firstMs: 100, maxMs: 2000 }, settleMs: 2000, giveUpMs: 600_000 };
const REQUEST_TIMEOUT_MS = 5000;

/** What one member reported. */
export interface Sighting {
  readonly remote: Remote;
  readonly status: UpgradeStatus;
}

/** A status that includes an upgrade. */
export type FollowedStatus = UpgradeStatus & { readonly upgrade: UpgradeProgress };

/** Reads the status of an upgrade from whichever member answers. */
export class UpgradeWatcher {
  readonly #context: Context;
  readonly #timing: Timing;
  /** In the order in which they are tried. */
  #remotes: readonly Remote[];

  constructor(context: Context, remotes: readonly Remote[], timing = TIMING) {
    this.#context = context;
    this.#remotes = remotes;
    this.#timing = timing;
  }

  /** Adds members to fail over to. */
  add(remotes: readonly Remote[]): void {
    const isNew = ({ address }: Remote): boolean => this.#remotes.every((known) => known.address !== address);
    this.#remotes = [...this.#remotes, ...remotes.filter(isNew)];
  }

  /**
   * Asks every member once, and returns the report with the latest upgrade.
   * @throws The first member's error if none answers.
   */
  async survey(): Promise<Sighting> {
    const answers = await Promise.all(this.#remotes.map((remote) => this.#ask(remote)));
    const sightings = answers.filter((answer): answer is Sighting => !isHyperSyncError(answer));
    if (sightings.length === 0) throw answers.find(isHyperSyncError)!;
    return sightings.reduce((best, next) => (isLater(next.status.upgrade, best.status.upgrade) ? next : best));
  }

  /**
   * Finds the upgrade in progress, or else the last one. Waits for a member if all are down, and does not trust a first
   * answer that none is in progress.
   */
  async attach(): Promise<Sighting> {
    const began = performance.now();
    let answeredAt: number | null = null;
    for (let retry = 0; ; retry++) {
      try {
        const sighting = await this.survey();
        answeredAt ??= performance.now();
        if (isInProgress(sighting.status.upgrade) || elapsed(answeredAt) >= this.#timing.settleMs) return sighting;
        await this.#sleep(this.#timing.pollMs);
      } catch (thrown) {
        if (!isHyperSyncError(thrown) || !RESTARTING.has(thrown.code)) throw thrown;
        if (retry === 0) this.#noteOutage(thrown.message);
        answeredAt = null;
        await this.#backOff(began, retry, thrown.message);
      }
    }
  }

  /**
   * Prints the progress of an upgrade until it has ended or is stuck, and returns its last status.
   * @throws HS-2213 if no member has reported it for minutes.
   */
  async follow(upgrade: UpgradeProgress): Promise<FollowedStatus> {
    const printer = new ProgressPrinter((line) => this.#context.report.note(line));
    let doubtedAt: number | null = null;
    for (;;) {
      const status = await this.#nextStatus(upgrade);
      printer.update(status);
      const hasEnded = !isInProgress(status.upgrade);
      if (hasEnded && status.members.every(({ step }) => step !== null)) return status;
      // A member that has just restarted may not have heard the steps of the others, or that they have moved on.
      doubtedAt = hasEnded || status.upgrade.isStuck ? (doubtedAt ?? performance.now()) : null;
      if (doubtedAt !== null && elapsed(doubtedAt) >= this.#timing.settleMs) return status;
      // A member that is cut off would never hear of the end.
      if (status.members.filter(({ isReachable }) => isReachable).length <= 1) this.#rotate();
      await this.#sleep(this.#timing.pollMs);
    }
  }

  /** Tries the members in turn until one reports this upgrade. */
  async #nextStatus(followed: UpgradeProgress): Promise<FollowedStatus> {
    const began = performance.now();
    for (let retry = 0; ; retry++) {
      const failures: HyperSyncError[] = [];
      let successor: UpgradeProgress | null = null;
      for (const remote of this.#remotes) {
        const answer = await this.#ask(remote);
        if (isHyperSyncError(answer)) failures.push(answer);
        else {
          const { upgrade, members } = answer.status;
          if (upgrade?.id === followed.id) return { upgrade, members };
          if (isLater(upgrade, followed)) successor = upgrade;
        }
        this.#rotate();
      }
      if (successor !== null && elapsed(began) >= this.#timing.settleMs) throw superseded(followed, successor);
      const denials = failures.filter(({ code }) => DENIED.has(code));
      if (denials.length === this.#remotes.length) throw denials[0]!;
      const why = failures[0]?.message ?? 'The members that answer do not report this upgrade.';
      if (retry === 0) this.#noteOutage(why);
      await this.#backOff(began, retry, why);
    }
  }

  async #ask(remote: Remote): Promise<Sighting | HyperSyncError> {
    try {
      const status = await remote.withTimeout(REQUEST_TIMEOUT_MS).call('getUpgrade');
      return { remote, status };
    } catch (thrown) {
      this.#context.environment.interrupted.throwIfAborted();
      if (!isHyperSyncError(thrown)) throw thrown;
      return thrown;
    }
  }

  #rotate(): void {
    this.#remotes = [...this.#remotes.slice(1), ...this.#remotes.slice(0, 1)];
  }

  #noteOutage(why: string): void {
    this.#context.report.note(plain(`Waiting for a member to answer, as it may be restarting. ${why}`));
  }

  async #backOff(began: number, retry: number, why: string): Promise<void> {
    const { giveUpMs, backoff } = this.#timing;
    if (elapsed(began) < giveUpMs) return this.#sleep(backoffDelay(backoff, retry));
    throw new HyperSyncError(
      codes.connectionLost,
      `No member has reported on the upgrade for ${giveUpMs / 1000} s, so its outcome is unknown. ${why}`,
      {
        hint: 'An upgrade goes on without this command. Run hypersync upgrade watch on the host of another member, or with the URLs of several members in --api, separated by commas.',
      },
    );
  }

  #sleep(ms: number): Promise<void> {
    return delay(ms, undefined, { signal: this.#context.environment.interrupted });
  }
}

/** The errors of a member that is stopping, down or starting. */
const RESTARTING: ReadonlySet<string> = new Set([codes.connectionLost, codes.nodeNotReady, codes.nodeNotRunning]);
const DENIED: ReadonlySet<string> = new Set([codes.apiUnauthenticated, codes.apiForbidden]);

const elapsed = (since: number): number => performance.now() - since;

/** Whether `a` is a later upgrade than `b`, or a later state of the same one. */
function isLater(a: UpgradeProgress | null, b: UpgradeProgress | null): boolean {
  if (a === null || b === null) return a !== null;
  if (a.id === b.id) return isInProgress(b) && !isInProgress(a);
  return Date.parse(a.startedAt) > Date.parse(b.startedAt);
}

function superseded(followed: UpgradeProgress, successor: UpgradeProgress): HyperSyncError {
  return new HyperSyncError(
    codes.upgradeFailed,
    `The outcome of the upgrade to ${releaseText(followed)} is unknown, because "${successor.by}" has since started an upgrade to ${releaseText(successor)}.`,
    { hint: 'Run hypersync upgrade watch to follow the new upgrade.' },
  );
}
