/** @file Restores a snapshot file: atomically into the built-in store, through a mechanism's import, or key by key. */
import { isUtf8 } from 'node:buffer';
import { setTimeout as sleep } from 'node:timers/promises';
import { codes, errorFrom, HyperSyncError, LIMITS } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { KEY_OVERHEAD, type NodeReport, type SnapshotEntry, type SnapshotHead } from '@hypersync/host';
import { encodeWrite } from '@hypersync/network';
import {
  encodeSavedEntry,
  encodeSavedLease,
  isReserved,
  PERSONAL_VALUES,
  rangeContains,
  RESERVED_PREFIX,
  type RestoreBeginRequest,
  type RestoreSummary,
} from '@hypersync/kv-model';
import type { Context } from '../context.ts';
import { quoted } from '../escape.ts';
import { plain } from '../report.ts';
import { concurrently } from './concurrently.ts';
import { entriesIn, keysText, leaseOwnersIn, verifyFile, type SnapshotSummary } from './file.ts';
import type { SnapshotInput } from './input.ts';
import { revisionToPass, skipRevisions } from './fencing-tokens.ts';
import { checkImport, importState } from './import-state.ts';
import { LeasedKeys, OmittedKeys } from './live-keys.ts';
import { lossesOf, requireConsent, type ConsentFlags } from './losses.ts';
import { Upload } from './upload.ts';

const TAB = 0x09;
const MERGE_POLL_MS = 500;
const MERGE_WAIT_MS = 10 * 60 * 1000;

/** What must be known about the entries of a file before the first write. */
class Survey {
  keys = 0;
  bytes = 0;
  longestKey = 0;
  /** The first key whose write exceeds the size of a proposal. */
  oversized: string | null = null;
  /** The entry whose key and value are the largest together. */
  largest = { key: new Uint8Array(), valueBytes: 0 };
  binaryKeys = 0;
  withLease = 0;
  withSiblings = 0;
  withTypes = 0;
  /** The keys whose value starts with a control character, as the binary encoding of a data type does. */
  maybeEncoded = 0;
  reservedKeys = 0;
  personalValues = 0;
  /** One key of each lease that has any. */
  readonly usedLeases = new Map<number, Uint8Array>();
  readonly leasedKeys = new LeasedKeys();

  add(entry: SnapshotEntry): void {
    const { key, keyBytes, values, lease } = entry;
    const value = values.at(-1);
    if (value === undefined) return;
    this.keys++;
    this.bytes += keyBytes.length + value.length;
    this.longestKey = Math.max(this.longestKey, keyBytes.length);
    if (value.length > LIMITS.proposalBytes / 2 && encodeWrite({ key, value }).length > LIMITS.proposalBytes)
      this.oversized ??= key;
    if (!isReserved(key) && keyBytes.length + value.length > this.largest.key.length + this.largest.valueBytes)
      this.largest = { key: Uint8Array.from(keyBytes), valueBytes: value.length };
    if (!isUtf8(keyBytes)) this.binaryKeys++;
    if (isReserved(key)) this.reservedKeys++;
    if (lease !== 0) this.withLease++;
    if (values.length > 1) this.withSiblings++;
    if (entry.types !== undefined) this.withTypes++;
    if ((value[0] ?? TAB) < TAB) this.maybeEncoded++;
    if (rangeContains(PERSONAL_VALUES, keyBytes)) this.personalValues++;
    if (lease !== 0) this.leasedKeys.add(keyBytes, lease);
    if (lease !== 0 && !this.usedLeases.has(lease)) this.usedLeases.set(lease, Uint8Array.from(keyBytes));
  }
}

/** A file that has been verified. */
export interface Restorable extends SnapshotSummary {
  readonly input: SnapshotInput;
  readonly survey: Survey;
}

/** What a file says about its leases. */
export interface SavedLeases {
  readonly head: SnapshotHead;
  readonly survey: Pick<Survey, 'usedLeases'>;
}

/** Verifies the whole file, which must happen before the first write. */
export async function prepareRestore(context: Context, input: SnapshotInput): Promise<Restorable> {
  const survey = new Survey();
  const summary = await verifyFile(context, input, (entry) => survey.add(entry));
  return { ...summary, input, survey };
}

/** The numbers of keys that a restore has not given back as they were saved. Those of 0 are absent. */
type Losses = Partial<Pick<RestoreSummary, 'untyped' | 'flattened' | 'kept'>>;

const REPEAT_RESTORE =
  'Under approximate agreement, the other members adopt the result once it was restored at f + 1 members, such as 2 of 4.';

const SAME_MECHANISM = 'Restore into a cluster that runs the mechanism that saved the file.';
const ATOMIC = 'Restore with the admin role, into a cluster that runs the mechanism that saved the file.';

