/** @file The file that is passed between key holders. It contains public metadata only. */
import {
  codes,
  HyperSyncError,
  LIMITS,
  readUserFile,
  decodeUserText,
  sha256Hex,
  sha512Hex,
  toUtf8,
} from '@hypersync/base';
import { Metadata, MetadataKind, type Root, type Targets } from '@tufjs/models';
import { writeDurably } from '../durable-files.ts';
import type { OfflineRole } from './deferral.ts';
import { openPermit, parsePermit, type PermitProposal } from './permit.ts';

/** The contents of a ceremony file. Its TUF documents are kept as text, so that their digests can be checked. */
export interface CeremonyFile {
  readonly schemaVersion: 1;
  readonly kind: 'ceremony-file';
  readonly id: string;
  /** Every published root, oldest first. */
  readonly roots: readonly string[];
  /** The published targets metadata, or null before the first publication. */
  readonly targets: string | null;
  /** The contents of the published and the proposed top-level targets, and the documents that a permit lists. */
  readonly contents: readonly string[];
  /**
   * The document that each role signs, with the signatures so far. The document of `targets` can be an offline permit.
   */
  readonly proposed: Readonly<Partial<Record<OfflineRole, string>>>;
}

/** A ceremony file whose published metadata has been verified, starting from its first root. */
export interface Ceremony {
  readonly file: CeremonyFile;
  /** The SHA-256 of the first root, which identifies the vendor. */
  readonly firstRoot: string;
  readonly current: { readonly root: Metadata<Root>; readonly targets: Metadata<Targets> | undefined };
  readonly proposed: { readonly root: Metadata<Root> | undefined; readonly targets: Metadata<Targets> | undefined };
  /** The parsed contents of the targets, by SHA-512. */
  readonly contents: ReadonlyMap<string, unknown>;
  /** What the proposed offline permit allows, or null if the ceremony changes the tree. */
  readonly bundle: PermitProposal | null;
}

/** Creates HS-1741. */
export function invalidCeremony(message: string, cause?: unknown): HyperSyncError {
  return new HyperSyncError(codes.ceremonyInvalid, message, { cause });
}

/** Reads and verifies a ceremony file. */
export function readCeremony(path: string): Ceremony {
  try {
    return openCeremony(JSON.parse(decodeUserText(readUserFile(path, LIMITS.ceremonyBytes), path)) as CeremonyFile);
  } catch (cause) {
    throw invalidCeremony(`${path} is not a valid ceremony file: ${(cause as Error).message}`, cause);
  }
}

/** Writes a ceremony file atomically. */
export function writeCeremony(path: string, file: CeremonyFile): void {
  writeDurably(path, toUtf8(`${JSON.stringify(file, null, 2)}\n`));
}

/** Parses a ceremony's documents, and checks that the proposed ones succeed a valid chain of published ones. */
export function openCeremony(file: CeremonyFile): Ceremony {
  if (file.kind !== 'ceremony-file' || file.schemaVersion !== 1 || !/^[0-9a-f]{16}$/.test(file.id))
    throw invalidCeremony('It has the wrong kind, version or ID.');
  const root = file.roots.map(parseRoot).reduce((previous, next) => {
    checkSuccessor(previous, next);
    previous.verifyDelegate('root', next);
    next.verifyDelegate('root', next);
    return next;
  });
  const targets = file.targets === null ? undefined : parseTargets(file.targets);
  if (targets !== undefined) root.verifyDelegate('targets', targets);
  const permit = file.proposed.targets === undefined ? null : parsePermit(file.proposed.targets);
  const proposed = {
    root: file.proposed.root === undefined ? undefined : parseRoot(file.proposed.root),
    targets: file.proposed.targets === undefined || permit !== null ? undefined : parseTargets(file.proposed.targets),
  };
  if (proposed.root !== undefined) checkSuccessor(root, proposed.root);
  // The version may jump, because a recovery skips numbers. The holder sees the new version before signing.
  if (proposed.targets !== undefined && proposed.targets.signed.version <= (targets?.signed.version ?? 0))
    throw invalidCeremony('The targets version must be higher than the published one.');
  const contents = new Map(file.contents.map((text) => [sha512Hex(toUtf8(text)), JSON.parse(text) as unknown]));
  // A permit's contents are checked by `openPermit` instead, because an offline bundle has only the targets that a host
  // reads.
  for (const document of permit === null ? [targets, proposed.targets] : []) {
    for (const { path, hashes } of Object.values(document?.signed.targets ?? {})) {
      if (!contents.has(hashes['sha512'] ?? ''))
        throw invalidCeremony(`The content of ${path} does not match its digest.`);
    }
  }
  const common = { file, firstRoot: sha256Hex(toUtf8(file.roots[0] ?? '')), current: { root, targets }, contents };
  if (permit === null) return { ...common, proposed, bundle: null };
  if (file.targets === null || proposed.root !== undefined)
    throw invalidCeremony('A permit needs published targets metadata, and cannot be signed together with a root.');
  const bundle = openPermit(permit, file.targets, file.contents);
  return { ...common, proposed: { root: undefined, targets: permit }, bundle };
}

function checkSuccessor(previous: Metadata<Root>, { signed }: Metadata<Root>): void {
  const expected = previous.signed.version + 1;
  if (signed.version !== expected) throw invalidCeremony(`The ${signed.type} version must be ${expected}.`);
}

type Json = Parameters<typeof Metadata.fromJSON>[1];
const parseRoot = (text: string) => Metadata.fromJSON(MetadataKind.Root, JSON.parse(text) as Json);
const parseTargets = (text: string) => Metadata.fromJSON(MetadataKind.Targets, JSON.parse(text) as Json);
