import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { writerId, type NodeId, type VersionVector } from '@hypersync/interface';
import type { EpochMember } from '../member/epoch-member.ts';
import { countIn, frontierOf, haveSameWrites, lineageOf, writerOf } from '../epoch/lineage.ts';
import type { FrontierReport } from '../epoch/peer-messages.ts';
import { Arrival, type Reach } from './arrival.ts';
import type { LogMarks } from './log-marks.ts';
import type { StatusExchange } from './status-exchange.ts';

const onReadFailed = bestEffortErrorHandler('Reading the frontier of the mechanism');

export interface ArrivalDeps {
  readonly reachOf: (peer: NodeId) => Reach;
  /** Called when a new member has caught up, or must wait again. */
  readonly onChange: () => void;
}

/** Tracks which writes each member of an epoch has, under causal or eventual consistency. */
export class Frontiers {
  readonly #member: EpochMember;
  readonly #exchange: Pick<StatusExchange, 'of'>;
  readonly #marks: LogMarks;
  readonly #onOutdated: () => void;
  #own: FrontierReport | undefined;
  /** Null unless the member is new, and may lack writes that its peers had when it was admitted. */
  #arrival: (ArrivalDeps & { readonly rule: Arrival }) | null = null;
  #isVerifying = false;

  /** @param onOutdated Called if a peer has writes of this member that the member itself lacks. */
  constructor(member: EpochMember, exchange: Pick<StatusExchange, 'of'>, marks: LogMarks, onOutdated: () => void) {
    this.#member = member;
    this.#exchange = exchange;
    this.#marks = marks;
    this.#onOutdated = onOutdated;
  }

  /** Keeps the `awaitedPeers` of a new member up to date from now on. */
  awaitArrival(deps: ArrivalDeps): void {
    this.#arrival = { ...deps, rule: new Arrival(this.#member.peers) };
  }

  /** Asks the mechanism for this member's frontier. Resolves to null if it has none or is not running. */
  async refresh(): Promise<FrontierReport | null> {
    const { driver, genesis } = this.#member;
    if (driver.ended !== null || driver.lastStatus === null) return null;
    const position = (await driver.status().catch(onReadFailed))?.position;
    const frontier = position == null ? null : frontierOf(position);
    if (frontier === null) return null;

    // A member that is still fetching the state may have the frontier of the others, but not their root.
    const root = position?.class === 'convergent' && driver.lastStatus.ready ? position.root : '';
    const report = { t: 'frontier', epoch: genesis.epoch.number, frontier, root } as const;
    this.#own = report;
    this.reviewArrival();
    return report;
  }

  /** Call when a peer has reported its frontier. */
  onReport(from: NodeId): void {
    const report = this.#member.peers.includes(from) ? this.#reportOf(from) : undefined;
    if (report === undefined) return;
    this.#marks.noteWrites(from, sumOf(Object.values(report.frontier)));
    this.#arrival?.rule.noteFrontier(from, report.frontier);
    this.reviewArrival();
    if (!this.#isVerifying) this.#verifyOwnWrites(report.frontier).catch(onReadFailed);
  }

  /** Updates the peers for whose writes a new member waits. */
  reviewArrival(): void {
    if (this.#arrival === null) return;
    const { rule, reachOf, onChange } = this.#arrival;
    const member = this.#member;
    const { isCatchingUp: wasCatchingUp, driver } = member;
    const own = driver.lastStatus?.ready === true ? this.#own?.frontier : undefined;
    member.awaitedPeers = rule.advance(own ?? null, reachOf);
    if (rule.isComplete) this.#arrival = null;
    if (wasCatchingUp !== member.isCatchingUp) onChange();
  }

  /** Returns how many of the known writes each member lacked at its last report. */
  lags(): ReadonlyMap<NodeId, number> {
    const known = new Map<string, number>();
    const { members } = this.#member.genesis.epoch;
    for (const { id } of members)
      for (const [writer, count] of Object.entries(this.#reportOf(id)?.frontier ?? {}))
        known.set(writer, Math.max(count, known.get(writer) ?? 0));

    const total = sumOf([...known.values()]);
    const lags = new Map<NodeId, number>();
    for (const { id } of members) {
      const report = this.#reportOf(id);
      const writes = report === undefined ? this.#marks.writesOf(id) : sumOf(Object.values(report.frontier));
      if (writes !== undefined) lags.set(id, Math.max(0, total - writes));
    }
    return lags;
  }

  /** Whether a peer claims the same writes as this member, but another state. */
  differsFrom(peer: NodeId): boolean {
    const [own, theirs] = [this.#own, this.#reportOf(peer)];
    if (!own?.root || !theirs?.root) return false;
    return own.root !== theirs.root && haveSameWrites(own.frontier, theirs.frontier);
  }

  /** Returns a member's last report, if that is about this epoch and does not come from an old copy. */
  #reportOf(id: NodeId): FrontierReport | undefined {
    const { self, genesis } = this.#member;
    if (id === self) return this.#own;
    const { frontier } = this.#exchange.of(id);
    return frontier?.epoch === genesis.epoch.number && !this.#marks.isOutdated(id) ? frontier : undefined;
  }

  /**
   * Checks that this member has all of its own writes that a peer has. A peer's frontier is durable, so it exposes an
   * old copy of this member even if the peer has lost its log marks in a crash.
   */
  async #verifyOwnWrites(theirs: VersionVector): Promise<void> {
    const { self, genesis, descriptor, driver } = this.#member;
    if (descriptor.capabilities.continues === undefined || driver.ended !== null) return;
    const lineage = lineageOf(genesis);
    const writer = writerId(lineage, writerOf(lineage, self)!);
    const lacksAny = (own: VersionVector): boolean => countIn(own, writer) < countIn(theirs, writer);
    if (!lacksAny(this.#own?.frontier ?? {})) return;

    this.#isVerifying = true;
    const own = await this.#member.readFrontier().finally(() => (this.#isVerifying = false));
    if (own !== null && lacksAny(own)) this.#onOutdated();
  }
}

const sumOf = (counts: readonly number[]): number => counts.reduce((sum, count) => sum + count, 0);