export interface RestoreChoices extends ConsentFlags {
  /** Replaces the state instead of merging into it. */
  readonly exact: boolean;
  /** Whether `checkTarget` has judged the losses. Otherwise the node judges them. */
  readonly isChecked: boolean;
}

/**
 * Returns how many members must each receive a restore into an application's cluster. Returns null for any other
 * cluster, and if this client may not ask. No key is then written either, unless the node has judged the file.
 */
export async function restoreAskersOf(client: Client): Promise<number | null> {
  return ((await statusOf(client)) as { readonly restoreAskers?: number } | null)?.restoreAskers ?? null;
}

/** Returns null if this client may not ask. */
function statusOf(client: Client): Promise<unknown> {
  return client.status().catch((thrown: unknown) => {
    if (errorFrom(thrown).code !== codes.clientForbidden) throw thrown;
    return null;
  });
}

/**
 * Refuses a restore that the cluster's mechanism or quota rules out, before even its security settings change.
 * Returns false if this client may not ask the cluster about them.
 */
export async function checkTarget(client: Client, source: Restorable, flags: ConsentFlags): Promise<boolean> {
  const { head, survey, input } = source;
  const report = await statusOf(client);
  if (report === null) return false;
  const { mechanism, state } = report as Pick<NodeReport, 'mechanism' | 'state'>;
  const store = mechanism.guarantee === 'total-order';
  const isOwn = !store && mechanism.id === head.mechanism;
  const kept = { store, types: isOwn, siblings: isOwn || mechanism.guarantee === 'causal' };
  requireConsent(flags, lossesOf(source, kept), SAME_MECHANISM);
  if (store && head.revision !== undefined) checkQuota(input, survey, state);
  return true;
}

function checkQuota({ name }: SnapshotInput, { bytes }: Survey, state: NodeReport['state']): void {
  if (state == null || bytes <= state.quotaBytes) return;
  const message = `${name} holds ${bytes} bytes, and the quota is ${state.quotaBytes}. Nothing was restored.`;
  throw new HyperSyncError(codes.stateFull, message);
}

/**
 * Refuses what the node would refuse only after the upload, and changes nothing. It precedes a change of the security
 * settings, which cannot be taken back.
 */
export async function rehearseRestore(
  context: Context,
  client: Client,
  source: Restorable,
  { exact, isChecked, allowWeaker = false }: RestoreChoices,
): Promise<void> {
  try {
    if (await checkImport(context, client, source, { exact, allowWeaker: allowWeaker || isChecked })) return;
    checkKeyLength(source, LIMITS.storeKeyBytes);
    await checkStoreFit(context, client, source, exact);
  } catch (thrown) {
    // The saved policy may grant the right that is missing, so the restore itself decides.
    if (errorFrom(thrown).code !== codes.clientForbidden) throw thrown;
  }
}

/** Counts as the built-in store does: with an overhead for each key, and with the keys that a merge leaves in place. */
async function checkStoreFit(context: Context, client: Client, source: Restorable, exact: boolean): Promise<void> {
  const { input, head, survey } = source;
  const { state, mechanism } = (await client.status()) as Pick<NodeReport, 'mechanism' | 'state'>;
  if (state == null || mechanism.guarantee !== 'total-order') return;
  // A cluster without revisions could exceed its quota by a third, and so may its backup.
  const limit = ((head.revision ?? 0) === 0 ? 4 / 3 : 1) * state.quotaBytes;
  const saved = survey.bytes + survey.keys * KEY_OVERHEAD;
  let staying = exact ? 0 : state.bytes;
  if (saved + staying <= limit) return;
  if (saved <= limit) {
    await concurrently(entriesIn(context, input, source), async ({ keyBytes, values }) => {
      const present = values.length === 0 ? undefined : await client.kv.get(keyBytes);
      if (present !== undefined) staying -= keyBytes.length + present.value.bytes.length + KEY_OVERHEAD;
    });
    if (saved + staying <= Math.max(limit, state.bytes)) return;
  }
  const message = `The restored state would exceed the quota of ${state.quotaBytes} bytes. Nothing was restored.`;
  throw new HyperSyncError(codes.stateFull, message);
}

export async function restoreSnapshot(
  context: Context,
  client: Client,
  source: Restorable,
  choices: RestoreChoices,
): Promise<{ readonly atomic: boolean; readonly losses: Losses }> {
  const { head, survey } = source;
  const { exact, isChecked, allowWeaker = false } = choices;
  const result = await importState(context, client, source, { exact, allowWeaker: allowWeaker || isChecked });
  if (result.kind === 'imported') {
    if (head.position.class === 'approximate') context.report.note(REPEAT_RESTORE);
    else reportNotAtomic(context, survey, 'on this cluster');
    return { atomic: false, losses: reportLosses(context, source, result.summary) };
  }

  const needsImport = exact || (head.typed === true && survey.withTypes + survey.withSiblings > 0);
  if (result.kind === 'refused' && needsImport) throw result.error;
  requireConsent(choices, lossesOf(source, { store: true, siblings: false, types: false }), SAME_MECHANISM);
  const { atomic } = await restorePlainValues(context, client, source, choices);
  return {
    atomic,
    losses: reportLosses(context, source, { untyped: survey.withTypes, flattened: survey.withSiblings }),
  };
}

