import { codes, fromUtf8, HyperSyncError, isHyperSyncError, systemClock } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { MechanismFacts, RevocationList, TierId, TierManifest } from '@hypersync/manifest';
import type { SandboxCode } from '@hypersync/sandbox';
import {
  followNewestCatalog,
  loadGeneration,
  nodeFileSystem,
  openStore,
  type FileSystem,
  type VerifiedGeneration,
} from '@hypersync/store';
import type { TrustAnchor } from '@hypersync/trust';
import { admitPlugin, PLUGIN_FILES, type AdmittedPlugin } from './admission.ts';
import { followLicense, type FollowedLicense } from './follow-license.ts';
import { readNodeLimits, type NodeLimits } from './node-limits.ts';
import { Quarantines } from './quarantines.ts';

export const SANDBOX_FILES = { worker: 'worker.mjs', prelude: 'prelude.mjs' } as const;

/** A verified generation of an installation, with all its plugins ready to load. */
export interface Host {
  readonly generation: number;
  readonly tier: TierId;
  /** @internal The signed tier manifest of this installation. */
  readonly manifest: TierManifest;
  readonly runtimeVersion: string;
  /** The installed mechanisms, sorted by ID. */
  readonly mechanisms: readonly InstalledMechanism[];
  /**
   * Returns a mechanism's plugin.
   *
   * @throws HS-2012 if it is not installed; the hint lists those that are.
   * @throws HS-1212 if it was left out of the installation because it is quarantined.
   * @internal
   */
  plugin(mechanism: string): AdmittedPlugin;
  /**
   * The limits of the tier and the license. They follow a renewal of the license until the host is closed.
   * @internal
   */
  readonly limits: NodeLimits;
  /** @internal The license behind those limits. It is absent unless the installation is on this machine's disk. */
  readonly license?: FollowedLicense;
  /**
   * The vendor's recalls as this host knows them, including those that it learns of while the process runs.
   * @internal
   */
  readonly quarantines?: Quarantines;
  /** @internal Reads which generation a restart would open, without verifying it. Returns null if it is damaged. */
  activeGeneration?(): ActiveGeneration | null;
  /** Releases the generation so that `hyper-install prune` may remove it. Running clusters are not affected. */
  close(): void;
  /** @internal The verified code of the sandbox. */
  readonly parts: SandboxCode;
}

interface ActiveGeneration {
  readonly id: number;
  readonly mechanisms: readonly string[];
}

/** A summary of an installed mechanism plugin. */
export interface InstalledMechanism extends Pick<MechanismFacts, 'id' | 'title' | 'guarantee' | 'weight'> {
  readonly version: string;
  readonly interfaceVersion: string;
  readonly minNodes: number;
  /** The mechanism's own limit on cluster size; 0 means no limit. */
  readonly maxNodes: number;
}

/**
 * Verifies a generation, starting from the trust anchor, and admits its plugins. No plugin code runs here. A plugin is
 * evaluated when a node starts, from the verified bytes held in memory.
 *
 * @throws HS-2001 if there is no trust anchor.
 * @throws HS-12xx or HS-15xx (exit code 80) if verification fails.
 * @throws HS-2002 to HS-2006 if the runtime is incomplete or a plugin is not admitted.
 */
export async function openHost(options: {
  /** The absolute path of the installation. */
  readonly root: string;
  readonly anchor: TrustAnchor | null;
  /** The generation to open. The default is the one that `current` points to. */
  readonly generation?: number;
  /** @internal */
  readonly fs?: FileSystem;
  /** @internal The sandbox code. The default is `worker.mjs` and `prelude.mjs` of the verified runtime. */
  readonly parts?: SandboxCode;
}): Promise<Host> {
  checkOptions('openHost', options, {
    root: 'string',
    anchor: 'object|null',
    generation: 'number?',
    fs: 'object?',
    parts: 'object?',
  } satisfies OptionRules<typeof options>);
  const { root, anchor, generation, parts, fs = nodeFileSystem } = options;
  if (anchor === null)
    throw new HyperSyncError(
      codes.runtimeWithoutTrustAnchor,
      'This runtime has no trust anchor, because it was not published by a vendor.',
    );
  const newerCatalog = followNewestCatalog({ root, anchor, fs });
  const keptFiles = [...PLUGIN_FILES, ...Object.values(SANDBOX_FILES)];
  const verified = await loadGeneration({
    root,
    anchor,
    fs,
    keptFiles,
    ...(generation !== undefined && { generation }),
  });
  const { manifest, revocations, newestRevocations = revocations } = verified;
  const reload = async (): Promise<RevocationList | null> => (await newerCatalog())?.revocations ?? null;
  const quarantines = new Quarantines(manifest.runtime, newestRevocations, reload);
  const host = await admitGeneration(verified, parts ?? sandboxCodeOf(verified), quarantines);
  if (fs !== nodeFileSystem) return host;
  const unpin = pinGeneration(root, verified.id);
  const license = followLicense({ root, anchor, fs }, verified, host.limits);
  return {
    ...host,
    get limits() {
      return license.limits();
    },
    license,
    activeGeneration: () => readActiveGeneration(root),
    close: () => {
      license.stop();
      unpin();
    },
  };
}

