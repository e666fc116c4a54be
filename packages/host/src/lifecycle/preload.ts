import { codes, HyperSyncError } from '@hypersync/base';
import { BorderWriter, encodeInit, type Inheritance, type KeyedValues, type MechanismInit } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';
import { imageFrom, tooMuchFor } from '../epoch/state-import.ts';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import { checkConfig } from '../plugins/config.ts';
import type { Realm } from '../sandbox/plugin-worker.ts';
import type { Disk } from '../storage/disk.ts';

/** How long preloaded resources are kept for an epoch that does not start. */
const KEPT_MS = 60_000;

export interface RehearsalParts {
  readonly openRealm: (plugin: AdmittedPlugin) => Promise<Realm>;
  readonly openDisk: (epoch: number) => Promise<Disk>;
}

interface HeldRealm {
  readonly plugin: AdmittedPlugin;
  readonly opening: Promise<Realm>;
  /** The warm-up run in this realm, once it has started. */
  practice: Promise<unknown> | null;
}

/**
 * Loads and warms up the next epoch's mechanism and creates its log while the current epoch still serves. Clients are
 * blocked during the switch, so it must not wait for the disk or the JIT compiler. The next epoch then uses the
 * preloaded realm and log.
 */
export class Rehearsal {
  readonly #parts: RehearsalParts;
  #realm: HeldRealm | null = null;
  #disk: { readonly epoch: number; readonly opening: Promise<Disk> } | null = null;
  #expiry: NodeJS.Timeout | undefined;
  /** The latest epoch that is running or about to run. */
  #running = 0;

  constructor(parts: RehearsalParts) {
    this.#parts = parts;
  }

  /**
   * Preloads the realm and the log. Concurrent calls are expected, because every node that is asked to migrate asks all
   * members.
   *
   * @throws HS-2007 to HS-2011 if the plugin fails.
   * @throws HS-2015 if it rejects the configuration.
   * @throws HS-2024 to HS-2027 if the log cannot be created.
   */
  async hold(plugin: AdmittedPlugin, epoch: Epoch): Promise<void> {
    // The request arrived after the migration had finished.
    if (epoch.number <= this.#running) return;
    const held = await this.#holdRealm(plugin, epoch);
    await this.#unlessLost(
      held,
      (held.practice ??= held.opening.then((realm) => realm.call('rehearse', practiceOf(epoch)))),
    );
    // Create a log only for the next epoch, so that a peer cannot fill the disk by naming others.
    if (epoch.number === this.#running + 1) await this.#holdDisk(epoch.number);
  }

  /**
   * Checks by a trial import that the mechanism can start with these entries.
   *
   * @throws HS-2053 if it cannot, and the errors of `check`.
   */
  async inherit(plugin: AdmittedPlugin, epoch: Epoch, entries: readonly KeyedValues[]): Promise<void> {
    if (!(await this.takes(plugin, epoch, { kind: 'keyed', entries }))) throw tooMuchFor(plugin.id);
  }

  /** Whether the mechanism can start the epoch with this state. Throws the errors of `check`. */
  async takes(plugin: AdmittedPlugin, epoch: Epoch, inheritance: Inheritance): Promise<boolean> {
    const held = await this.#holdRealm(plugin, epoch);
    const image = held.opening.then((realm) => imageFrom(realm, inheritance, initOf(epoch)));
    return (await this.#unlessLost(held, image)) !== null;
  }

  /**
   * Loads the mechanism and has it validate the configuration. Throws the errors of `preload`, except those for the
   * log.
   */
  async check(plugin: AdmittedPlugin, epoch: Epoch): Promise<void> {
    await this.#holdRealm(plugin, epoch);
  }

  /** Returns the preloaded realm if it holds this plugin, otherwise a new one. */
  async openRealm(plugin: AdmittedPlugin): Promise<Realm> {
    const held = this.#realm;
    if (held?.plugin !== plugin) return this.#parts.openRealm(plugin);
    this.#realm = null;
    return held.opening;
  }

  /** Returns the preloaded disk if it belongs to this epoch, otherwise opens the epoch's disk. */
  async openDisk(epoch: number): Promise<Disk> {
    this.#running = epoch;
    const held = this.#disk;
    if (held?.epoch !== epoch) return this.#parts.openDisk(epoch);
    this.#disk = null;
    return held.opening;
  }

  async drop(): Promise<void> {
    clearTimeout(this.#expiry);
    const disk = this.#disk;
    this.#disk = null;
    const reason = new HyperSyncError(
      codes.clusterStopped,
      'The migration for which the plugin was preloaded did not take place.',
    );
    const realm = this.#realm;
    this.#realm = null;
    await Promise.all([released(realm, reason), closed(disk?.opening)]);
  }

  async #holdRealm(plugin: AdmittedPlugin, epoch: Epoch): Promise<HeldRealm> {
    clearTimeout(this.#expiry);
    this.#expiry = setTimeout(() => void this.drop(), KEPT_MS).unref();
    const last = this.#realm;
    const held = last?.plugin === plugin ? last : { plugin, opening: this.#parts.openRealm(plugin), practice: null };
    this.#realm = held;
    // Avoid an unhandled rejection before the promise is awaited below.
    held.opening.catch(() => {});
    if (held !== last)
      await released(
        last,
        new HyperSyncError(codes.clusterStopped, 'The preloaded plugin was replaced for another migration.'),
      );
    const realm = await this.#unlessLost(held, held.opening);
    await checkConfig(plugin, realm, epoch.config, epoch.members.length);
    return held;
  }

  /**
   * Awaits `work`, and discards the realm if it fails. Configuration checks bypass this, because a rejected
   * configuration leaves the realm usable.
   */
  async #unlessLost<T>(held: HeldRealm, work: Promise<T>): Promise<T> {
    try {
      return await work;
    } catch (error) {
      if (this.#realm === held) this.#realm = null;
      await released(held, error as HyperSyncError);
      throw error;
    }
  }

  async #holdDisk(epoch: number): Promise<void> {
    if (epoch <= this.#running) return;
    const last = this.#disk;
    const held = last?.epoch === epoch ? last : { epoch, opening: this.#parts.openDisk(epoch) };
    this.#disk = held;
    held.opening.catch(() => {});
    if (held !== last) await closed(last?.opening);
    try {
      await held.opening;
    } catch (error) {
      if (this.#disk === held) this.#disk = null;
      throw error;
    }
  }
}

function practiceOf(epoch: Epoch): Uint8Array {
  const writer = new BorderWriter(Number.MAX_SAFE_INTEGER, 4096);
  encodeInit(writer, initOf(epoch), new Map());
  return writer.written();
}

function initOf({ number, members, config }: Epoch): MechanismInit {
  return { self: members[0]?.id ?? '', members, epoch: number, seed: 1, now: 0, config, applied: 0 };
}

async function released(held: HeldRealm | null, reason: HyperSyncError): Promise<void> {
  await held?.opening.then((realm) => realm.release(reason)).catch(() => {});
}

/** Closes an unused disk and ignores errors. */
async function closed(disk: Promise<Disk> | undefined): Promise<void> {
  await disk?.then((one) => one.close()).catch(() => {});
}
