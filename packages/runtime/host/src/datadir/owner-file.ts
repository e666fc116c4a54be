/**
 * @file The `node` file of a data directory, which names its owner and its feature version.
 *
 * Release 0.1.0 knows of no feature versions, but it reads this file before any other state, and stops if it does not
 * hold the node's ID: "FILE says that this is the data of CONTENT, not of ID." The content is worded for that sentence.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { FEATURE_VERSION } from '../epoch/epoch.ts';
import { GuardedFile, readExpendable, type FileReading } from './guarded-file.ts';
import { namesVersion } from '../epoch/old-rules.ts';

const MAX_BYTES = 256;
const VERSIONED = /\(node (\S+) at feature version (\d+);/;

function contentOf(self: NodeId, featureVersion: number): string {
  if (!namesVersion({ featureVersion })) return self;
  return `a newer HyperSync release (node ${self} at feature version ${featureVersion}; run hyper-install upgrade)`;
}

/** The open `node` file, which keeps a node from using another node's directory or a format that is too new. */
export class OwnerFile {
  readonly file: GuardedFile;
  /** The condition of the file when it was opened. */
  readonly condition: FileReading<Uint8Array>['kind'];
  readonly #self: NodeId;
  /** The stored feature version; 0 until the file is valid. */
  #featureVersion = 0;

  private constructor(path: string, self: NodeId, stored: FileReading<Uint8Array>) {
    this.file = new GuardedFile(path);
    this.#self = self;
    this.condition = stored.kind;
    if (stored.kind !== 'intact') return;
    this.#featureVersion = checkContent(Buffer.from(stored.content).toString(), path, self);
    this.file.holds(() => stored.content);
  }

  /**
   * Checks the owner of a data directory. A missing or corrupt file is written by the first call of `raiseTo`.
   *
   * @throws HS-2051 if it belongs to another node.
   * @throws HS-2025 if its feature version is too new.
   */
  static async open(path: string, self: NodeId): Promise<OwnerFile> {
    return new OwnerFile(path, self, await readExpendable(path, MAX_BYTES));
  }

  get featureVersion(): number {
    return this.#featureVersion;
  }

  /**
   * Durably stores the feature version, unless the file already has that version or a later one. Returns whether it
   * wrote the file.
   */
  async raiseTo(featureVersion: number): Promise<boolean> {
    if (featureVersion <= this.#featureVersion) return false;
    await this.file.write(Buffer.from(contentOf(this.#self, featureVersion)));
    this.#featureVersion = featureVersion;
    return true;
  }
}

/** Checks the owner and the feature version in the file's content, and returns the version. */
function checkContent(content: string, file: string, self: NodeId): number {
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
  return Number(featureVersion);
}
