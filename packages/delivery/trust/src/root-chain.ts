import { codes, HyperSyncError, isHyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import type { Metadata, Root } from '@tufjs/models';
import type { TrustAnchor } from './anchor.ts';
import { trustError } from './trust-error.ts';
import { checkSignatures, parseRole } from './tuf-documents.ts';

/** The newest verified root, and the roots that lead to it. */
export interface RootChain {
  readonly root: Metadata<Root>;
  /** Every root from the anchor onwards, keyed as `N.root.json`. */
  readonly files: ReadonlyMap<string, Uint8Array>;
}

/**
 * Supplies a root version, or null if it does not exist. `validate` throws for an invalid successor, which lets the
 * supplier try another copy.
 */
export type NextRoot = (version: number, validate: (bytes: Uint8Array) => void) => Promise<Uint8Array | null>;

/**
 * Updates the root role (TUF 5.3), one version at a time from the anchor. Each root must be signed by a threshold of
 * both the previous root's keys and its own. Stored roots are verified in the same way as fetched ones.
 */
export async function replayRoots(anchor: TrustAnchor, next: NextRoot): Promise<RootChain> {
  const anchorBytes = toUtf8(anchor.root);
  let root = parseRole('root', anchorBytes, 'the root in the trust anchor');
  checkRootSignatures(root, root, 'the root in the trust anchor');
  const files = new Map([[`${root.signed.version}.root.json`, anchorBytes]]);
  for (let rotations = 0; ; rotations++) {
    const version = root.signed.version + 1;
    let following: Metadata<Root> | undefined;
    const bytes = await next(version, (candidate) => void (following = followingRoot(root, candidate)));
    if (bytes === null) return { root, files };
    if (rotations >= LIMITS.tufRootRotations) {
      throw new HyperSyncError(
        codes.metadataTooLarge,
        `The root chain has more than ${LIMITS.tufRootRotations} rotations.`,
      );
    }
    root = following ?? followingRoot(root, bytes);
    files.set(`${version}.root.json`, bytes);
  }
}

/**
 * Collects the roots older than the anchor, newest first. It stops at the first root that is missing, or whose keys
 * have not signed both that root and its successor. These roots are not trusted here; a generation stores them for its
 * runtime, whose anchor may be older than the installer's.
 */
export async function rootsBefore(
  chain: RootChain,
  read: (version: number) => Promise<Uint8Array | null>,
): Promise<ReadonlyMap<string, Uint8Array>> {
  const files = new Map<string, Uint8Array>();
  const [[, bytes] = ['', new Uint8Array()]] = chain.files;
  let next = parseRole('root', bytes, 'the root in the trust anchor');
  for (let version = next.signed.version - 1; version >= 1 && files.size < LIMITS.tufRootRotations; version--) {
    const name = `${version}.root.json`;
    const earlier = await read(version);
    if (earlier === null) break;
    try {
      const root = parseRole('root', earlier, name);
      if (root.signed.version !== version) break;
      checkSignatures(root, 'root', next, name);
      checkSignatures(root, 'root', root, name);
      next = root;
    } catch (thrown) {
      if (isHyperSyncError(thrown)) break;
      throw thrown;
    }
    files.set(name, earlier);
  }
  return files;
}

/** Verifies the next root: both signature thresholds (TUF 5.3.4) and exactly the next version number (5.3.5). */
function followingRoot(trusted: Metadata<Root>, bytes: Uint8Array): Metadata<Root> {
  const version = trusted.signed.version + 1;
  const what = `${version}.root.json`;
  const following = parseRole('root', bytes, what);
  checkRootSignatures(trusted, following, `${what} against the keys of root ${trusted.signed.version}`);
  checkRootSignatures(following, following, `${what} against its own keys`);
  if (following.signed.version !== version) {
    throw new HyperSyncError(
      codes.rootVersionOutOfOrder,
      `${what} has version ${following.signed.version} instead of ${version}.`,
    );
  }
  return following;
}

function checkRootSignatures(delegator: Metadata<Root>, root: Metadata<Root>, what: string): void {
  try {
    checkSignatures(delegator, 'root', root, what);
  } catch (thrown) {
    const cause = thrown instanceof Error ? (thrown.cause ?? thrown) : thrown;
    throw trustError(codes.rootRejected, what, cause);
  }
}
