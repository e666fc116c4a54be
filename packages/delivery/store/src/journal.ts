import {
  canonicalJsonBytes,
  isHyperSyncError,
  isSha512Hex,
  parseJson,
  type Clock,
  type Sha512Hex,
} from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { isReplaced, readError } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import type { Layout } from './layout.ts';
import { removeTree } from './tree.ts';

/** The journal entry of a transaction. It is durable before the transaction has any visible effect. */
export interface Intent {
  /** The command name, for messages. */
  readonly action: string;
  readonly kind: 'commit' | 'switch';
  readonly started: string;
  /** The generation to write or activate, or 0 for none. */
  readonly generation: number;
  /** The trees that the transaction adds. Recovery removes them if `current` was not switched. */
  readonly trees: readonly Sha512Hex[];
}

const MAX_BYTES = 64 * 1024;
const pathOf = (layout: Layout): string => `${layout.journal}/pending.json`;

/** Writes the intent, and returns the paths to fsync before the transaction's first visible effect. */
export function writeIntent(
  fs: FileSystem,
  layout: Layout,
  clock: Clock,
  { action, kind, generation, trees }: Omit<Intent, 'started'>,
): readonly string[] {
  const started = new Date(clock.now()).toISOString();
  const path = pathOf(layout);
  const entry = { schemaVersion: 1, kind: 'intent', action, step: kind, generation, trees: [...trees], started };
  fs.writeFile(path, canonicalJsonBytes(entry), 0o644);
  return [path, layout.journal];
}

/** Removes the intent without an fsync. If it reappears after a power loss, recovery finds nothing left to do. */
export function endIntent(fs: FileSystem, layout: Layout): void {
  removeTree(fs, pathOf(layout));
}

/**
 * Reads the pending intent, if any. A torn entry yields `unreadable` and means that the transaction had no effect yet,
 * because effects start only after the entry and its directory are fsynced.
 */
export function readIntent(fs: FileSystem, layout: Layout): Intent | 'unreadable' | null {
  const path = pathOf(layout);
  let bytes: Uint8Array;
  try {
    if (fs.stat(path) === null) return null;
    bytes = fs.readFile(path, MAX_BYTES);
  } catch (thrown) {
    if (isReplaced(thrown)) return 'unreadable';
    throw readError(thrown, `Reading the journal ${path}`);
  }
  try {
    return parseIntent(bytes, path);
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return 'unreadable';
    throw thrown;
  }
}

function parseIntent(bytes: Uint8Array, source: string): Intent | 'unreadable' {
  const value = parseJson(bytes, { maxBytes: MAX_BYTES, maxDepth: 4, source });
  if (!isObject(value)) return 'unreadable';
  const { action, step, started, generation, trees } = value;
  if (typeof action !== 'string' || typeof started !== 'string') return 'unreadable';
  if (step !== 'commit' && step !== 'switch') return 'unreadable';
  if (
    typeof generation !== 'number' ||
    !Number.isSafeInteger(generation) ||
    !Array.isArray(trees) ||
    !trees.every(isSha512Hex)
  )
    return 'unreadable';
  return { action, kind: step, started, generation, trees };
}
