import type { Position } from '@hypersync/interface';
import { DEFAULT_KEY } from '@hypersync/state';
import type { Site } from '../site.ts';

/**
 * What a reader may find of a write.
 *
 * - `undecided`: its outcome is unknown. Once a linearizable read has returned it, it is `present`.
 * - `refused`: its error said that it has no effect.
 * - `deleted`: a later delete or restore was acknowledged.
 * - `excused`: a fault beyond the fault model, or the operator's consent, allows either.
 */
export type Expectation = 'undecided' | 'present' | 'refused' | 'deleted' | 'excused';

/** A write to a key that no other write has. */
export interface Write {
  readonly key: string;
  /** A text that occurs nowhere else, so that it can be searched for on disks. */
  readonly value: string;
  readonly host: string;
  /** Whether it was published as an event, which has no key of its own. */
  readonly isEvent: boolean;
  expected: Expectation;
  /** The time from which `expected` holds. */
  since: number;
  /** Where it was acknowledged. */
  position?: Position;
  hasDelete?: true;
  /** Whether its client was told that it has succeeded, even by a host that the promises do not cover. */
  isAcknowledged?: boolean;
  /** Why it may be lost. */
  excuse?: string;
}

/** The first keys to be written. A mechanism or a format might mistake them for something else. */
const ODD_KEYS = ['__proto__', '0', 'value', 'events', 'a/b', 'ключ'];
/** A few such values make a state that takes several messages to transfer. */
const LARGE_BYTES = 1000;
/** Gossip retains only its latest events. */
const RETAINED_EVENTS = 60;

export const BY_RESTORE = 'a restore may undo them';
export const BY_PLAN = 'the plan of a migration drops them';

export const isLinearizable = ({ class: kind }: Position): boolean => kind === 'total-order' || kind === 'register';

/** Knows what must have become of each write, and checks what readers find. */
export class Ledger {
  readonly writes: Write[] = [];
  /** Whether a restore has begun and none has finished since, so that any write may be undone. */
  isRestoring = false;
  /** The last epoch whose data a migration has dropped with consent. */
  droppedThrough = 0;
  readonly #site: Site;
  /** The groups of writes whose excuse is still open. */
  readonly #doubts = new Set<ReadonlySet<Write>>();
  readonly #oddKeys: string[];

  constructor(site: Site, hasApplication: boolean) {
    this.#site = site;
    // A command of the application that is retried under a mechanism without a log overwrites the default key.
    this.#oddKeys = ODD_KEYS.filter((key) => !hasApplication || key !== DEFAULT_KEY);
  }

  begin(host: string, isEvent: boolean, isLarge: boolean): Write {
    const key = (isEvent ? undefined : this.#oddKeys.shift()) ?? `k${this.writes.length}`;
    const value = `<w${this.writes.length}>`.padEnd(isLarge ? LARGE_BYTES : 0);
    const write: Write = { key, value, host, isEvent, expected: 'undecided', since: 0 };
    if (this.isRestoring) this.excuseOne(BY_RESTORE, write);
    this.writes.push(write);
    const events = isEvent ? this.writes.filter((one) => one.isEvent) : [];
    if (events.length > RETAINED_EVENTS) this.excuse('gossip retains only its latest events', (one) => one.isEvent);
    return write;
  }

  expect(write: Write, expected: Expectation): void {
    write.expected = expected;
    write.since = this.#site.now;
  }

  /** Whether nothing has settled or excused a write since its request was sent. */
  isUndecided({ expected }: Write): boolean {
    return expected === 'undecided';
  }

  acknowledged(write: Write, position: Position): void {
    write.position = position;
    if (position.epoch <= this.droppedThrough) this.excuseOne(BY_PLAN, write);
    else if (write.expected === 'undecided') this.expect(write, 'present');
  }

  excuseOne(why: string, write: Write): void {
    if (write.expected !== 'excused') write.excuse = why;
    write.expected = 'excused';
  }

  excuse(why: string, isAffected: (write: Write) => boolean = () => true): void {
    for (const write of this.writes) if (write.expected !== 'refused' && isAffected(write)) this.excuseOne(why, write);
  }

  /** Excuses these writes if the promise resolves to true. Until it resolves, a reader may lack them. */
  excuseIf(why: string, writes: readonly Write[], isExcused: Promise<boolean>): void {
    const doubted = new Set(writes);
    this.#doubts.add(doubted);
    void isExcused.then((isSo) => {
      if (isSo) this.excuse(why, (write) => doubted.has(write));
      this.#doubts.delete(doubted);
    });
  }

  /**
   * Excuses the writes that none of these hosts has on its disk, and the deletes that one of them may lack. A host with
   * a hung disk can hold a deleted value in memory only.
   */
  async excuseUnlessAt(why: string, hosts: readonly string[]): Promise<void> {
    const holds = await this.searcherOf(hosts);
    const isHung = hosts.some((name) => this.#site.world.volumeOf(name).isImpaired);
    const isAtRisk = (write: Write): boolean => (write.expected === 'deleted' ? isHung || holds(write) : !holds(write));
    this.excuse(why, (write) => write.expected === 'undecided' || isAtRisk(write));
  }

  /** Returns a function that tells whether one of these hosts has a write on its disk now. */
  async searcherOf(hosts: readonly string[]): Promise<(write: Write) => boolean> {
    const disks = await Promise.all(hosts.map((name) => this.#site.world.host(name).directory.contents()));
    return ({ value }) => disks.some((bytes) => bytes.includes(value));
  }

  /**
   * Tells what the last check of the data has found.
   *
   * @param isThere Whether the cluster has a write, or null if the excused writes were not looked for.
   */
  summarize(isThere: ((write: Write) => boolean) | null): void {
    const count = (wanted: Expectation): number => this.writes.filter(({ expected }) => expected === wanted).length;
    const found = `${count('present')} present, ${count('deleted')} deleted and ${count('refused')} refused`;
    this.#site.checked('durability', `the writes are as their clients were told: ${found}`);
    const excused = this.writes.filter((one) => one.expected === 'excused' && one.isAcknowledged && !one.hasDelete);
    const lost = excused.filter((write) => isThere?.(write) !== true);
    const fate = isThere === null ? 'unchecked' : 'lost';
    for (const [why, { length }] of Map.groupBy(lost, ({ excuse }) => excuse)) {
      this.#site.tell(
        `  excused: ${length} of the acknowledged writes ${length === 1 ? 'is' : 'are'} ${fate}, because ${why}`,
      );
      this.#site.tally.count('excused write', fate, length);
    }
  }

  /**
   * Checks an answer that must reflect every write which was acknowledged before `calledAt`.
   *
   * @param reader Who has answered, for the message.
   */
  check(write: Write, values: readonly string[], calledAt: number, reader: string): void {
    const isThere = values.includes(write.value);
    const what = `${write.isEvent ? 'the event' : `key "${write.key}" =`} ${write.value.trim()}`;
    if (write.expected === 'refused' && isThere)
      this.#site.fail('true-result', `${reader} has ${what}, although ${write.host} refused that write`);
    if (write.since > calledAt) return;
    if (write.expected === 'deleted' && isThere)
      this.#site.fail('durability', `${reader} has ${what}, which was deleted`);
    if (write.expected !== 'present' || isThere || this.#doubts.values().some((doubted) => doubted.has(write))) return;
    if (write.position === undefined)
      this.#site.fail('guarantee', `${reader} lacks ${what}, which an earlier linearizable read has returned`);
    else
      this.#site.fail(
        'durability',
        `${reader} lacks ${what}, which ${write.host} acknowledged in epoch ${write.position.epoch}`,
      );
  }
}
