/** @file How a client learns which fault model its cluster has, and which members it may believe. */
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { exceedsOneThird, type Attestation } from '@hypersync/interface/receipt';
import { hasFeature } from '@hypersync/kv-model';
import { isAttested } from '@hypersync/kv-model/attestation';
import { isEpochView, type EpochView } from '@hypersync/kv-model/claims';
import { memberOf, type Connection, type Routes } from './routes.ts';

/**
 * - `crash`: the mechanism trusts every member, and so does the client.
 * - `byzantine`: the members confirm each answer with their signatures.
 * - `unsigned`: the mechanism is Byzantine, but at a feature version at which some members may be unable to confirm.
 */
export type FaultModel = 'crash' | 'byzantine' | 'unsigned';

/** What one member has said. A release before 0.6 gives no view. */
interface Report {
  readonly member: string;
  readonly view: EpochView | null;
}

/** How long a client waits for further addresses, once one has answered. It then goes on, or tries again. */
const PATIENCE_MS = 1000;
/** How often a client asks again, while too few of its addresses have answered. */
const RECHECK_MS = 5000;

function modelOf(view: EpochView | null): FaultModel {
  if (view?.isByzantine !== true) return 'crash';
  return hasFeature(view.featureVersion, 'receipts') ? 'byzantine' : 'unsigned';
}

/** Groups the reports that agree, with one report for each member. The largest group comes first. */
function groupsOf(reports: readonly Report[]): readonly (readonly Report[])[] {
  const distinct = new Map(reports.map((report) => [report.member, report])).values();
  const sayingOf = ({ view }: Report): string =>
    modelOf(view) === 'crash' ? '' : JSON.stringify([modelOf(view), view!.client, view!.record]);
  // In a tie during an upgrade, the members that give a view come before those that give none.
  const rank = (group: readonly Report[]): number => group.length + (modelOf(group[0]!.view) === 'unsigned' ? 0.5 : 0);
  return [...Map.groupBy(distinct, sayingOf).values()].sort((a, b) => rank(b) - rank(a));
}

/** Whether some members include an honest one of a view's. Unless they go by their IDs, they are merely counted. */
export function includesHonest({ record: { members } }: EpochView, some: ReadonlySet<string>): boolean {
  const unnamed = some.values().filter((member) => /^[0-9a-f]{64}$|:\d+$/.test(member));
  return exceedsOneThird(members, ({ id }) => some.has(id)) || 3 * unnamed.toArray().length > members.length;
}

/**
 * What a client believes about its cluster. It first asks all its addresses, and believes what most members say. Under
 * the crash fault model, it asks again when its member announces an epoch, and after each lost connection. Once it
 * knows of a Byzantine epoch, only more than a third of that epoch's weight can change its mind.
 */
