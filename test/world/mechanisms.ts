import type { MechanismPlugin } from '@hypersync/interface';
import { effectiveConfig, loadCatalog } from '@hypersync/manifest';
import type { Host } from '../../packages/runtime/host/src/plugins/host.ts';
import { fixtureHost, type PluginFixture } from '../../packages/runtime/host/test/fixture-host.ts';
import { realMechanism } from '../../packages/runtime/host/test/real-mechanism.ts';
import { importPlugin } from '../../packages/runtime/host/test/unsandboxed.ts';

const catalog = loadCatalog();

export const MECHANISMS: readonly string[] = catalog.mechanisms.map(({ id }) => id).sort();

/** For each total-order mechanism, the settings with which it keeps the least of its log. */
const SHORT_LOGS: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  raft: { retainedBytes: 0 },
  paxos: { retainedBytes: 0 },
  pbft: { checkpointInterval: 8, checkpointRetention: 1 },
  'simple-bft': {},
  tendermint: {},
  hotstuff: {},
  'proof-of-stake': {},
};

const SMALL_PARTS: typeof SHORT_LOGS = {
  crdt: { maxPartBytes: 4096 },
  'merkle-tree': { maxPartBytes: 4096 },
  'vector-clock': { maxBatchBytes: 4096 },
};

export const ORDERED: readonly string[] = Object.keys(SHORT_LOGS);

/** The plugins installed on every simulated node. */
export interface Installed {
  readonly host: Host;
  readonly plugins: ReadonlyMap<string, MechanismPlugin>;
}

export interface Tuning {
  /** Makes the mechanisms keep as little of their logs as they can, so that a member that lags needs a snapshot. */
  readonly shortLogs?: boolean;
  /** Makes the mechanisms that hold their own state transfer it in the smallest parts that they allow. */
  readonly smallParts?: boolean;
  /** Keeps the durations of the tier. Otherwise each is divided by five. */
  readonly realDurations?: boolean;
}

/** Loads this repository's mechanisms with a tier's configuration. It reads files, so call it outside a simulation. */
export async function mechanismsAt(ids: readonly string[], tuning: Tuning = {}): Promise<Installed> {
  const all = await Promise.all([...new Set(ids)].map(load));
  const plugins = new Map(all.map(({ plugin }) => [plugin.descriptor.id, plugin]));
  return {
    host: await fixtureHost(all.map(({ made }) => tuned(made, tuning))),
    plugins,
  };
}

function tuned(
  made: PluginFixture,
  { shortLogs = false, smallParts = false, realDurations = false }: Tuning,
): PluginFixture {
  return {
    ...made,
    edit: (original) => {
      const entry = made.edit!(original);
      const config = realDurations ? entry.config : quick(entry.config);
      const { id } = made.descriptor;
      return { ...entry, config: { ...config, ...(shortLogs && SHORT_LOGS[id]), ...(smallParts && SMALL_PARTS[id]) } };
    },
  };
}

async function load(id: string): Promise<{ made: PluginFixture; plugin: MechanismPlugin }> {
  const { profile } = catalog.mechanisms.find((mechanism) => mechanism.id === id)!;
  const config = effectiveConfig(catalog, 'qm-venture', id);
  const made: PluginFixture = { ...(await realMechanism(id)), edit: (entry) => ({ ...entry, config, profile }) };
  return { made, plugin: await importPlugin(made.source) };
}

function quick<T extends Readonly<Record<string, unknown>>>(config: T): T {
  const times = Object.entries(config).filter(([key, value]) => key.endsWith('Ms') && Number(value) >= 100);
  return { ...config, ...Object.fromEntries(times.map(([key, value]) => [key, Math.ceil(Number(value) / 5)])) };
}
