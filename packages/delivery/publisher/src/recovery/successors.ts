/** @file Restores the replacements of licenses that were published after a backup, from their sealed entries. */
import { join } from 'node:path';
import { canonicalJsonBytes, isHyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
import { labelOfEntry, openSuccessor, parseLicenseKeys, successorLabel, verifyLicense } from '@hypersync/entitlement';
import { parseSuccessorIndex, parseSuccessorShard, successorPath } from '@hypersync/manifest';
import { readBounded } from '../durable-files.ts';
import type { Keyring } from '../keyring.ts';
import {
  isSerial,
  readRecords,
  replacedSerials,
  storeLocally,
  tokenDigest,
  type LicenseRecord,
} from '../licenses/records.ts';
import { recoverToken } from '../licenses/tokens.ts';
import { licenseKeys } from '../publication/release.ts';
import { successorDigestIn } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { keyIdOf } from './licenses.ts';
import type { SeenMetadata } from './seen-metadata.ts';

const ADVICE =
  'Until you repeat such a renewal or change, the replaced license applies again, also if it has a higher tier.';

/**
 * Records the successors that hosts have seen and the ledger lacks, because the next publication would withdraw them.
 * The vendor opens an entry as a host does, with the replaced token. It warns of those that it cannot restore.
 */
export async function restoreSuccessors(
  workspace: Workspace,
  keyring: Keyring,
  seen: readonly SeenMetadata[],
): Promise<void> {
  const { entries, isComplete } = await seenEntries(workspace, seen);
  const { restored, lost } =
    entries.size === 0 ? { restored: [], lost: 0 } : await openEntries(workspace, keyring, entries);
  const say = (step: 'note' | 'warning:', detail: string): void => workspace.onProgress({ step, detail });
  if (restored.length > 0) say('note', `restored the successors ${restored.join(', ')}`);
  if (lost > 0)
    say(
      'warning:',
      `Published successors that cannot be restored: ${lost}. Record the licenses that they replace with --license, and run this command again. ${ADVICE}`,
    );
  if (!isComplete)
    say(
      'warning:',
      `Licenses were renewed, changed or revoked after the backup, and the source lacks some of the successors. A host has only its own, so add an unpacked offline bundle to --seen. ${ADVICE}`,
    );
}

/** Reads the entries of the newest snapshot, from whichever folder has each file. */
async function seenEntries(
  { paths }: Workspace,
  seen: readonly SeenMetadata[],
): Promise<{ entries: ReadonlySet<string>; isComplete: boolean }> {
  const read = async (sha512: string, shard?: string): Promise<Uint8Array | undefined> => {
    const path = successorPath(sha512, shard);
    const copies = await Promise.all(seen.map(({ fetch }) => fetch(path, LIMITS.manifestBytes)));
    copies.push(readBounded(join(paths.tree, 'tuf', path), LIMITS.manifestBytes));
    return copies.find((bytes) => bytes !== null && sha512Hex(bytes) === sha512) ?? undefined;
  };
  const entries = new Set<string>();
  const newest = seen.toSorted((a, b) => a.snapshot.version - b.snapshot.version).at(-1);
  const digest = successorDigestIn(newest?.snapshot ?? null);
  const index = digest && (await read(digest.sha512));
  if (index === undefined) return { entries, isComplete: digest === undefined };
  let isComplete = true;
  for (const [shard, { sha512 }] of Object.entries(parseSuccessorIndex(index, 'successors.json').shards)) {
    const bytes = await read(sha512, shard);
    if (bytes === undefined) isComplete = false;
    else for (const entry of parseSuccessorShard(bytes, shard).entries) entries.add(entry);
  }
  return { entries, isComplete };
}

async function openEntries(
  workspace: Workspace,
  keyring: Keyring,
  entries: ReadonlySet<string>,
): Promise<{ restored: readonly string[]; lost: number }> {
  const keys = parseLicenseKeys(canonicalJsonBytes(licenseKeys(workspace, keyring.records, [])), 'the key list');
  const known = new Map(readRecords(workspace).map((record) => [record.terms.serial, record]));
  const labelOf = (replaced?: LicenseRecord, successor?: LicenseRecord): string =>
    successorLabel(replaced?.digest ?? '', successor?.digest ?? '');
  const recorded = new Set(
    known.values().flatMap((record) => replacedSerials(record).map((serial) => labelOf(known.get(serial), record))),
  );
  const nameIn = (label: string): string => label.slice(0, label.indexOf('.'));
  const unknown = [...entries].filter((entry) => !recorded.has(labelOfEntry(entry)));
  const byName = Map.groupBy(unknown, nameIn);
  const restored = new Set<string>();
  let lost = unknown.length;
  // The loop also visits the records that it adds, and so follows a chain of successors.
  for (const replaced of known.values()) {
    for (const entry of byName.get(nameIn(labelOf(replaced))) ?? []) {
      try {
        const token = openSuccessor(await recoverToken(workspace, keyring, replaced), entry);
        const terms = { ...(await verifyLicense(token, keys)), vendor: workspace.vendor };
        if (!isSerial(terms.serial)) continue;
        const before = known.get(terms.serial);
        if (before === undefined || restored.has(terms.serial)) {
          const replaces = [...(before?.replaces ?? []), replaced.terms.serial];
          const record = { terms, key: keyIdOf(token), digest: tokenDigest(token), replaces };
          storeLocally(workspace, record, token);
          known.set(terms.serial, record);
          restored.add(terms.serial);
        } else if (replacedSerials(before).length === 0) continue;
        lost--;
      } catch (thrown) {
        // The entry stays among the lost ones, for example because its license key is revoked.
        if (!isHyperSyncError(thrown)) throw thrown;
      }
    }
  }
  return { restored: [...restored], lost };
}
