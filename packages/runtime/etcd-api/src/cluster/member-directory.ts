/**
 * @file Exchanges the members' etcd addresses and alarms. Both describe a single member, so they are not written to the
 * replicated log. They travel in calls between members, which a member declines if it has no etcd listener or runs an
 * older release.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { codes } from '@hypersync/base';
import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import * as shape from '@hypersync/base/shape';
import type { Node } from '@hypersync/host';
import { hasCode } from '../errors.ts';
import { isMemberRecord, MemberRecords, type MemberRecord } from './member-records.ts';
import { ALARMS, OwnAlarms, type Alarm } from './own-alarms.ts';

const TOPIC = 'etcd members';
const TICK_MS = 250;
/** How often each member is asked for its report. */
const EXCHANGE_MS = 5000;
/** How long a client's request waits for the members. */
const REFRESH_MS = 500;
/**
 * A reachable member that declines calls for this long has no listener. A member that is only starting or stopping
 * declines for less time.
 */
const DECLINED_MS = 30_000;

interface Report {
  /** The sender's own record, and the records of the members that the sender cannot reach. */
  readonly records: readonly MemberRecord[];
  readonly alarms: readonly Alarm[];
  /** Asks the receiver to disarm its `NOSPACE` alarm. */
  readonly disarm: boolean;
}

const isReport = shape.record<Report>({
  records: shape.list(isMemberRecord),
  alarms: shape.list(shape.oneOf(...ALARMS)),
  disarm: shape.flag,
});

/** The exchanges with a member since it became reachable. Times are monotonic, in ms. */
interface Link {
  pending: Promise<void> | null;
  askedAt: number;
  declinedSince: number | null;
}

export interface MemberAlarm {
  readonly member: string;
  readonly alarm: Alarm;
}

/** What this node knows of every member's etcd address and alarms, for `MemberList`, `Status` and `Alarm`. */
export class MemberDirectory implements Disposable {
  readonly own: OwnAlarms;
  readonly #node: Node;
  readonly #records: MemberRecords;
  /** What each other member has last reported. */
  readonly #alarms = new Map<string, readonly Alarm[]>();
  readonly #links = new Map<string, Link>();
  readonly #opened = new DisposableStack();
  readonly #onFailure = backgroundErrorHandler("Exchanging the members' etcd addresses");

  /** @param file Keeps the addresses across restarts. */
  constructor(node: Node, file: string | undefined) {
    this.#node = node;
    this.#records = new MemberRecords(file);
    this.own = this.#opened.use(new OwnAlarms(node));
  }

