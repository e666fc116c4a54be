import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { checkOptions, pickOptions, type OptionRules } from '@hypersync/base/options';
import { shape, type Selector } from '@hypersync/base/updater';
import type { NodeId } from '@hypersync/interface';
import { AUTHORIZATION_MS } from '../epoch/fault-model.ts';
import { intervalFor } from '../primitives/repeat-interval.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';
import { withSharedId } from './agreement.ts';
import type {
  PlanRequest,
  UpgradePlan,
  UpgradeProgress,
  UpgradeRequest,
  Upgrades,
  UpgradeStatus,
  UpgradeTarget,
} from './api.ts';
import { UpgradeExchange } from './exchange.ts';
import { UpgradeMember, type MemberDeps } from './member.ts';
import { abortReason, stopped, stoppedInPlace, targetText, UNATTENDED, type Part, type Upgrade } from './part.ts';
import { answerPeer, collectAnswers, planOf, selectorOf, settingsOf, upgradeFrom, type Answer } from './plan.ts';
import type { ClusterView } from './turn.ts';
import type { UpdaterLink } from './updater-link.ts';

export interface UpgradesDeps extends Omit<MemberDeps, 'run' | 'updater'> {
  readonly link: Pick<UpdaterLink, 'run' | 'updater' | 'tell' | 'offer' | 'onChange'>;
  readonly calls: Pick<PeerCalls, 'call' | 'serve'>;
  readonly mechanism: () => string;
  /** Receives an error of the background work, which is tried again. */
  readonly onError: (error: HyperSyncError) => void;
}

/** The time between two steps, and between two reports that have not changed. */
const BUSY = { tickMs: 50, repeatMs: 500 } as const;
const IDLE = { tickMs: 500, repeatMs: 5000 } as const;
const EPOCH_POLL_MS = 100;
const EPOCH_POLLS = 50;
/**
 * How long an unattended upgrade waits for authorization. The wait is long, because the other members begin to plan
 * only when they hear of the first request.
 */
const UNATTENDED_AUTHORIZATION_MS = 150_000;

const TARGET: OptionRules<UpgradeTarget> = {
  release: 'string?',
  channel: 'string?',
  isAsked: 'boolean?',
  tier: 'string?',
  license: 'string?',
  force: 'boolean?',
};
const REQUEST: OptionRules<UpgradeRequest> = {
  by: 'string',
  expected: 'number?',
  allowDowntime: 'boolean?',
  soakSeconds: 'nonnegative?',
  timeoutSeconds: 'nonnegative?',
  notAfter: 'number?',
  ...TARGET,
};

