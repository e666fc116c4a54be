import { setTimeout as sleep } from 'node:timers/promises';
import { errorFrom, systemClock, type Clock, type HyperSyncError } from '@hypersync/base';
import type { PersonalDataRequest, PersonalDataResult } from '@hypersync/kv-model';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { ClientRequest, type PersonalDataCaller } from './client-request.ts';
import { prefixOf, STORE_PREFIX } from './envelope.ts';
import { KeyBackups, type BackupStatus } from './key-backups.ts';
import { KeyReplica, type Members } from './key-replica.ts';
import { KeyTable } from './key-table.ts';
import { prepareMemberChange, type MemberChange } from './member-change.ts';
import { MissingKeys } from './missing-keys.ts';
import { PersonalData } from './personal-data.ts';
import type { RecordStore } from './record-store.ts';

const INTERVAL_MS = 2000;
/** The interval while the table is incomplete, because some keys may have too few copies until then. */
const INCOMPLETE_INTERVAL_MS = 200;
/** The most subjects whose retention ends in one round, so that a backlog does not delay synchronization. */
const EXPIRIES_PER_ROUND = 500;
/** How long a report waits for the cluster. */
const REPORT_MS = 3000;

/** What the personal data service needs from its node. */
export interface PersonalDataOptions {
  /** The directory of this member's key file. */
  readonly directory: string;
  readonly members: Members;
  readonly store: RecordStore;
  /** Called before keys are destroyed because their retention has ended. */
  readonly onExpiry: (keyIds: readonly string[]) => void;
  /** Called when background work fails with another error code than last time. The work is retried. */
  readonly onError: (error: HyperSyncError) => void;
  /** Called with the path of the key file after it was found damaged and has been rewritten from memory. */
  readonly onRepair?: (path: string) => void;
  /** Whether the cluster has removed this member. */
  readonly isRemoved?: () => boolean;
  readonly clock?: Clock;
}

/** The state of one member's copy of the data keys. */
export interface KeyStatus {
  readonly liveKeys: number;
  readonly destroyedKeys: number;
  /** False until a new or damaged key file has been filled from the other members. */
  readonly complete: boolean;
  /** The members with which the last comparison failed; null before the first, and while none is possible. */
  readonly unsynchronized: readonly string[] | null;
}

/**
 * The state of the data keys, with the figures that need the cluster. Those figures are null if the cluster did not
 * answer in time.
 */
export interface KeyReport extends KeyStatus {
  /** The number of values in the store whose key is missing. */
  readonly missingValues: number | null;
  readonly backups: readonly BackupStatus[] | null;
}

/** Runs personal data on one member: it answers the other members, enforces retention and deletes dead ciphertext. */
export class PersonalDataService {
  readonly data: PersonalData;
  /** @internal */
  readonly backups: KeyBackups;
  readonly #options: PersonalDataOptions;
  readonly #clock: Clock;
  readonly #table: KeyTable;
  readonly #replica: KeyReplica;
  readonly #missing: MissingKeys;
  readonly #cleanUp = new DisposableStack();
  readonly #closed = new AbortController();
  readonly #onCountFailed = bestEffortErrorHandler('Counting the personal values whose key is missing');
  #running: Promise<void> | undefined;
  #isCounting = false;
  #unsynchronized: readonly string[] | null = null;
  #sweptUpTo = '';
  #outdatedBackups: number | null = null;

  private constructor(table: KeyTable, options: PersonalDataOptions) {
    const { members, store, onExpiry: expiring, clock = systemClock } = options;
    this.#options = options;
    this.#clock = clock;
    this.#table = table;
    const replica = new KeyReplica(table, members, clock);
    const missing = new MissingKeys(table, replica, store);
    this.#replica = replica;
    this.#missing = missing;
    this.data = new PersonalData({ table, replica, store, missing, clock, expiring });
    this.backups = new KeyBackups({ table, replica, store, missing });
  }

  /** @internal @throws HS-2663 if the key file is unusable. */
  static async open(options: PersonalDataOptions): Promise<PersonalDataService> {
    return new PersonalDataService(await KeyTable.open(options.directory), options);
  }

