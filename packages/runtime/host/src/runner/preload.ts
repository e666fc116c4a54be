import { isDeepStrictEqual } from 'node:util';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { Inheritance, KeyedValues } from '@hypersync/interface';
import { rehearse, type Realm } from '@hypersync/sandbox';
import type { Disk } from '@hypersync/storage';
import type { Epoch } from '../epoch/epoch.ts';
import { mechanismConfigOf } from '../epoch/features.ts';
import { formatOf } from '../epoch/format.ts';
import { settingsToRun } from '../epoch/settings.ts';
import { importError, importState, inheritedBytes, initOf } from '../epoch/state-import.ts';
import { kindOf } from '../epoch-kinds/kind-of.ts';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import { checkConfig } from '../plugins/config.ts';

const onReleaseFailed = bestEffortErrorHandler('Releasing a preloaded sandbox or disk');

/** How long preloaded resources are kept for an epoch that does not start. */
const EXPIRY_MS = 60_000;

export interface PreloaderDeps {
  readonly openRealm: (plugin: AdmittedPlugin, stateBytes?: number) => Promise<Realm>;
  readonly openDisk: (epoch: number) => Promise<Disk>;
}

interface PreloadedRealm {
  readonly plugin: AdmittedPlugin;
  /** The state for which the realm has room. */
  readonly stateBytes: number;
  readonly opening: Promise<Realm>;
  /** The checks and warm-ups that have started in this realm, by their purpose, settings and versions. */
  readonly rehearsals: Map<string, Promise<void>>;
}

export interface PreloadOptions {
  readonly keepsLog?: boolean;
  /**
   * The epoch that this node runs. If it is given and the next epoch differs from it, the plugin is checked instead of
   * only warmed up.
   */
  readonly current?: Epoch | undefined;
}

/**
 * Loads and checks the next epoch's mechanism and creates its log while the current epoch still serves. Clients are
 * blocked during the switch, so it must not wait for the disk or the JIT compiler. The next epoch then uses the
 * preloaded realm and log.
 */
export class Preloader {
  readonly #deps: PreloaderDeps;
  #realm: PreloadedRealm | null = null;
  #disk: { readonly epoch: number; readonly opening: Promise<Disk> } | null = null;
  /** The checks that are using the realm. They all have the same plugin. */
  readonly #reservations = new Map<Promise<unknown>, AdmittedPlugin>();
  #expiry: NodeJS.Timeout | undefined;
  /** The latest epoch that is running or about to run. */
  #running = 0;
  #closed: HyperSyncError | null = null;

  constructor(deps: PreloaderDeps) {
    this.#deps = deps;
  }

  /**
   * Preloads the realm and the log. Concurrent calls are expected, because every node that is asked to migrate asks all
   * members.
   *
   * @throws HS-2007 to HS-2011 if the plugin fails, or HS-2099 if it fails its check.
   * @throws HS-2015 if it rejects the configuration.
   * @throws HS-2024 to HS-2027 if the log cannot be created.
   */
  async preload(
    plugin: AdmittedPlugin,
    epoch: Epoch,
    { keepsLog = false, current }: PreloadOptions = {},
  ): Promise<void> {
    // The request arrived after the migration had finished.
    if (epoch.number <= this.#running) return;
    await this.#reserve(plugin, async () => {
      const preloaded = await this.#preloadRealm(plugin, epoch);
      const needsCheck = current !== undefined && !runsAlike(current, epoch);
      const key = JSON.stringify([needsCheck, mechanismConfigOf(epoch), epoch.featureVersion, epoch.format]);
      const { rehearsals, opening } = preloaded;
      const rehearsal =
        rehearsals.get(key) ??
        (needsCheck
          ? this.#checkChange(preloaded, current, epoch)
          : opening.then((realm) => rehearseEpoch(plugin, realm, epoch, 'warm-up')));
      rehearsals.set(key, rehearsal);
      await this.#discardOnError(preloaded, rehearsal);
    });
    // Create a log only for the next epoch, so that a peer cannot fill the disk by naming others.
    if (!keepsLog && epoch.number === this.#running + 1) await this.#preloadDisk(epoch.number);
  }