function reportLosses({ report }: Context, { head }: Restorable, losses: Losses): Losses {
  const { untyped = 0, flattened = 0, kept = 0 } = losses;
  if (flattened > 0) report.note(`Keys with several values: ${flattened}. The last value of each was restored.`);
  if (untyped > 0)
    report.note(`Keys with a data type of ${plain(head.mechanism)}: ${untyped}. They were restored as text or JSON.`);
  if (kept > 0) report.note(`Keys that hold a typed value now, and were therefore left as they are: ${kept}.`);
  return { ...(untyped > 0 && { untyped }), ...(flattened > 0 && { flattened }), ...(kept > 0 && { kept }) };
}

/**
 * Restores the last value of each key. The ID of the restore comes from the file's digest, so that
 * another run continues where an interrupted one stopped.
 */
async function restorePlainValues(
  context: Context,
  client: Client,
  source: Restorable,
  choices: RestoreChoices,
): Promise<{ readonly atomic: boolean }> {
  const { exact } = choices;
  const { sha256, survey } = source;
  checkKeyLength(source, LIMITS.storeKeyBytes);
  const leases = leasesToDeclare(source, exact);
  const omitted = exact ? new OmittedKeys() : await survey.leasedKeys.findInUse(context, client);
  // An upload that declares leases has other offsets, so it must not continue one that does not.
  const id = (leases.length === 0 ? 1 : 2) + Number.parseInt(omitted.uploadDigest(sha256).slice(0, 12), 16);
  const revision = await revisionToPass(context, client, source.head, survey.bytes + source.entries * KEY_OVERHEAD);
  const start = await begin(context, client, { type: 'restore-begin', id, exact, revision });
  if (start.kind === 'key-by-key') await writeEachKey(context, client, source, omitted, start.reason, choices);
  else {
    const { offset } = start;
    if (offset > 0) context.report.note('Continuing an interrupted restore of this file.');
    const length = await new Upload(client, id, offset).send(
      encoded(leases, entriesIn(context, source.input, source), omitted),
    );
    await client.execute({ type: 'restore-commit', id, length });
  }
  return { atomic: start.kind === 'atomic' };
}

const RESTORE_RIGHTS =
  'An atomic restore needs the admin role, and the right to write and delete every key. If a rule of the policy denies that, apply the policy without it (hypersync access apply), restore with --security keep, and put the rule back.';

/** How a restore proceeds: as one upload from `offset`, or key by key if a merge cannot be atomic. */
type RestoreStart =
  | { readonly kind: 'atomic'; readonly offset: number }
  | { readonly kind: 'key-by-key'; readonly reason: string };

async function begin(context: Context, client: Client, request: RestoreBeginRequest): Promise<RestoreStart> {
  try {
    return { kind: 'atomic', offset: await beginRestore(context, client, request) };
  } catch (thrown) {
    const { code, message, hint } = errorFrom(thrown);
    if (code === codes.clientForbidden) {
      if (request.exact) throw new HyperSyncError(code, message, { hint: RESTORE_RIGHTS });
      context.report.note(`${plain(message)} ${RESTORE_RIGHTS}`);
      return { kind: 'key-by-key', reason: 'without those rights' };
    }
    if (code !== codes.unsupportedOperation) throw thrown;
    if (!request.exact) return { kind: 'key-by-key', reason: 'on this cluster' };
    throw new HyperSyncError(code, `This cluster cannot restore with --exact. ${message}`, {
      hint: `${hint} Or merge the file, without --exact.`,
    });
  }
}

/** Begins an atomic restore, and waits if another one is in the way. Returns the offset from which to upload. */
export async function beginRestore(
  { environment, report }: Context,
  client: Client,
  request: RestoreBeginRequest,
): Promise<number> {
  for (let waitedMs = 0; ; waitedMs += MERGE_POLL_MS) {
    try {
      return (await client.execute(request)).offset;
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      if (code !== codes.restoreFailed || waitedMs >= MERGE_WAIT_MS) throw thrown;
      if (waitedMs === 0) report.note(`${message} Waiting for it to finish.`);
      await sleep(MERGE_POLL_MS, undefined, { signal: environment.interrupted });
    }
  }
}