  /** @internal */
  get status(): KeyStatus {
    const { counts, isComplete: complete } = this.#table;
    return { liveKeys: counts.live, destroyedKeys: counts.destroyed, complete, unsynchronized: this.#unsynchronized };
  }

  /** @internal The figures for metrics, as of the last maintenance. Each is null until it is known. */
  get gauges(): { readonly missingValues: number | null; readonly outdatedBackups: number | null } {
    return { missingValues: this.#missing.values, outdatedBackups: this.#outdatedBackups };
  }

  /** @internal */
  get isClosed(): boolean {
    return this.#closed.signal.aborted;
  }

  /** @internal Carries out a client's request if the client may make it, and records it in the audit log. */
  async perform(request: PersonalDataRequest, caller: PersonalDataCaller): Promise<PersonalDataResult> {
    return new ClientRequest(request, caller).perform(this.data, this.backups);
  }

  /** @internal Returns the status, and asks the cluster for the rest. It also answers without a quorum. */
  async report(): Promise<KeyReport> {
    const timeout = sleep(REPORT_MS, null, { ref: false });
    // A report must also work while the cluster is failing, so a figure that cannot be obtained is null.
    const orNull = <T>(asked: Promise<T>): Promise<T | null> => Promise.race([asked.catch(() => null), timeout]);
    const [missingValues, backups] = await Promise.all([orNull(this.#missing.count()), orNull(this.backups.list())]);
    return { ...this.status, missingValues, backups };
  }

  /**
   * Brings the members that stay up to date. Call it on each of them before the members change.
   *
   * @throws HS-2667 if the change would leave the data keys without a majority.
   * @internal
   */
  prepareMemberChange(change: MemberChange): Promise<void> {
    return prepareMemberChange({ table: this.#table, replica: this.#replica, members: this.#options.members }, change);
  }

  /**
   * Marks the key file as incomplete, because it may be left from an earlier membership. Call it on a node that is
   * about to be added.
   * @internal
   */
  prepareToJoin(): Promise<void> {
    return this.#table.markIncomplete();
  }

  /** @internal Destroys the keys of a member that has been removed, because no later erasure would reach them. */
  async destroyKeysIfRemoved(): Promise<void> {
    if (this.#options.isRemoved?.() === true) await this.#table.clear();
  }

  /** @internal Registers a function that `close` calls first. */
  onClose(cleanUp: () => void): void {
    this.#cleanUp.defer(cleanUp);
  }

  /** @internal Handles a request that another member sent with `Members.call`. */
  answer(request: Uint8Array): Promise<Uint8Array> {
    return this.#replica.answer(request);
  }

  /** @internal Starts to call `maintain` periodically. */
  start(): void {
    this.#running ??= this.#run(this.#closed.signal);
  }

  /**
   * Checks a part of the key file, synchronizes the keys, enforces retention and sweeps one page of the store.
   * @internal
   */
  async maintain(): Promise<void> {
    // A copy that was under way during the removal may have brought keys back.
    await this.destroyKeysIfRemoved();
    if (await this.#table.scrub()) this.#options.onRepair?.(this.#table.path);
    this.#unsynchronized = await this.#replica.synchronize().catch((thrown: unknown) => {
      this.#unsynchronized = null;
      throw thrown;
    });
    for (const subjectHash of this.#table.expiredSubjects(this.#clock.now()).values().take(EXPIRIES_PER_ROUND))
      await this.data.syncAndExpireKeys(subjectHash);
    await this.#sweep();
    await this.#updateGauges();
  }

  async close(): Promise<void> {
    this.#cleanUp.dispose();
    this.#closed.abort();
    this.#missing.close();
    await this.#running;
    await this.#table.close();
  }

  async #run(signal: AbortSignal): Promise<void> {
    for (let lastCode: string | undefined; !signal.aborted;) {
      const error = await this.maintain().catch(errorFrom);
      if (error && error.code !== lastCode && !signal.aborted) this.#options.onError(error);
      lastCode = error?.code;
      const delay = this.#table.isComplete ? INTERVAL_MS : INCOMPLETE_INTERVAL_MS;
      // The timer rejects only when the service closes, which ends the loop.
      await sleep(delay, undefined, { signal, ref: false }).catch(() => {});
    }
  }

  async #updateGauges(): Promise<void> {
    this.#outdatedBackups = (await this.backups.outdated({ local: true })).length;
    // A count can wait long for a quorum, which must not hold up the copying of keys.
    if (!this.#isCounting) void this.#countMissing();
  }

  async #countMissing(): Promise<void> {
    this.#isCounting = true;
    // After a failure the gauge is absent, and the next round counts again.
    await this.#missing.update().catch(this.#onCountFailed);
    this.#isCounting = false;
  }

  /**
   * Deletes one page of the records whose key is destroyed, such as those of a restored backup. Only the first
   * reachable member sweeps. Records whose key is only missing stay, because a key backup may bring the key back.
   */
  async #sweep(): Promise<void> {
    const { store, members } = this.#options;
    const first = members.ids().find((id) => this.#unsynchronized?.includes(id) === false);
    if (first !== members.self || this.#table.counts.destroyed === 0) return;
    const { records, more } = await store.list(STORE_PREFIX, { after: this.#sweptUpTo, keysOnly: true });
    const ids = new Set(records.map(({ key }) => key.slice(STORE_PREFIX.length).split('/', 1)[0]!));
    for (const id of ids) if (this.#table.get(id)?.state === 'destroyed') await store.deletePrefix(prefixOf(id));
    this.#sweptUpTo = more ? records.at(-1)!.key : '';
  }
}
