import type { NodeState, UpdaterState } from '@hypersync/base/updater';
import type { NodeId } from '@hypersync/interface';
import type { LicenseExchange } from '../license/exchange.ts';
import { agreedPart, agreedStop, type Poll, type Statement } from './agreement.ts';
import type { PendingRequest, UpgradeStatus, UpgradeStep } from './api.ts';
import { merged, type Part, type Report } from './part.ts';
import { progressOf } from './progress.ts';
import { actionFor, advance } from './rules.ts';
import { mayAdvance, mayRevert, type ClusterView, type Situation } from './turn.ts';

export interface MemberDeps {
  readonly self: NodeId;
  /** Identifies this process. */
  readonly run: number;
  readonly generation: number;
  readonly release: number;
  readonly tier: string;
  readonly licenses?: LicenseExchange;
  /** Returns null while the node is not a member. */
  readonly cluster: () => ClusterView | null;
  /** Returns the updater's last report; null while it is not connected. */
  readonly updater: () => UpdaterState | null;
  /** Stores the part durably. */
  readonly save: (part: Part) => Promise<void>;
  /** Asks the mechanism to choose another leader. Returns false if it cannot. */
  readonly handOver: () => boolean;
  readonly onChange: (before: Part | null, after: Part) => void;
  /** Return monotonic time and the time since the Unix epoch, in ms. */
  readonly monotonic: () => number;
  readonly wall: () => number;
}

/** How long a leader waits for its successor before it restarts anyway. */
const HAND_OVER_MS = 3000;
/** How long the request of a peer counts after its last report. */
const REQUEST_MS = 15_000;
const WITHDRAWN: ReadonlySet<UpgradeStep> = new Set(['unchanged', 'reverting', 'reverted']);

/** One member's side of the upgrade protocol. The member stores each step before it tells its peers or its updater. */
export class UpgradeMember {
  /**
   * The operator's request that this member has received, while it waits for enough other members to receive it too.
   */
  request: Pick<Report, 'start' | 'abort'> = {};
  readonly #deps: MemberDeps;
  readonly #reports = new Map<NodeId, Report & { readonly heardAt: number }>();
  #part: Part | null;
  #serial = 0;
  #writes: Promise<unknown> = Promise.resolve();
  #readiness: { readonly isReady: boolean; readonly since: number };
  /**
   * The steps seen so far. A repeated step does not count as progress, so that no member can put off the timeout
   * forever.
   */
  #progress: { readonly steps: ReadonlySet<string>; readonly since: number };
  #handOverUntil: number | null = null;

  constructor(deps: MemberDeps, stored: Part | null) {
    this.#deps = deps;
    this.#part = stored;
    this.#readiness = { isReady: false, since: deps.monotonic() };
    this.#progress = { steps: new Set(), since: deps.monotonic() };
  }

  get part(): Part | null {
    return this.#part;
  }

  get isBusy(): boolean {
    return this.#part?.end === null;
  }

  report(): Report {
    const { run, release, tier, updater, licenses } = this.#deps;
    return {
      run,
      serial: ++this.#serial,
      release,
      tier,
      hasUpdater: updater() !== null,
      part: this.#part,
      ...licenses?.report(),
      ...this.request,
    };
  }

  async receive(from: NodeId, report: Report): Promise<void> {
    const last = this.#reports.get(from);
    if (last?.run === report.run && last.serial > report.serial) return;
    this.#reports.set(from, { ...report, heardAt: this.#deps.monotonic() });
    const { part } = report;
    await this.update((own) => {
      const cluster = this.#deps.cluster();
      if (cluster === null) return own;
      const poll = this.#poll(own, cluster);
      if (poll !== null) return agreedPart(own, poll);
      return part === null ? own : merged(own, part, this.#deps.wall());
    });
    await this.#deps.licenses?.receive(from, report);
  }

  /** Takes the next step, if one is due. */
  tick(): Promise<void> {
    return this.update((part) => {
      const cluster = this.#deps.cluster();
      if (cluster === null) return part;
      const poll = this.#poll(part, cluster);
      const agreed = poll === null ? part : agreedPart(part, poll);
      if (part === null || agreed !== part) return agreed;
      this.#updateTimers(part, cluster);
      return advance(part, this.#situation(part, cluster));
    });
  }

  /** Changes the stored part. Changes run one at a time. */
  update(change: (part: Part | null) => Part | null): Promise<void> {
    const done = this.#writes.then(async () => {
      const before = this.#part;
      const after = change(before);
      if (after === null || JSON.stringify(after) === JSON.stringify(before)) return;
      await this.#deps.save(after);
      this.#part = after;
      if (after.upgrade.id !== before?.upgrade.id || after.stop !== before.stop)
        this.#progress = { steps: new Set(), since: this.#deps.monotonic() };
      this.#deps.onChange(before, after);
    });
    // The caller gets the error through `done`. The next change only needs to wait for this one.
    this.#writes = done.catch(() => {});
    return done;
  }