/**
 * Returns the entries that declare the leases of a file with their owners: all of them for an exact restore, and
 * otherwise those with keys.
 */
function leasesToDeclare({ head, survey }: Restorable, exact: boolean): readonly Uint8Array[] {
  const owners = leaseOwnersIn(head);
  return Object.entries(head.leases ?? {})
    .filter(([id]) => exact || survey.usedLeases.has(Number(id)))
    .map(([id, ttl]) => encodeSavedLease(Number(id), ttl, owners.get(Number(id)), head.wideLeases?.[id]));
}

async function* encoded(
  leases: readonly Uint8Array[],
  entries: AsyncIterable<SnapshotEntry>,
  omitted: OmittedKeys,
): AsyncGenerator<Uint8Array> {
  yield* leases;
  for await (const { keyBytes: key, values, createRevision, modRevision, version, lease, ttlSeconds } of entries) {
    const value = values.at(-1);
    if (value !== undefined && !omitted.has(key))
      yield encodeSavedEntry({ key, value, createRevision, modRevision, version, lease, ttlSeconds });
  }
}

async function writeEachKey(
  context: Context,
  client: Client,
  source: Restorable,
  omitted: OmittedKeys,
  reason: string,
  flags: ConsentFlags,
): Promise<void> {
  const { input, survey } = source;
  requireConsent(flags, lossesOf(source, { store: false, siblings: false, types: false }), ATOMIC);
  const needsStore = survey.longestKey > LIMITS.keyBytes || survey.binaryKeys > 0 || survey.oversized !== null;
  const usesStore = needsStore && (await storeTakesLargest(client, source));
  if (!usesStore) checkProposals(source);
  const { state } = (await client.status()) as Pick<NodeReport, 'state'>;
  checkQuota(input, survey, state);
  await skipRevisions(context, client, source.head, flags);
  reportNotAtomic(context, survey, reason);
  await concurrently(entriesIn(context, input, source), async ({ key, keyBytes, values }) => {
    const value = values.at(-1);
    if (value === undefined || isReserved(key) || omitted.has(keyBytes)) return;
    await (usesStore ? client.kv.put(keyBytes, value) : client.propose(key, value));
  });
}

/**
 * Tries the largest entry in a branch that never runs. Returns false if the cluster has no built-in store.
 * @throws HS-1008 if the entry exceeds the store's limit.
 */
async function storeTakesLargest(client: Client, { input, survey }: Restorable): Promise<boolean> {
  const { key, valueBytes } = survey.largest;
  const put = { type: 'put', key, value: new Uint8Array(valueBytes) } as const;
  try {
    await client.execute({ type: 'txn', compare: [], success: [], failure: [put] });
    return true;
  } catch (thrown) {
    const { code } = errorFrom(thrown);
    if (code === codes.unsupportedOperation) return false;
    if (code !== codes.limitExceeded) throw thrown;
    throw unfit(input, `a value of ${valueBytes} bytes under ${quoted(key)}, which exceeds the limit on a request`);
  }
}

/** @throws HS-1008 unless a cluster without the built-in store takes every entry. */
function checkProposals(source: Restorable): void {
  const { input, survey } = source;
  checkKeyLength(source, LIMITS.keyBytes);
  if (survey.binaryKeys > 0) throw unfit(input, `${keysText(survey.binaryKeys)} with bytes that are not UTF-8`);
  if (survey.oversized !== null)
    throw unfit(
      input,
      `a key and value of more than ${LIMITS.proposalBytes} bytes together, under ${JSON.stringify(survey.oversized)}`,
    );
}

function reportNotAtomic(context: Context, survey: Survey, reason: string): void {
  context.report.note(
    `The restore is not atomic ${reason}: it writes the keys one by one. If it is interrupted, run it again.`,
  );
  if (survey.usedLeases.size > 0)
    context.report.note('Keys that had a lease are restored without it, and will not expire.');
  if (survey.reservedKeys > 0)
    context.report.note(
      `The personal data in the file, ${keysText(survey.reservedKeys)} below ${RESERVED_PREFIX}, is left out. ` +
        'Only an atomic restore, with the admin role and into a total-order cluster, brings it back.',
    );
}

function checkKeyLength({ input, survey }: Restorable, maxBytes: number): void {
  if (survey.longestKey > maxBytes)
    throw unfit(input, `a key of ${survey.longestKey} bytes, where the limit is ${maxBytes}`);
}

function unfit({ name }: SnapshotInput, what: string): HyperSyncError {
  return new HyperSyncError(codes.limitExceeded, `${name} has ${what}. Nothing was restored.`, {
    hint: `Restore with the admin role, into a total-order cluster, which takes any key of up to ${LIMITS.storeKeyBytes} bytes, and values above 1 MiB.`,
  });
}
