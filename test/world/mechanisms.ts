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
  /** Turns mechanisms into those of another release. */
  readonly builds?: Readonly<Record<string, Build>>;
}

export interface Build {
  readonly plugin?: (plugin: MechanismPlugin) => MechanismPlugin;
  /** Overrides defaults. Null removes one. */
  readonly defaults?: Readonly<Record<string, string | number | boolean | null>>;
}

/** Loads this repository's mechanisms with a tier's configuration. It reads files, so call it outside a simulation. */
export async function mechanismsAt(ids: readonly string[], tuning: Tuning = {}): Promise<Installed> {
  const all = await Promise.all([...new Set(ids)].map((id) => load(id, tuning.builds?.[id])));
  const plugins = new Map(all.map(({ plugin }) => [plugin.descriptor.id, plugin]));
  return {
    host: await fixtureHost(all.map(({ made }) => tuned(made, tuning))),
    plugins,
  };
}

function tuned(
  made: PluginFixture,
  { shortLogs = false, smallParts = false, realDurations = false, builds }: Tuning,
): PluginFixture {
  return {
    ...made,
    edit: (original) => {
      const entry = made.edit!(original);
      const config = realDurations ? entry.config : quick(entry.config);
      const { id } = made.descriptor;
      const tunings = { ...(shortLogs && SHORT_LOGS[id]), ...(smallParts && SMALL_PARTS[id]) };
      const all = Object.entries({ ...config, ...tunings, ...builds?.[id]?.defaults });
      return { ...entry, config: Object.fromEntries(all.filter(([, value]) => value !== null)) };
    },
  };
}

async function load(id: string, build: Build = {}): Promise<{ made: PluginFixture; plugin: MechanismPlugin }> {
  const { profile } = catalog.mechanisms.find((mechanism) => mechanism.id === id)!;
  const config = effectiveConfig(catalog, 'qm-venture', id);
  const { source } = await realMechanism(id);
  const original = await importPlugin(source);
  const plugin = build.plugin?.(original) ?? original;
  return { made: { source, descriptor: plugin.descriptor, edit: (entry) => ({ ...entry, config, profile }) }, plugin };
}

function quick<T extends Readonly<Record<string, unknown>>>(config: T): T {
  const times = Object.entries(config).filter(([key, value]) => key.endsWith('Ms') && Number(value) >= 100);
  return { ...config, ...Object.fromEntries(times.map(([key, value]) => [key, Math.ceil(Number(value) / 5)])) };
}
