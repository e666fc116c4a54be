import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Selection } from '@hypersync/api';
import { codes, HyperSyncError, LIMITS, parseJson } from '@hypersync/base';
import { anyText, flag, isObject, number, record } from '@hypersync/base/shape';
import { hasSystemCode } from '@hypersync/base/system-error';
import { clusterFileOf, readClusterFile, storedMechanism } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import { dataDirOf, nodesDirOf, writeDurably } from './data-directory.ts';

const FILE = 'selection.json';

const isSetting = (value: unknown): boolean => anyText(value) || number(value) || flag(value);
const isSelection = record<Selection>({
  mechanism: anyText,
  config: (config): config is Selection['config'] => isObject(config) && Object.values(config).every(isSetting),
});

/** Returns the mechanism that the configuration names; null if there is none. */
export function configuredSelection({ protocol: { type, config } }: NodeConfiguration): Selection | null {
  return type === null ? null : { mechanism: type, config: config as Selection['config'] };
}

/**
 * Returns the mechanism to start with: the one named in the configuration, else the one selected for this node, else
 * that of the cluster that the node remembers, else the one selected for its installation, else the default. Returns
 * null if the node must wait for a selection.
 */
export async function initialSelection(
  root: string | null,
  configuration: NodeConfiguration,
): Promise<Selection | null> {
  const { nodeId, protocol, identity } = configuration;
  const configured = configuredSelection(configuration);
  if (configured !== null && protocol.isDefault !== true) return configured;
  const dataDir = dataDirOf(root, configuration);
  const own = readSelection(dataDir);
  if (own !== null) return own;
  const { found } = await readClusterFile(clusterFileOf({ dataDir, ...identity }));
  if (found !== null) return { mechanism: found.mechanism, config: {} };
  const shared = readSelection(nodesDirOf(root));
  if (shared !== null) return { ...shared, config: { ...shared.config, ...protocol.config } as Selection['config'] };
  if (configured !== null) return configured;
  const stored = await storedMechanism(dataDir, nodeId);
  return stored === null ? null : { mechanism: stored, config: {} };
}

/** Reads the mechanism selected for a cluster that has not formed; null if there is none. */
function readSelection(dataDir: string): Selection | null {
  const source = join(dataDir, FILE);
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(source);
  } catch (thrown) {
    if (hasSystemCode(thrown, 'ENOENT')) return null;
    throw new HyperSyncError(codes.fileUnreadable, `${source} cannot be read: ${(thrown as Error).message}.`, {
      cause: thrown,
    });
  }
  const selection: unknown = parseJson(bytes, { maxBytes: LIMITS.configBytes, maxDepth: 4, source });
  if (isSelection(selection)) return selection;
  throw new HyperSyncError(codes.storageCorrupt, `${source} does not name a mechanism and its settings.`, {
    hint: 'Delete the file, and run hypersync select again.',
  });
}

/** Stores a selection atomically and durably, because the caller then acknowledges it. Throws if that fails. */
export function writeSelection(dataDir: string, selection: Selection): void {
  writeDurably(dataDir, FILE, JSON.stringify(selection));
}
