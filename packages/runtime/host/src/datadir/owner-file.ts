/**
 * @file The `node` file of a data directory, which names its owner and, from version 2 on, its feature version.
 *
 * Release 0.1.0 knows of no feature versions, but it reads this file before any other state, and stops if it does not
 * hold the node's ID: "FILE says that this is the data of CONTENT, not of ID." The content is worded for that sentence.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { FEATURE_VERSION } from '../epoch/epoch.ts';
import { readDurable, writeDurably } from '../storage/durable-file.ts';

const MAX_BYTES = 256;
const VERSIONED = /\(node (\S+) at feature version (\d+);/;

function contentOf(self: NodeId, featureVersion: number): string {
  if (featureVersion === 1) return self;
  return `a newer HyperSync release (node ${self} at feature version ${featureVersion}; run hyper-install upgrade)`;
}

/**
 * Checks the owner of a data directory, or claims a new one. Returns a function that durably sets its feature version.
 *
 * @throws HS-2051 if it belongs to another node.
 * @throws HS-2025 if its feature version is too new.
 */
export async function claimDirectory(file: string, self: NodeId): Promise<(featureVersion: number) => Promise<void>> {
  const stored = await readDurable(file, MAX_BYTES);
  let content = stored === null ? null : Buffer.from(stored).toString();
  const setFeatureVersion = async (featureVersion: number): Promise<void> => {
    const next = contentOf(self, featureVersion);
    if (next !== content) await writeDurably(file, Buffer.from(next));
    content = next;
  };
  if (content === null) await setFeatureVersion(1);
  else checkContent(content, file, self);
  return setFeatureVersion;
}

function checkContent(content: string, file: string, self: NodeId): void {
  const [, owner = content, featureVersion = 1] = VERSIONED.exec(content) ?? [];
  if (owner !== self)
    throw new HyperSyncError(
      codes.dataDirectoryMismatch,
      `According to ${file}, this data directory belongs to node "${owner}", not to node "${self}".`,
    );
  if (Number(featureVersion) > FEATURE_VERSION)
    throw new HyperSyncError(
      codes.storageFormatTooNew,
      `According to ${file}, this data directory needs feature version ${featureVersion}, but this runtime supports only up to ${FEATURE_VERSION}.`,
    );
}
