import { codes, HyperSyncError } from '@hypersync/base';

/**
 * The root of trust that is compiled into an installer or runtime. Nothing can replace it at run time. Programs that
 * run from source have none and fail with HS-1201.
 */
export interface TrustAnchor {
  readonly vendor: string;
  /** The exact text of a TUF root.json. The root chain is verified from it on every start. */
  readonly root: string;
  /**
   * The texts of all roots before `root`, from version 1. They verify only what a host stored before it saw `root`,
   * such as an older generation, and never what a registry or bundle offers.
   */
  readonly earlierRoots?: readonly string[];
  /** The registry's base URL, without a trailing slash. */
  readonly registry: string;
  /** The lowest acceptable release number. It limits rollback on a host restored from an old image (attack T33). */
  readonly floor: number;
  /**
   * The SPKI, in base64, of the vendor's newest ML-DSA anchor key when the program was built. With it, `evidence.json`
   * must exist and verify from this key. Without it, a host pins the first key that it sees.
   */
  readonly mlDsaKey?: string;
}

/** Returns the anchor, or throws HS-1201 if there is none. */
export function requireAnchor(anchor: TrustAnchor | null): TrustAnchor {
  if (anchor !== null) return anchor;
  throw new HyperSyncError(codes.noTrustAnchor, 'This program is running from source and has no trust anchor.');
}

/**
 * Returns the anchor from which to verify stored metadata. Its root is the newest compiled-in root that the stored
 * files include, because the files may be older than this program.
 */
export function anchorForStored(anchor: TrustAnchor, files: ReadonlyMap<string, Uint8Array>): TrustAnchor {
  if (anchor.earlierRoots === undefined) return anchor;
  const root = [...anchor.earlierRoots, anchor.root].findLast((_, index) => files.has(`${index + 1}.root.json`));
  return { ...anchor, root: root ?? anchor.root };
}
