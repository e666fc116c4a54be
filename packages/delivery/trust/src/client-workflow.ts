import { codes, HyperSyncError } from '@hypersync/base';
import type { Metadata, Root, Snapshot, Targets, Timestamp } from '@tufjs/models';
import type { RootChain } from './root-chain.ts';
import type { ListedFile, MetadataFetcher } from './metadata-fetcher.ts';
import { checkFresh, checkSignatures, listingOf, malformed, maxBytesOf, parseRole } from './tuf-documents.ts';

/** A consistent set of TUF metadata. Each document is signed, unexpired, and has the version that its parent lists. */
export interface TrustedState {
  readonly chain: RootChain;
  readonly timestamp: Metadata<Timestamp>;
  readonly snapshot: Metadata<Snapshot>;
  readonly targets: Metadata<Targets>;
  /** The verified files, keyed by local file name. */
  readonly files: Map<string, Uint8Array>;
}

/** The timestamp and snapshot that this host accepted before, verified against the current root. Null on a new host. */
export interface Accepted {
  readonly timestamp: { readonly document: Metadata<Timestamp>; readonly bytes: Uint8Array } | null;
  readonly snapshot: Metadata<Snapshot> | null;
}

/**
 * Runs the TUF client workflow for the timestamp, snapshot and targets roles.
 * @param loadAccepted Loads what this host has accepted. It is called after the timestamp arrives, because a concurrent
 * run may have stored newer metadata in the meantime.
 * @param reference The fixed start time of the update (TUF 5.1), or null to skip expiry checks.
 */
export async function runWorkflow(
  chain: RootChain,
  fetcher: MetadataFetcher,
  loadAccepted: () => Promise<Accepted>,
  reference: number | null,
): Promise<TrustedState> {
  checkFresh(chain.root.signed, reference, 'root.json');
  const files = new Map(chain.files);
  const offered = await fetcher.timestamp();
  const accepted = await loadAccepted();
  const timestamp = await updateTimestamp(
    chain.root,
    fetcher,
    { offered, accepted: accepted.timestamp },
    reference,
    files,
  );
  const snapshot = await updateSnapshot(chain.root, timestamp, fetcher, accepted.snapshot, reference, files);
  const targets = await loadTargets(chain.root, snapshot, 'targets', fetcher, reference, files);
  const foreignTargets = Object.keys(targets.signed.targets).filter((path) => path.includes('/'));
  if (foreignTargets.length > 0)
    throw malformed('targets.json', `lists ${foreignTargets[0]}, which belongs to a tier role`);
  return { chain, timestamp, snapshot, targets, files };
}

/** Updates the timestamp role (TUF 5.4). */
async function updateTimestamp(
  root: Metadata<Root>,
  fetcher: MetadataFetcher,
  { offered, accepted }: { readonly offered: Uint8Array; readonly accepted: Accepted['timestamp'] },
  reference: number | null,
  files: Map<string, Uint8Array>,
): Promise<Metadata<Timestamp>> {
  let bytes = offered;
  let timestamp = parseRole('timestamp', bytes, 'timestamp.json');
  checkSignatures(root, 'timestamp', timestamp, 'timestamp.json');
  if (accepted !== null) {
    const old = accepted.document.signed;
    // 5.4.3.1: if the versions are equal, keep the accepted one.
    if (timestamp.signed.version < old.version) throw rollback('timestamp.json', timestamp.signed.version, old.version);
    if (timestamp.signed.version === old.version) ({ document: timestamp, bytes } = accepted);
    // 5.4.3.2
    const [now, then] = [timestamp.signed.snapshotMeta.version, old.snapshotMeta.version];
    if (now < then) throw rollback('snapshot.json in timestamp.json', now, then);
  }
  checkFresh(timestamp.signed, reference, 'timestamp.json');
  await fetcher.keep('timestamp.json', bytes);
  files.set('timestamp.json', bytes);
  return timestamp;
}

/** Updates the snapshot role (TUF 5.5). */
async function updateSnapshot(
  root: Metadata<Root>,
  timestamp: Metadata<Timestamp>,
  fetcher: MetadataFetcher,
  accepted: Metadata<Snapshot> | null,
  reference: number | null,
  files: Map<string, Uint8Array>,
): Promise<Metadata<Snapshot>> {
  const meta = timestamp.signed.snapshotMeta;
  const bytes = await fetcher.listed(roleFile('snapshot', meta)); // 5.5.1, 5.5.2
  const snapshot = parseRole('snapshot', bytes, 'snapshot.json');
  checkSignatures(root, 'snapshot', snapshot, 'snapshot.json'); // 5.5.3
  checkVersion(snapshot.signed.version, meta.version, 'snapshot.json'); // 5.5.4
  for (const [name, old] of Object.entries(accepted?.signed.meta ?? {})) {
    // 5.5.5: no role may be rolled back or removed (attacks T14, T15).
    const now = Object.hasOwn(snapshot.signed.meta, name) ? snapshot.signed.meta[name] : undefined;
    if (now === undefined)
      throw new HyperSyncError(
        codes.metadataRollback,
        `The snapshot no longer lists ${name}, which this host has accepted before.`,
      );
    if (now.version < old.version) throw rollback(`${name} in snapshot.json`, now.version, old.version);
  }
  checkFresh(snapshot.signed, reference, 'snapshot.json'); // 5.5.6
  await fetcher.keep('snapshot.json', bytes);
  files.set('snapshot.json', bytes);
  return snapshot;
}

/** Loads a targets role (TUF 5.6): `targets` as delegated by the root, or a tier role as delegated by `targets`. */
export async function loadTargets(
  delegator: Metadata<Root> | Metadata<Targets>,
  snapshot: Metadata<Snapshot>,
  role: string,
  fetcher: MetadataFetcher,
  reference: number | null,
  files: Map<string, Uint8Array>,
): Promise<Metadata<Targets>> {
  const name = `${role}.json`;
  const meta = Object.hasOwn(snapshot.signed.meta, name) ? snapshot.signed.meta[name] : undefined;
  if (meta === undefined) throw new HyperSyncError(codes.metadataMismatch, `The snapshot does not list ${name}.`);
  const bytes = await fetcher.listed(roleFile(role, meta)); // 5.6.1, 5.6.2
  const document = parseRole('targets', bytes, name);
  checkSignatures(delegator, role, document, name); // 5.6.3
  checkVersion(document.signed.version, meta.version, name); // 5.6.4
  checkFresh(document.signed, reference, name); // 5.6.5
  await fetcher.keep(name, bytes);
  files.set(name, bytes);
  return document;
}

function roleFile(role: string, meta: Snapshot['meta'][string]): ListedFile {
  const kind = role === 'snapshot' ? 'snapshot' : 'targets';
  return {
    localName: `${role}.json`,
    path: `metadata/${meta.version}.${role}.json`,
    listing: listingOf(meta, `${role}.json`),
    maxBytes: maxBytesOf(kind),
  };
}

function checkVersion(version: number, listed: number, what: string): void {
  if (version === listed) return;
  throw new HyperSyncError(codes.metadataMismatch, `${what} has version ${version}, but version ${listed} is listed.`);
}

function rollback(what: string, offered: number, known: number): HyperSyncError {
  return new HyperSyncError(
    codes.metadataRollback,
    `${what} has version ${offered}, but this host has already accepted ${known}.`,
    {
      details: { file: what, offered, known },
    },
  );
}