  /**
   * Checks by a trial import that the mechanism can start with these entries.
   *
   * @throws HS-2053 if it cannot, and the errors of `check`.
   */
  async requireImport(plugin: AdmittedPlugin, epoch: Epoch, entries: readonly KeyedValues[]): Promise<void> {
    if (!(await this.canImport(plugin, epoch, { kind: 'keyed', entries }))) throw importError(plugin.id);
  }

  /** Whether the mechanism can start the epoch with this state. Throws the errors of `check`. */
  async canImport(plugin: AdmittedPlugin, epoch: Epoch, inheritance: Inheritance): Promise<boolean> {
    return this.#reserve(plugin, async () => {
      const preloaded = await this.#preloadRealm(plugin, epoch, inheritedBytes(inheritance));
      const image = preloaded.opening.then(async (realm) =>
        importState(realm, inheritance, await initOf(plugin, realm, epoch)),
      );
      return (await this.#discardOnError(preloaded, image)) !== null;
    });
  }

  /**
   * Loads the mechanism and has it validate the configuration. Throws the errors of `preload`, except those for the
   * log.
   */
  async check(plugin: AdmittedPlugin, epoch: Epoch): Promise<void> {
    await this.#reserve(plugin, () => this.#preloadRealm(plugin, epoch));
  }

  /** Returns the preloaded realm if it holds this plugin and has room for the state, otherwise a new one. */
  async openRealm(plugin: AdmittedPlugin, stateBytes = 0): Promise<Realm> {
    const preloaded = this.#realm;
    if (preloaded?.plugin !== plugin || preloaded.stateBytes < stateBytes)
      return this.#deps.openRealm(plugin, stateBytes);
    this.#realm = null;
    return preloaded.opening;
  }

  /** Opens the log that an epoch uses. It may be preloaded for that epoch, or for one that this node has skipped. */
  async openDisk(epoch: number, logEpoch = epoch): Promise<Disk> {
    this.#running = epoch;
    const preloaded = this.#disk;
    if (preloaded === null || preloaded.epoch > epoch) return this.#deps.openDisk(logEpoch);
    this.#disk = null;
    if (preloaded.epoch === logEpoch) return preloaded.opening;
    await closeDisk(preloaded.opening);
    return this.#deps.openDisk(logEpoch);
  }

  /** Releases what is preloaded, and refuses later requests, which peers may send until the transport has closed. */
  close(reason: HyperSyncError): Promise<void> {
    this.#closed = reason;
    return this.drop();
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
    await Promise.all([releaseRealm(realm, reason), closeDisk(disk?.opening)]);
  }

  /**
   * Checks the plugin with the next epoch's settings. If the running plugin also fails the check with its current
   * settings, the failure is ignored, so that it cannot block a change of settings.
   */
  async #checkChange(preloaded: PreloadedRealm, current: Epoch, next: Epoch): Promise<void> {
    try {
      await this.#check(preloaded, next);
    } catch (thrown) {
      if (current.mechanism !== next.mechanism || errorFrom(thrown).code !== codes.pluginCheckFailed) throw thrown;
      const [asItIs] = await Promise.allSettled([this.#check(preloaded, current)]);
      if (asItIs.status === 'fulfilled') throw thrown;
    }
  }

  /**
   * Under total order, the check also warms up the realm that will serve. A mechanism with its own state gets another
   * realm, so that no key of the check can stay in a variable of its module.
   */
  async #check({ plugin, opening }: PreloadedRealm, epoch: Epoch): Promise<void> {
    if (kindOf(plugin.descriptor).hasLog) return rehearseEpoch(plugin, await opening, epoch, 'check');
    const realm = await this.#deps.openRealm(plugin);
    try {
      await rehearseEpoch(plugin, realm, epoch, 'check');
    } finally {
      await realm.release(new HyperSyncError(codes.clusterStopped, 'The check has finished.')).catch(onReleaseFailed);
    }
  }

  /** Runs `work` once no check of another plugin is in progress, because each would replace the other's realm. */
  async #reserve<T>(plugin: AdmittedPlugin, work: () => Promise<T>): Promise<T> {
    while (this.#reservations.values().some((other) => other !== plugin))
      await Promise.allSettled(this.#reservations.keys());
    const running = work();
    this.#reservations.set(running, plugin);
    try {
      return await running;
    } finally {
      this.#reservations.delete(running);
    }
  }

  async #preloadRealm(plugin: AdmittedPlugin, epoch: Epoch, storedBytes = 0): Promise<PreloadedRealm> {
    if (this.#closed !== null) throw this.#closed;
    clearTimeout(this.#expiry);
    this.#expiry = setTimeout(() => void this.drop(), EXPIRY_MS).unref();
    const last = this.#realm;
    const stateBytes = kindOf(plugin.descriptor).capacity(plugin.descriptor, epoch, storedBytes);
    const isReusable = last?.plugin === plugin && last.stateBytes >= stateBytes;
    const preloaded = isReusable
      ? last
      : {
          plugin,
          stateBytes,
          opening: this.#deps.openRealm(plugin, stateBytes),
          rehearsals: new Map<string, Promise<void>>(),
        };
    this.#realm = preloaded;
    // Avoid an unhandled rejection before the promise is awaited below.
    preloaded.opening.catch(() => {});
    if (preloaded !== last)
      await releaseRealm(
        last,
        new HyperSyncError(codes.clusterStopped, 'The preloaded plugin was replaced for another migration.'),
      );
    const realm = await this.#discardOnError(preloaded, preloaded.opening);
    await checkConfig(plugin, realm, await settingsToRun(plugin, realm, epoch), epoch.members.length);
    return preloaded;
  }

  /**
   * Awaits `work`, and discards the realm if it fails. Configuration checks bypass this, because a rejected
   * configuration leaves the realm usable.
   */
  async #discardOnError<T>(preloaded: PreloadedRealm, work: Promise<T>): Promise<T> {
    try {
      return await work;
    } catch (error) {
      if (this.#realm === preloaded) this.#realm = null;
      await releaseRealm(preloaded, errorFrom(error));
      throw error;
    }
  }

  async #preloadDisk(epoch: number): Promise<void> {
    if (this.#closed !== null) throw this.#closed;
    if (epoch <= this.#running) return;
    const last = this.#disk;
    const preloaded = last?.epoch === epoch ? last : { epoch, opening: this.#deps.openDisk(epoch) };
    this.#disk = preloaded;
    // Avoid an unhandled rejection before the promise is awaited below.
    preloaded.opening.catch(() => {});
    if (preloaded !== last) await closeDisk(last?.opening);
    try {
      await preloaded.opening;
    } catch (error) {
      if (this.#disk === preloaded) this.#disk = null;
      throw error;
    }
  }
}

/** Whether two epochs have the same mechanism, settings and format, as they do when only the members change. */
function runsAlike(a: Epoch, b: Epoch): boolean {
  return a.mechanism === b.mechanism && formatOf(a) === formatOf(b) && isDeepStrictEqual(a.config, b.config);
}

async function rehearseEpoch(
  plugin: AdmittedPlugin,
  realm: Realm,
  epoch: Epoch,
  purpose: 'check' | 'warm-up',
): Promise<void> {
  await rehearse(realm, await initOf(plugin, realm, epoch), purpose);
}

async function releaseRealm(preloaded: PreloadedRealm | null, reason: HyperSyncError): Promise<void> {
  // A failure to open the realm was thrown to the caller of `preload`, and leaves nothing to release.
  const realm = await preloaded?.opening.catch(() => null);
  try {
    await realm?.release(reason);
  } catch (thrown) {
    onReleaseFailed(thrown);
  }
}

/** Closes an unused disk, if it could be opened. */
async function closeDisk(disk: Promise<Disk> | undefined): Promise<void> {
  // A failure to open the disk was thrown to the caller of `preload`, and leaves nothing to close.
  const opened = await disk?.catch(() => null);
  await opened?.close().catch(onReleaseFailed);
}