  /** Announces this node's `host:port`, and starts to ask the other members for theirs. */
  start(address: string): void {
    const { id, peerCalls } = this.#node;
    const generation = Math.max(Date.now(), (this.#records.get(id)?.generation ?? 0) + 1);
    this.#records.set({ id, address, generation });
    const answer = async (request: Uint8Array, from: string): Promise<Uint8Array> => {
      if (this.#receive(from, request)?.disarm === true) this.own.disarm();
      return this.#report();
    };
    this.#opened.defer(peerCalls.serve(TOPIC, answer));
    const timer = setInterval(() => this.#tick(), TICK_MS).unref();
    this.#opened.defer(() => clearInterval(timer));
    this.#opened.defer(() => this.#records.save());
    this.#tick();
  }

  /** Returns the last known `host:port` of a member's listener, or null. */
  addressOf(member: string): string | null {
    return this.#records.get(member)?.address ?? null;
  }

  /** Returns the alarms of this node and those that the other members have last reported. */
  alarms(): readonly MemberAlarm[] {
    const alarmsOf = (member: string): readonly Alarm[] => {
      if (member === this.#node.id) return this.own.evaluate();
      // All members hold the same store, so the `NOSPACE` alarm of an unreachable member says nothing about its current
      // size.
      const mayBeFull = this.own.mayBeFull && this.#links.has(member);
      return (this.#alarms.get(member) ?? []).filter((alarm) => alarm !== 'NOSPACE' || mayBeFull);
    };
    return this.#members.flatMap((member) => alarmsOf(member).map((alarm) => ({ member, alarm })));
  }

  /** Asks the reachable members for their current reports, and waits briefly for them. */
  async refresh(): Promise<void> {
    this.#updateLinks();
    const exchanges = [...this.#links].map(([member, link]) => this.#exchange(member, link));
    if (exchanges.length > 0) await Promise.race([Promise.all(exchanges), sleep(REFRESH_MS, null, { ref: false })]);
    this.#records.save();
  }

  /**
   * Disarms a member's `NOSPACE` alarm.
   * @throws HS-2213 if the member cannot be reached.
   */
  async disarm(member: string): Promise<void> {
    if (member === this.#node.id) this.own.disarm();
    else this.#receive(member, await this.#node.peerCalls.call(member, TOPIC, this.#report({ disarm: true })));
  }

  [Symbol.dispose](): void {
    this.#opened.dispose();
  }

  get #members(): readonly string[] {
    const node = this.#node;
    return node.isMember ? node.epoch.members.map(({ id }) => id) : [node.id];
  }

  #tick(): void {
    this.own.evaluate();
    this.#updateLinks();
    for (const [member, link] of this.#links)
      if (performance.now() - link.askedAt >= EXCHANGE_MS) void this.#exchange(member, link);
    this.#records.save();
  }

  /** Keeps a link for each reachable member, and forgets the members that were removed. */
  #updateLinks(): void {
    const node = this.#node;
    if (!node.isMember || node.ended !== null) return this.#links.clear();
    const members = this.#members;
    const reachable = node.peers.filter((peer) => peer.connected && !peer.suspected && members.includes(peer.id));
    for (const member of this.#links.keys()) if (!reachable.some(({ id }) => id === member)) this.#links.delete(member);
    for (const { id } of reachable)
      if (!this.#links.has(id)) this.#links.set(id, { pending: null, askedAt: -Infinity, declinedSince: null });
    for (const member of this.#alarms.keys()) if (!members.includes(member)) this.#alarms.delete(member);
    this.#records.keepOnly([node.id, ...members]);
  }

  /** Exchanges reports with a member. At most one call to each member is open, however many clients ask. */
  #exchange(member: string, link: Link): Promise<void> {
    link.pending ??= this.#ask(member, link)
      .catch(this.#onFailure)
      .finally(() => (link.pending = null));
    return link.pending;
  }

  async #ask(member: string, link: Link): Promise<void> {
    link.askedAt = performance.now();
    try {
      this.#receive(member, await this.#node.peerCalls.call(member, TOPIC, this.#report()));
    } catch (thrown) {
      if (!hasCode(thrown, codes.connectionLost)) throw thrown;
      link.declinedSince ??= link.askedAt;
      if (link.askedAt - link.declinedSince >= DECLINED_MS) this.#dropListener(member);
    }
  }

  #dropListener(member: string): void {
    const known = this.#records.get(member);
    if (known?.address != null) this.#records.set({ id: member, address: null, generation: known.generation + 1 });
    this.#alarms.delete(member);
  }

  #report({ disarm } = { disarm: false }): Uint8Array {
    const records = this.#members.filter((id) => !this.#links.has(id)).flatMap((id) => this.#records.get(id) ?? []);
    return shape.encode({ records, alarms: this.own.evaluate(), disarm } satisfies Report);
  }

  /**
   * Applies a member's report. Its record of itself always counts. Its record of another member counts only while that
   * member is unreachable.
   */
  #receive(from: string, bytes: Uint8Array): Report | null {
    const report = shape.decode(bytes, isReport);
    if (report === null) return null;
    this.#updateLinks();
    const absent = this.#members.filter((id) => id !== this.#node.id && !this.#links.has(id));
    for (const record of report.records) {
      const isNewer = record.generation > (this.#records.get(record.id)?.generation ?? -1);
      if (record.id === from || (isNewer && absent.includes(record.id))) this.#records.set(record);
    }
    this.#alarms.set(from, [...new Set(report.alarms)]);
    const link = this.#links.get(from);
    if (link !== undefined) link.declinedSince = null;
    return report;
  }
}