function readActiveGeneration(root: string): ActiveGeneration | null {
  const { generations } = openStore({ root, fs: nodeFileSystem, clock: systemClock }).state();
  const lock = generations.find(({ current }) => current)?.lock ?? null;
  return lock && { id: lock.generation, mechanisms: Object.keys(lock.plugins) };
}

/**
 * Locks the generation against `hyper-install prune`. A user without write access to the installation cannot take the
 * lock. The host then runs without it, since the verified bytes are already in memory.
 */
function pinGeneration(root: string, generation: number): () => void {
  try {
    return openStore({ root, fs: nodeFileSystem, clock: systemClock }).use(generation);
  } catch (error) {
    if (isHyperSyncError(error)) throw error;
    return () => {};
  }
}

/** Builds a host from a verified generation. This is the second half of `openHost`. */
export async function admitGeneration(
  verified: Pick<VerifiedGeneration, 'id' | 'manifest' | 'plugins' | 'license' | 'licenseKeys' | 'latestSignedTime'>,
  parts: SandboxCode,
  quarantines?: Quarantines,
): Promise<Host> {
  const { manifest } = verified;
  const plugins = new Map<string, AdmittedPlugin>();
  for (const [id, plugin] of verified.plugins) {
    const assertLoadable = async (): Promise<void> => quarantines?.assertLoadable(plugin.entry);
    plugins.set(id, {
      ...admitPlugin(plugin, manifest.runtime.interfaceRange),
      assertLoadable,
    });
  }
  const mechanisms = [...plugins.values()].map(summaryOf).sort((a, b) => (a.id < b.id ? -1 : 1));
  return {
    generation: verified.id,
    tier: manifest.tier,
    manifest,
    runtimeVersion: manifest.runtime.version,
    mechanisms,
    limits: await readNodeLimits(verified),
    ...(quarantines === undefined ? {} : { quarantines }),
    parts,
    close: () => {},
    plugin(mechanism) {
      const plugin = plugins.get(mechanism);
      if (plugin !== undefined) return plugin;
      const listed = manifest.plugins.find((entry) => entry.mechanism.id === mechanism);
      if (listed !== undefined) quarantines?.assertNotKnown(listed);
      throw new HyperSyncError(
        codes.mechanismNotInstalled,
        `The mechanism ${JSON.stringify(mechanism.slice(0, 64))} is not installed.`,
        {
          hint: `The installed mechanisms are: ${mechanisms.map(({ id }) => id).join(', ')}.`,
          details: { mechanism, installed: mechanisms.map(({ id }) => id) },
        },
      );
    },
  };
}

/** Takes the worker and the prelude from the verified bytes, so that the code that runs is the code that was hashed. */
export function sandboxCodeOf({
  runtimeFiles,
  manifest,
}: Pick<VerifiedGeneration, 'runtimeFiles' | 'manifest'>): SandboxCode {
  const text = (path: string): string => {
    const bytes = runtimeFiles.get(path);
    if (bytes === undefined) {
      throw new HyperSyncError(
        codes.runtimeIncomplete,
        `Runtime ${manifest.runtime.name} ${manifest.runtime.version} does not contain ${path}.`,
      );
    }
    return fromUtf8(bytes);
  };
  return { worker: text(SANDBOX_FILES.worker), prelude: text(SANDBOX_FILES.prelude) };
}

function summaryOf({ entry }: AdmittedPlugin): InstalledMechanism {
  const { id, title, guarantee, weight } = entry.mechanism;
  const { minNodes, maxNodes } = entry.profile;
  return {
    id,
    title,
    guarantee,
    weight,
    version: entry.version,
    interfaceVersion: entry.interfaceVersion,
    minNodes,
    maxNodes,
  };
}
