import type { Micros, NodeId } from '@hypersync/interface';
import type { EffectsBuilder } from '../effects-builder.ts';
import { ServingBudget } from '../operations/serving-budget.ts';
import type { StateWriter } from '../state-writer.ts';
import { STOP_ROUND, type AgreementWindow } from './agreement-window.ts';
import { writes } from './durable-series.ts';
import type { EpochStop } from './epoch-stop.ts';
import type { Lifetimes } from './lifetimes.ts';
import { decodeSeriesMessage, encodeSeriesMessage, type SeriesMessage } from './messages.ts';
import type { Outbox } from './outbox.ts';
import type { PeerClaims } from './peer-claims.ts';
import { decodeRestore, encodeRestore, type RestoredResult } from './restored-result.ts';
import { hasStateRequests, type SeriesSetup } from './series-options.ts';
import type { StatusTimer } from './status-timer.ts';
import { STOP_STATEMENT_BYTES } from './stop-agreement.ts';

/** Maximum bytes retransmitted to one peer per retransmission interval. */
const SERVED_BYTES = 1 << 20;

/** The parts of a member that messages read or change. */
export interface MemberParts {
  readonly fx: EffectsBuilder<'approximate'>;
  readonly window: AgreementWindow;
  readonly claims: PeerClaims;
  readonly restored: RestoredResult;
  readonly lifetimes: Lifetimes | null;
  readonly outbox: Outbox;
  readonly statusTimer: StatusTimer;
  readonly stop: EpochStop;
  readonly outputRound: () => number;
}

/** Handles the messages of a member's peers, and retransmits what they lack. */
export class PeerExchange {
  readonly #options: SeriesSetup;
  readonly #member: MemberParts;
  #served: ServingBudget;
  #dropped = 0;

  constructor(options: SeriesSetup, member: MemberParts) {
    this.#options = options;
    this.#member = member;
    this.#served = new ServingBudget(options.settings.retransmitMs * 1000, SERVED_BYTES);
  }

  /** The number of invalid messages and statements. */
  get dropped(): number {
    return this.#dropped;
  }

  receive(now: Micros, from: NodeId, bytes: Uint8Array): void {
    const { ids, committee, limits } = this.#options;
    const member = ids.indexOf(from);
    const allowed = (round: number): number => (round === STOP_ROUND ? STOP_STATEMENT_BYTES : limits.bytes);
    const message = decodeSeriesMessage(bytes, committee.n, allowed);
    if (member < 0 || member === committee.self) this.#dropped++;
    else if (message === null) this.#onRestore(member, bytes);
    else if (message.kind === 'say') this.#onStatements(now, member, message);
    else this.#onStatus(now, member, message);
  }

  #onRestore(peer: number, bytes: Uint8Array): void {
    const report = hasStateRequests(this.#options) ? decodeRestore(bytes) : null;
    if (report === null || report.point.length !== this.#options.space?.coordinates) {
      this.#dropped++;
      return;
    }
    const { restored, lifetimes, outbox } = this.#member;
    const adopted = restored.learn(peer, report);
    if (adopted !== null) outbox.rememberDurably(writes.restore(adopted));
    // Without a result of its own, this member shows the report as unconfirmed, and that must end too.
    if (adopted !== null || restored.at(0) === null) lifetimes?.hearRestored(report.lifetimeMs ?? 0);
  }

  #onStatements(
    now: Micros,
    from: number,
    { round, first, statements, lifetimeMs }: Extract<SeriesMessage, { kind: 'say' }>,
  ): void {
    if (!this.#member.window.accepts(round)) return;
    if (lifetimeMs !== undefined && round !== STOP_ROUND) this.#member.lifetimes?.hearInput(round, from, lifetimeMs);
    const { added, bad } = this.#member.window.open(round).hear(now, from, first, statements);
    this.#dropped += bad;
    if (added > 0) this.#member.statusTimer.noteProgress();
  }

  /**
   * Handles a peer's status, and retransmits what the peer lacks. This member replies with its own status if the peer
   * is ahead, or needs an agreement that this member has discarded.
   */
  #onStatus(now: Micros, peer: number, status: Extract<SeriesMessage, { kind: 'status' }>): void {
    this.#member.claims.learn(peer, status);
    const { lifetimes } = this.#member;
    lifetimes?.hearReading(peer, status.lifetimeMs ?? 0);
    const { ids, settings } = this.#options;
    const id = ids[peer]!;
    const isSpent = this.#served.isSpent(id, now);
    for (const bytes of isSpent ? [] : this.#member.window.missing(status.last, status.reports, lifetimes)) {
      if (!this.#served.spend(id, bytes.length, now)) break;
      this.#member.fx.send(id, bytes, { lane: 'bulk' });
    }
    const needsDiscarded = status.last + 1 < this.#member.window.oldest;
    const isAhead = status.last > this.#member.window.last || this.#member.window.lacks(peer, status.reports);
    const replyInterval = (settings.retransmitMs * 1000) / 2;
    if ((needsDiscarded || isAhead) && this.#member.claims.tryReserveReply(peer, now, replyInterval))
      this.sendStatus(id);
  }

  /** Sends this member's status, so that peers retransmit what it lacks. */
  sendStatus(to: NodeId): void {
    const { last, oldest } = this.#member.window;
    const reports = this.#member.window.reports((round) => this.#member.claims.allFinished(round));
    const { frozen } = this.#member.stop;
    const { lifetimes } = this.#member;
    const status = {
      last,
      oldest,
      frozen,
      resting: this.#member.window.idle,
      reports,
      lifetimeMs: lifetimes?.ownReadingMs,
    };
    this.#member.fx.send(to, encodeSeriesMessage({ kind: 'status', ...status }));
    const restore = this.#member.restored.at(this.#member.outputRound());
    const lifetimeMs = lifetimes?.restoredMs;
    if (restore !== null && lifetimeMs !== 0 && hasStateRequests(this.#options))
      this.#member.fx.send(to, encodeRestore(restore, lifetimeMs));
  }

  clone(member: MemberParts): PeerExchange {
    const copy = new PeerExchange(this.#options, member);
    copy.#served = this.#served.clone();
    copy.#dropped = this.#dropped;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.varint(this.#dropped);
    this.#served.writeTo(state);
  }
}