/** Runs a node's part in the upgrades of its cluster. */
export class ClusterUpgrades implements Upgrades, AsyncDisposable {
  readonly #deps: UpgradesDeps;
  readonly #member: UpgradeMember;
  readonly #exchange: UpgradeExchange;
  /** The last report to all peers, and the peers that were connected at the last step. */
  #sent: { readonly at: number; readonly text: string; readonly peers: readonly NodeId[] } = {
    at: -Infinity,
    text: '',
    peers: [],
  };
  #lastError = '';
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(deps: UpgradesDeps, stored: Part | null) {
    const { link, calls } = deps;
    this.#deps = deps;
    const onChange: MemberDeps['onChange'] = (before, after) => {
      deps.onChange(before, after);
      this.#takeLicenseIfDone(before, after);
      this.#schedule(0);
    };
    this.#member = new UpgradeMember({ ...deps, onChange, run: link.run, updater: () => link.updater }, stored);
    this.#exchange = new UpgradeExchange({
      calls,
      member: this.#member,
      answer: (selector) =>
        answerPeer(selector, this.#deps.cluster(), this.#answer.bind(this), this.#askAll.bind(this)),
    });
    link.onChange = () => this.#schedule(0);
    link.tell({ phase: 'running', ...this.#member.instruct() });
    this.#schedule(0);
  }

  get status(): UpgradeStatus {
    return this.#member.status;
  }

  async plan(request: PlanRequest): Promise<UpgradePlan> {
    checkOptions('node.upgrades.plan', request, { ...TARGET, mechanism: 'string?' } satisfies OptionRules<PlanRequest>);
    const last = this.#member.part;
    const hasFailed = last?.end?.outcome === 'stopped' || last?.end?.outcome === 'rolled-back';
    const isReleaseSuspect = hasFailed && last.upgrade.selector.tier === undefined;
    const wanted: Selector = { ...selectorOf(request), ...(isReleaseSuspect && { stopped: last.upgrade.release }) };
    this.requireIdle();
    const answers = await collectAnswers(
      wanted,
      (selector) => this.#askAll(selector, this.#cluster().members),
      this.#cluster().canAuthorize,
    );
    await this.#awaitScheduledEpoch();
    this.requireIdle();
    const { tier } = wanted;
    const plan = planOf(answers, this.#cluster(), this.#deps.mechanism(), {
      stopped: wanted.stopped,
      tier,
      migratesTo: request.mechanism,
    });
    const { license, force = false } = request;
    const refusal = license === undefined || force ? null : this.#deps.licenses?.customerRefusal(license);
    return refusal ? { ...plan, problems: [...plan.problems, `${refusal.message} ${refusal.hint}`] } : plan;
  }

  async start(request: UpgradeRequest): Promise<UpgradeProgress> {
    checkOptions('node.upgrades.start', request, REQUEST);
    // Invalid settings throw here, before the slow planning.
    settingsOf(request);
    const { fingerprint, canAuthorize, clusterId } = this.#cluster();
    const plan = await this.plan(pickOptions(request, TARGET));
    const upgradeAfter = (last: Part | null): Upgrade => {
      this.requireIdle();
      const start = { number: (last?.upgrade.number ?? 0) + 1, cluster: fingerprint, startedAt: this.#deps.wall() };
      return upgradeFrom(plan, request, start);
    };
    if (canAuthorize === undefined) {
      await this.#member.update((last) => ({ upgrade: upgradeAfter(last), step: 'preparing', stop: null, end: null }));
    } else {
      const start = withSharedId(upgradeAfter(this.#member.part), clusterId);
      const waitMs = request.by === UNATTENDED ? UNATTENDED_AUTHORIZATION_MS : AUTHORIZATION_MS;
      await this.#authorize({ start }, waitMs, ({ upgrade }) => upgrade.number >= start.number);
      if (this.#member.part?.upgrade.id !== start.id)
        throw new HyperSyncError(codes.upgradeInProgress, 'Another upgrade was started at the same time.');
    }
    return this.#spread();
  }

  async abort(request: { readonly by: string; readonly keep?: boolean }): Promise<UpgradeProgress> {
    checkOptions('node.upgrades.abort', request, { by: 'string', keep: 'boolean?' } satisfies OptionRules<
      typeof request
    >);
    const { by, keep = false } = request;
    if (this.#cluster().canAuthorize === undefined) {
      await this.#member.update((last) => {
        const part = requireInProgress(last);
        return keep ? stoppedInPlace(part, abortReason(by), this.#deps.wall()) : stopped(part, abortReason(by));
      });
    } else {
      const abort = { id: requireInProgress(this.#member.part).upgrade.id, by: shape.clip(by), keep };
      await this.#authorize({ abort }, AUTHORIZATION_MS, ({ stop, end }) => end !== null || (!keep && stop !== null));
    }
    return this.#spread();
  }

  requireIdle(): void {
    const { part } = this.#member;
    if (part?.end === null)
      throw new HyperSyncError(
        codes.upgradeInProgress,
        `The cluster is being upgraded to ${targetText(part.upgrade)}.`,
      );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#exchange[Symbol.dispose]();
    // Changes run in order, so an empty one waits until the earlier ones are stored.
    await this.#member.update((part) => part);
  }

  /** The license of a lower tier must wait while a member runs the higher one, or may go back to it. */
  #takeLicenseIfDone(before: Part | null, { upgrade, end }: Part): void {
    const { license } = upgrade.selector;
    const hasFinished = end?.outcome === 'done' && before?.upgrade.id === upgrade.id && before.end === null;
    if (hasFinished && license !== undefined)
      this.#deps.licenses?.give(license, { dryRun: false, force: true }).catch(this.#onError);
  }

  #cluster(): ClusterView {
    const cluster = this.#deps.cluster();
    if (cluster !== null) return cluster;
    throw new HyperSyncError(codes.nodeNotRunning, `Node "${this.#deps.self}" is not a member of a cluster.`);
  }

  /** Gives the members a few seconds to enter a scheduled epoch, so that no member is mistaken for unhealthy. */
  async #awaitScheduledEpoch(): Promise<void> {
    for (let polls = 0; polls < EPOCH_POLLS; polls++) {
      const { isEpochChanging, up, members } = this.#cluster();
      if (isEpochChanging !== true || up.length === members.length) return;
      await new Promise((resolve) => setTimeout(resolve, EPOCH_POLL_MS));
    }
  }

  /** Announces a request to the peers until it has taken effect. A later request replaces the announcement. */
  async #authorize(request: UpgradeMember['request'], waitMs: number, isDone: (part: Part) => boolean): Promise<void> {
    const { self, monotonic } = this.#deps;
    const member = this.#member;
    const deadline = monotonic() + waitMs;
    const hasTakenEffect = (): boolean => member.part !== null && isDone(member.part);
    member.request = request;
    this.#schedule(0);
    while (!hasTakenEffect() && !this.#isClosed && monotonic() < deadline)
      await new Promise((resolve) => setTimeout(resolve, BUSY.tickMs));
    if (member.request === request) member.request = {};
    this.#schedule(0);
    if (hasTakenEffect()) return;
    if (this.#isClosed) throw new HyperSyncError(codes.nodeNotRunning, `Node "${self}" is stopping.`);
    throw new HyperSyncError(
      codes.tooFewAuthorizers,
      `Members with more than a third of the weight did not receive the same request as node "${self}" within ${waitMs / 1000} s. Nothing has changed.`,
    );
  }

  /**
   * Tells the other members about a change, and returns the progress. The change then survives a failure of this
   * member.
   */
  async #spread(): Promise<UpgradeProgress> {
    await Promise.all(this.#cluster().connected.map((peer) => this.#exchange.sync(peer)));
    const { upgrade } = this.status;
    if (upgrade !== null) return upgrade;
    throw new HyperSyncError(codes.nodeNotRunning, `Node "${this.#deps.self}" has left its cluster.`);
  }

  async #askAll(selector: Selector, members: readonly NodeId[]): Promise<ReadonlyMap<NodeId, Answer>> {
    const ask = async (id: NodeId): Promise<readonly [NodeId, Answer]> => {
      if (id === this.#deps.self) return [id, await this.#answer(selector)];
      const [answer] = await Promise.all([this.#exchange.ask(id, selector), this.#exchange.sync(id)]);
      return [id, answer];
    };
    return new Map(await Promise.all(members.map(ask)));
  }

  async #answer(selector: Selector): Promise<Answer> {
    const { generation, release, tier, link, cluster } = this.#deps;
    const running = { generation, release, tier };
    if (this.#member.isBusy) return { running, offer: null, problem: 'It is taking part in another upgrade.' };
    if (cluster()?.isMigrating === true) return { running, offer: null, problem: 'It is taking part in a migration.' };
    return { running, ...(await link.offer({ ...selector, byContents: true })) };
  }

  #schedule(delayMs: number): void {
    clearTimeout(this.#timer);
    if (!this.#isClosed) this.#timer = setTimeout(() => void this.#tick(), delayMs).unref();
  }

  async #tick(): Promise<void> {
    const { link, licenses, monotonic, cluster } = this.#deps;
    const { tickMs, repeatMs } = this.#member.isBusy || link.updater?.job?.isEnded === false ? BUSY : IDLE;
    this.#schedule(tickMs);
    await this.#member.tick().catch(this.#onError);
    const license = (await licenses?.tick().catch(this.#onError)) ?? undefined;
    if (this.#isClosed) return;
    link.tell({ ...this.#member.instruct(), license });
    const peers = cluster()?.connected ?? [];
    const { part, request } = this.#member;
    const text = JSON.stringify([part, request, link.updater !== null, licenses?.report()]);
    // The peers forget a request that is not repeated, and an upgrade waits for every report.
    const isQuiet = repeatMs === IDLE.repeatMs && Object.keys(request).length === 0;
    const intervalMs = isQuiet ? intervalFor(peers.length, repeatMs) : repeatMs;
    const last = this.#sent;
    const isDue = text !== last.text || monotonic() - last.at >= intervalMs;
    this.#sent = isDue ? { at: monotonic(), text, peers } : { ...last, peers };
    for (const peer of peers) if (isDue || !last.peers.includes(peer)) this.#exchange.sync(peer).catch(this.#onError);
  }

  readonly #onError = (thrown: unknown): void => {
    const error = errorFrom(thrown);
    if (error.message !== this.#lastError) this.#deps.onError(error);
    this.#lastError = error.message;
  };
}

function requireInProgress(part: Part | null): Part {
  if (part?.end === null) return part;
  throw new HyperSyncError(codes.noUpgrade, 'No upgrade is in progress.');
}