export class ClusterTrust {
  /** Null while the client has to ask. */
  model: FaultModel | null = null;
  /** The latest Byzantine epoch that the client knows; null under the crash fault model. */
  view: EpochView | null = null;
  readonly #routes: Routes;
  #learning: Promise<FaultModel> | null = null;
  /** Whether too few members have been heard to rule out that the client has believed a faulty one. */
  #isProvisional = false;
  /** Whether the last inquiry has found the crash fault model. */
  #knewCrash = false;
  #recheck: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(routes: Routes) {
    this.#routes = routes;
  }

  /** @throws HS-2215 if too few members agree, or the error of the first route if none answers. */
  current(): FaultModel | Promise<FaultModel> {
    return this.model ?? this.ask();
  }

  /** Asks the members, unless that is already happening. Throws like `current`. */
  ask(): Promise<FaultModel> {
    this.#learning ??= this.#learn().finally(() => (this.#learning = null));
    return this.#learning;
  }

  /**
   * Asks the members in the background. The cluster may have changed in a way that no signature shows, as in a rebuild.
   */
  reconsider(): void {
    // A call that needs the answer asks again, and reports the error.
    this.ask().catch(() => undefined);
  }

  /** Whether an honest member has signed a statement. If so, the client moves on to the statement's epoch. */
  accepts(attestation: Attestation, statement: Uint8Array, isByzantine: boolean): boolean {
    const { view } = this;
    const { epoch, record } = attestation;
    if (view === null || !isAttested(view.record, view.epoch, attestation, statement)) return false;
    if (epoch <= view.epoch) return isByzantine;
    this.view = isByzantine ? { ...view, epoch, record } : null;
    if (!isByzantine) this.model = null;
    return true;
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#recheck);
  }

  async #learn(): Promise<FaultModel> {
    const { first, addresses } = this.#routes;
    let isOutdated = false;
    const outdated = (): void => {
      isOutdated = true;
      if (this.model !== 'byzantine') this.model = null;
    };
    const own = reportOf(first, outdated);
    // Whatever the cause, this member will announce no epoch. `#poll` reports the error if nobody else answers.
    own.catch(outdated);
    const sides =
      modelOf(this.view) === 'byzantine' ? this.#routes.sides() : addresses.length > 1 ? this.#routes.sides(0) : [];
    const view = await this.#poll(own, sides);
    const model = modelOf(view);
    // The member whose word the client is about to take must agree, even if it answers last.
    if (model === 'crash' && (await own.then((report) => isAhead(report, view), outdated))) throw disagreement();
    this.view = model === 'crash' ? null : view;
    this.#knewCrash = model === 'crash';
    this.model = isOutdated && model !== 'byzantine' ? null : model;
    if (model !== 'byzantine') this.#routes.releaseSides();
    clearTimeout(this.#recheck);
    // The next call reports the error, if there is one.
    const recheck = (): void => void this.ask().catch(() => (this.model = null));
    if (this.#isProvisional && !this.#isClosed) this.#recheck = setTimeout(recheck, RECHECK_MS).unref();
    return model;
  }

  /** Returns the view to believe, as soon as the reports allow that. */
  #poll(own: Promise<Report>, sides: readonly Connection[]): Promise<EpochView | null> {
    const { promise, resolve, reject } = Promise.withResolvers<EpochView | null>();
    const all = [own, ...sides.map((route) => reportOf(route))];
    const reports: Report[] = [];
    let patience: NodeJS.Timeout | undefined;
    let isOver = false;
    const decide = (isFinal: boolean): void => {
      const chosen = isOver ? undefined : this.#choose(reports, isFinal, reports.length === all.length);
      if (isOver || (chosen === undefined && !isFinal)) return;
      isOver = true;
      clearTimeout(patience);
      if (chosen !== undefined) resolve(chosen);
      else if (reports.length > 0) reject(disagreement());
      else own.catch(reject);
    };
    const heard = (report: Report): void => {
      reports.push(report);
      if (!isOver) patience ??= setTimeout(decide, PATIENCE_MS, true).unref();
      decide(false);
    };
    void Promise.allSettled(all.map((report) => report.then(heard))).then(() => decide(true));
    return promise;
  }

  /** Returns the view to believe, or undefined if the reports do not tell yet. */
  #choose(reports: readonly Report[], isFinal: boolean, isComplete: boolean): EpochView | null | undefined {
    const known = this.view;
    if (known !== null && modelOf(known) === 'byzantine' && !this.#isProvisional)
      return successorOf(known, reports) ?? (isFinal ? known : undefined);
    const [largest, second] = groupsOf(reports);
    if (largest === undefined) return undefined;
    const view = viewOf(largest);
    const { tolerated } = this.#routes;
    const isFew = largest.length <= Math.max(1, tolerated);
    const isTie = second?.length === largest.length && modelOf(view) !== 'unsigned';
    if (isFinal ? isTie : isFew || second !== undefined) return undefined;
    if (reports.some((report) => isAhead(report, view))) return undefined;
    // The silence of the others is no reason to believe a few members, unless they repeat what the client knew.
    const isNews = !this.#knewCrash || modelOf(view) !== 'crash';
    if (isFew && !isComplete && tolerated > 0 && isNews) return undefined;
    this.#isProvisional = isFew && !isComplete;
    return view;
  }
}

/** Whether a member reports a Byzantine epoch after a view under the crash fault model, whose members may just lag. */
function isAhead(report: Report, view: EpochView | null): boolean {
  return view?.isByzantine === false && report.view?.isByzantine === true && report.view.epoch > view.epoch;
}

/** Returns the view of a later epoch, or of a rebuilt cluster, that more than a third of the known weight has given. */
function successorOf(known: EpochView, reports: readonly Report[]): EpochView | undefined {
  const isLater = ({ view }: Report): boolean =>
    view !== null &&
    (view.record.cluster !== known.record.cluster ||
      view.epoch > known.epoch ||
      (view.epoch === known.epoch && view.isByzantine && view.client !== known.client));
  const isVouchedFor = (group: readonly Report[]): boolean =>
    includesHonest(known, new Set(group.map(({ member }) => member)));
  const group = groupsOf(reports.filter(isLater)).find(isVouchedFor);
  return group && viewOf(group)!;
}

/** Returns a group's view with its lowest epoch, so that a faulty member cannot make the true epoch look outdated. */
function viewOf(group: readonly Report[]): EpochView | null {
  const { view } = group[0]!;
  return view && { ...view, epoch: Math.min(...group.map((report) => report.view?.epoch ?? view.epoch)) };
}

async function reportOf(route: Connection, outdated?: () => void): Promise<Report> {
  try {
    const view: unknown = await route.describeEpoch(outdated);
    if (isEpochView(view)) return { member: memberOf(route), view };
  } catch (thrown) {
    const isUnknown =
      isHyperSyncError(thrown) &&
      [codes.protocolViolation, codes.unsupportedOperation].some((code) => code === thrown.code);
    if (!isUnknown) throw thrown;
  }
  return { member: memberOf(route), view: null };
}

function disagreement(): HyperSyncError {
  return new HyperSyncError(
    codes.repliesDisagree,
    "Too few of the client's addresses agree on the cluster's members and mechanism.",
    {
      hint: 'Give the client the addresses of all members, and of no other node. To trust one member, set faulty to 0.',
      details: { retryable: true, sent: true },
    },
  );
}
