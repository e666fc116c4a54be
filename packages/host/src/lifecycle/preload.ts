import { codes, HyperSyncError } from '@hypersync/base';
import { BorderWriter, encodeInit, type Inheritance, type KeyedValues, type MechanismInit } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';
import { imageFrom, tooMuchFor } from '../epoch/state-import.ts';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import { checkConfig } from '../plugins/config.ts';
import type { Realm } from '../sandbox/plugin-worker.ts';
import type { Disk } from '../storage/disk.ts';

/** What was made ready for an epoch that does not come is given up after so long. */
const KEPT_MS = 60_000;

export interface RehearsalParts {
  readonly openRealm: (plugin: AdmittedPlugin) => Promise<Realm>;
  readonly openDisk: (epoch: number) => Promise<Disk>;
}

interface HeldRealm {
  readonly plugin: AdmittedPlugin;
  readonly opening: Promise<Realm>;
  /** Its members have decided something among themselves. */
  practice: Promise<unknown> | null;
}

/**
 * Loads the next epoch's mechanism, has it decide something for practice, and makes its log, while the present one still works: clients wait
 * out the switch, so it should wait neither for a disk nor for a compiler. What was rehearsed is what runs.
 */
export class Rehearsal {
  readonly #parts: RehearsalParts;
  #realm: HeldRealm | null = null;
  #disk: { readonly epoch: number; readonly opening: Promise<Disk> } | null = null;
  #expiry: NodeJS.Timeout | undefined;
  /** The latest epoch that runs, or is about to. */
  #running = 0;

  constructor(parts: RehearsalParts) {
    this.#parts = parts;
  }

  /**
   * May be called again while it runs: everybody who is asked for a migration asks everybody. Throws HS-2007 to HS-2011 where the plugin
   * does not load or work, HS-2015 where it refuses its configuration, HS-2024 to HS-2027 for the disk.
   */
  async hold(plugin: AdmittedPlugin, epoch: Epoch): Promise<void> {
    // The question took longer than the migration.
    if (epoch.number <= this.#running) return;
    const held = await this.#holdRealm(plugin, epoch);
    await this.#unlessLost(
      held,
      (held.practice ??= held.opening.then((realm) => realm.call('rehearse', practiceOf(epoch)))),
    );
    // Only the next one: whoever asks for others must not fill the disk.
    if (epoch.number === this.#running + 1) await this.#holdDisk(epoch.number);
  }

  /** Has the mechanism take over what it would begin the epoch with: after the end of the present one there is no way back. Throws HS-2053, and as `hold`. */
  async inherit(plugin: AdmittedPlugin, epoch: Epoch, entries: readonly KeyedValues[]): Promise<void> {
    if (!(await this.takes(plugin, epoch, { kind: 'keyed', entries }))) throw tooMuchFor(plugin.id);
  }

  /** Whether the mechanism can begin the epoch with that. Throws as `check`. */
  async takes(plugin: AdmittedPlugin, epoch: Epoch, inheritance: Inheritance): Promise<boolean> {
    const held = await this.#holdRealm(plugin, epoch);
    const image = held.opening.then((realm) => imageFrom(realm, inheritance, initOf(epoch)));
    return (await this.#unlessLost(held, image)) !== null;
  }

  /** Loads the mechanism and asks it about its configuration. Throws as `hold`, but for the disk. */
  async check(plugin: AdmittedPlugin, epoch: Epoch): Promise<void> {
    await this.#holdRealm(plugin, epoch);
  }

  /** The realm that was rehearsed with, or a fresh one. */
  async openRealm(plugin: AdmittedPlugin): Promise<Realm> {
    const held = this.#realm;
    if (held?.plugin !== plugin) return this.#parts.openRealm(plugin);
    this.#realm = null;
    return held.opening;
  }

  /** The log that was made for this epoch, or whatever it has. */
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
    const reason = new HyperSyncError(codes.clusterStopped, 'The migration that it was loaded for did not come.');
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
    // Whoever waits for it is told; until then nobody does.
    held.opening.catch(() => {});
    if (held !== last)
      await released(last, new HyperSyncError(codes.clusterStopped, 'Another migration came in its place.'));
    const realm = await this.#unlessLost(held, held.opening);
    await checkConfig(plugin, realm, epoch.config, epoch.members.length);
    return held;
  }

  /** A realm that failed is no use to anybody; one whose plugin refused a configuration is. */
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

/** Nobody needs it: neither does it matter how it fails. */
async function closed(disk: Promise<Disk> | undefined): Promise<void> {
  await disk?.then((one) => one.close()).catch(() => {});
}