  /** Returns what to tell the updater. A leader whose turn has come first hands over its leadership. */
  instruct(): Pick<NodeState, 'order' | 'mayRestart'> {
    const part = this.#part;
    const cluster = this.#deps.cluster();
    if (part === null || cluster === null) return { order: null, mayRestart: false };
    const situation = this.#situation(part, cluster);
    const { id, release, timeoutSeconds } = part.upgrade;
    const selector = { ...part.upgrade.selector, byContents: true };
    const order = { upgrade: id, selector, release, timeoutSeconds, action: actionFor(part, situation) };
    const { job, generation } = situation;
    const advances = part.step === 'restarting' && mayAdvance(part, situation);
    const reverts = job?.state === 'reverting' && generation !== job.previous && mayRevert(part, situation);
    if (!advances && !reverts) this.#handOverUntil = null;
    const needsRestart = reverts || (advances && job?.generation !== generation);
    return { order, mayRestart: needsRestart ? this.#tryHandOver(cluster) : advances };
  }

  get status(): UpgradeStatus {
    const { self } = this.#deps;
    const part = this.#part;
    const cluster = this.#deps.cluster();
    if (cluster === null) return { upgrade: null, members: [] };
    const members = (part?.end === null ? part.upgrade.order : cluster.members).map((id) => {
      const report = id === self ? this.report() : this.#reports.get(id);
      const isReachable = id === self || cluster.connected.includes(id);
      const isSameUpgrade = part !== null && report?.part?.upgrade.id === part.upgrade.id;
      return {
        id,
        isReachable,
        release: report?.release ?? null,
        ...(report?.tier !== undefined && { tier: report.tier }),
        hasUpdater: isReachable ? (report?.hasUpdater ?? null) : null,
        step: isSameUpgrade ? (report.part?.step ?? null) : null,
      };
    });
    const poll = this.#poll(part, cluster);
    const upgrade = part && progressOf(part, this.#situation(part, cluster), this.#parts(part));
    const licenses = this.#deps.licenses?.status.notices ?? [];
    return {
      upgrade,
      members,
      ...(licenses.length > 0 && { licenses }),
      ...(poll && { requests: pendingRequests(poll) }),
    };
  }

  /** Collects the members' statements. Returns null if the fault model trusts every single member. */
  #poll(part: Part | null, { members, canAuthorize }: ClusterView): Poll | null {
    if (canAuthorize === undefined) return null;
    const { self, monotonic, wall } = this.#deps;
    const statements = new Map<NodeId, Statement>([[self, { part, ...this.request }]]);
    for (const [id, report] of this.#reports)
      if (members.includes(id))
        statements.set(id, monotonic() - report.heardAt < REQUEST_MS ? report : { part: report.part });
    return { statements, canAuthorize, now: wall() };
  }

  /** Returns the part that each member has in this member's upgrade, as far as it is known. */
  #parts(own: Part): ReadonlyMap<NodeId, Part> {
    const parts = new Map<NodeId, Part>();
    for (const [id, { part }] of this.#reports) if (part?.upgrade.id === own.upgrade.id) parts.set(id, part);
    return parts.set(this.#deps.self, own);
  }

  #withdrawn({ upgrade }: Part): ReadonlyMap<NodeId, string> {
    const reasons = new Map<NodeId, string>();
    for (const [id, { part }] of this.#reports)
      if (part?.upgrade.id === upgrade.id && part.stop !== null && WITHDRAWN.has(part.step)) reasons.set(id, part.stop);
    return reasons;
  }

  /** Starts to hand over the leadership if this member has it. Returns whether the member may restart now. */
  #tryHandOver({ leader }: ClusterView): boolean {
    const { self, monotonic, handOver } = this.#deps;
    if (leader === self) this.#handOverUntil ??= monotonic() + (handOver() ? HAND_OVER_MS : 0);
    const hasSuccessor = leader !== self && leader !== null;
    return hasSuccessor || monotonic() >= (this.#handOverUntil ?? 0);
  }

  /** Updates the times from which the soak and the timeout of a step are measured. */
  #updateTimers(part: Part, cluster: ClusterView): void {
    const since = this.#deps.monotonic();
    // A scheduled epoch must not restart the soak, which may be longer than an epoch.
    const isReady = cluster.isReady || (cluster.isEpochChanging === true && this.#readiness.isReady);
    // The soak counts from its own start, not from an earlier time at which this member was ready.
    if (isReady !== this.#readiness.isReady || part.step === 'restarting') this.#readiness = { isReady, since };
    const steps = new Set([...this.#progress.steps, part.step, ...this.#steps(part).entries().map(String)]);
    if (steps.size > this.#progress.steps.size) this.#progress = { steps, since };
  }

  #steps({ upgrade }: Part): ReadonlyMap<NodeId, UpgradeStep> {
    const steps = new Map<NodeId, UpgradeStep>();
    for (const [id, { part }] of this.#reports) if (part?.upgrade.id === upgrade.id) steps.set(id, part.step);
    return steps;
  }

  #situation(part: Part, cluster: ClusterView): Situation {
    const { self, generation, updater, monotonic, wall } = this.#deps;
    const job = updater()?.job;
    const { isReady, since } = this.#readiness;
    const poll = this.#poll(part, cluster);
    const elapsedMs = monotonic() - since;
    return {
      self,
      cluster,
      generation,
      steps: this.#steps(part),
      hasStoppedAlone: poll !== null && part.stop !== null && agreedStop(part, poll) === null,
      withdrawn: this.#withdrawn(part),
      runsTarget: (id) => {
        const { release, tier } = (id === self ? this.#deps : this.#reports.get(id)) ?? {};
        return release === part.upgrade.release && tier === (part.upgrade.selector.tier ?? tier);
      },
      job: job?.upgrade === part.upgrade.id ? job : null,
      readyMs: isReady && cluster.isReady ? elapsedMs : 0,
      unreadyMs: isReady || cluster.isReady ? 0 : elapsedMs,
      idleMs: monotonic() - this.#progress.since,
      now: wall(),
    };
  }
}

function pendingRequests({ statements }: Poll): readonly PendingRequest[] {
  return [...statements].flatMap(([member, { start, abort }]): PendingRequest[] => {
    if (start !== undefined) return [{ member, action: 'start', by: start.by }];
    return abort === undefined ? [] : [{ member, action: 'abort', by: abort.by }];
  });
}
