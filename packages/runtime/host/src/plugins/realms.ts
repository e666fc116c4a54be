import { availableParallelism } from 'node:os';
import { errorFrom, type HyperSyncError } from '@hypersync/base';
import { memoryLimit } from '@hypersync/base/memory-limit';
import { limitsForState, PluginWorker, type PluginLimits, type Realm, type SandboxCode } from '@hypersync/sandbox';
import { checkModule, type AdmittedPlugin } from './admission.ts';

/** Creates sandbox realms and owns the worker threads that they run in. */
export interface RealmSource {
  /**
   * Evaluates the plugin in a new realm.
   *
   * @param stateBytes The state for which the realm needs room.
   * @throws HS-1212 if the plugin is quarantined.
   * @throws HS-2007 to HS-2011 if the plugin fails to load.
   */
  open(this: void, plugin: AdmittedPlugin, stateBytes?: number): Promise<Realm>;
  /** Terminates all realms that are still open. A source with a worker for each realm opens no more afterwards. */
  end(reason: HyperSyncError): Promise<void>;
  /** The recommended number of realms to open concurrently. */
  readonly concurrency: number;
}

/**
 * Creates a source of realms.
 *
 * @param overrides Limits that apply whatever the size of the state.
 * @param workers `per-node` starts a worker for each realm, so that a fault affects only that realm. `shared` uses one
 * worker for all, which starts faster and has the limits of its first realm.
 * @param processBytes The memory limit of the process.
 */
export function realmSource(
  parts: SandboxCode,
  overrides: Partial<PluginLimits>,
  workers: 'per-node' | 'shared',
  processBytes: number = memoryLimit(),
): RealmSource {
  const start = (stateBytes: number): PluginWorker =>
    new PluginWorker(parts, { ...limitsForState(stateBytes, processBytes), ...overrides }, processBytes);
  if (workers === 'shared') return sharedWorker(start, { keepIdle: false });
  const open = new Set<PluginWorker>();
  let ended: HyperSyncError | null = null;
  const end = async (worker: PluginWorker, reason: HyperSyncError): Promise<void> => {
    open.delete(worker);
    await worker.terminate(reason);
  };
  return {
    concurrency: Math.max(2, availableParallelism()),
    async end(reason) {
      ended = reason;
      await Promise.all([...open].map((worker) => end(worker, reason)));
    },
    async open(plugin, stateBytes = 0) {
      if (ended !== null) throw ended;
      const worker = start(stateBytes);
      open.add(worker);
      try {
        const realm = await load(worker, plugin);
        return { call: realm.call, release: (reason) => end(worker, reason) };
      } catch (error) {
        await end(worker, errorFrom(error));
        throw error;
      }
    },
  };
}

async function load(worker: PluginWorker, plugin: AdmittedPlugin): Promise<Realm> {
  await plugin.assertLoadable?.();
  const realm = await worker.open(plugin.id, plugin.module);
  await checkModule(plugin, realm);
  return realm;
}

/**
 * Creates a source whose one worker outlives its realms, for running clusters one after another. Call `end` after the
 * last.
 */
export function reusableRealmSource(parts: SandboxCode, limits: PluginLimits): RealmSource {
  return sharedWorker(() => new PluginWorker(parts, limits), { keepIdle: true });
}

/**
 * Keeps one worker while any of its realms is in use, or until `end` with `keepIdle`. It replaces a terminated worker.
 */
function sharedWorker(start: (stateBytes: number) => PluginWorker, { keepIdle }: { keepIdle: boolean }): RealmSource {
  let worker: PluginWorker | null = null;
  let users = 0;
  return {
    concurrency: 1,
    end: async (reason) => worker?.terminate(reason),
    async open(plugin, stateBytes = 0) {
      if (worker === null || worker.ended !== null) {
        worker = start(stateBytes);
        users = 0;
      }
      const mine = worker;
      users++;
      const realm = await load(mine, plugin);
      return {
        call: realm.call,
        release: async (reason) => {
          await realm.release(reason);
          if (mine === worker && --users === 0 && !keepIdle) await mine.terminate(reason);
        },
      };
    },
  };
}
