/** @file Saves and restores the state of a mechanism that holds its own. */
import { codes, errorFrom, HyperSyncError, LIMITS } from '@hypersync/base';
import type { StateEntry, TypedValue } from '@hypersync/interface';
import { isReserved, prefixRange, type RestoreSummary } from '@hypersync/kv-model';
import type { SavedState, SavedValues } from '@hypersync/state';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import { exportsState, isKeyed } from '../plugins/requests.ts';
import type { CallOptions } from '../requests/calls.ts';
import { deleteRange, partlyDone, sizeOf } from './keys.ts';
import type { PlannedRestore } from './restore-fit.ts';
import type { StateOptions, StateRequests } from './state-requests.ts';

export interface RestoreOptions extends CallOptions {
  /** Also deletes the keys that were not saved. */
  readonly exact?: boolean;
  /** Accepts that the mechanism cannot keep the data types, siblings or reserved keys of the backup. */
  readonly allowWeaker?: boolean;
  /** @internal What else the restore loses of the backup's file. Each text continues "The restore would lose". */
  readonly losses?: readonly string[];
}

const UNLIMITED = Number.MAX_SAFE_INTEGER;
/** The default timeout for a request, which may carry a whole state. */
const TIMEOUT_MS = 50_000;
/** The limits on one import. A larger entry is imported alone. */
const BATCH_KEYS = 256;
const BATCH_BYTES = 512 * 1024;

/** Returns the whole state at one position. */
export async function saveState(state: StateRequests, options: StateOptions): Promise<SavedState> {
  const all = { from: '', to: null, limit: UNLIMITED, maxBytes: UNLIMITED, form: 'saved' } as const;
  const { timeoutMs = TIMEOUT_MS } = options;
  // One attempt gets all the time. A second attempt would copy the whole state beside the first.
  const { result, position } = await state.scan(all, { ...options, timeoutMs: 0, waitMs: timeoutMs });
  const mechanism = state.plugin.id;
  if (result.more)
    throw new HyperSyncError(
      codes.pluginViolatedInterface,
      `Mechanism "${mechanism}" exported only a part of its state.`,
    );
  return { mechanism, position, typed: true, entries: result.entries.map(savedValuesOf) };
}

/** Converts an entry to the form in which a backup holds it. */
export function savedValuesOf({ key, values }: StateEntry): SavedValues {
  const types = values.map(({ type }) => type ?? null);
  const saved = values.map((one) => one.saved ?? null);
  return {
    key,
    values: values.map(({ value }) => value),
    ...(types.some((type) => type !== null) && { types }),
    ...(saved.some((bytes) => bytes !== null) && { saved }),
  };
}

/**
 * Checks that a backup can be restored through the plugin.
 *
 * @throws HS-2019 unless the plugin imports entries.
 */
export function requireImports(plugin: AdmittedPlugin): void {
  if (exportsState(plugin)) return;
  throw new HyperSyncError(codes.unsupportedOperation, `Mechanism "${plugin.id}" does not import a state itself.`, {
    hint: 'Run hypersync snapshot restore, which also works under this mechanism.',
  });
}

/**
 * Checks that a backup is complete enough for an exact restore.
 *
 * @throws HS-2018 for a backup whose exact restore would delete keys that its cluster had.
 */
export function requireWholeState({ partial }: Pick<SavedState, 'partial'>): void {
  if (partial !== true) return;
  const message =
    'This backup has only the keys that a migration affected, so an exact restore would delete the others.';
  throw new HyperSyncError(codes.operationRejected, message, { hint: 'Restore it without --exact.' });
}

/**
 * Checks a restore without changing anything, and returns the function that carries it out. That function replaces the
 * saved keys in batches. It is not atomic, and repeating it gives the same result.
 *
 * @param requireFit Throws if the state cannot hold the result.
 * @throws HS-2947 if a part of the backup would be lost without `allowWeaker`.
 */
export async function prepareRestore(
  state: StateRequests,
  source: SavedState,
  { allowWeaker = false, losses = [], ...options }: RestoreOptions,
  requireFit: (plan: PlannedRestore) => Promise<void>,
): Promise<() => Promise<RestoreSummary>> {
  const { exact = false, ...callOptions } = options;
  const { id, guarantee, operations } = state.plugin.descriptor;
  const isForeign = source.mechanism !== id;
  checkTarget(state.plugin, source, exact);
  if (exact) requireWholeState(source);
  const present = source.entries.filter(({ values }) => values.length > 0);
  const wanted = present.filter(({ key }) => !isReserved(key));
  const entries = wanted.map((entry) => stateEntryOf(isForeign ? { key: entry.key, values: entry.values } : entry));
  for (const entry of entries) checkSize(entry);

  // In a backup that does not record types, a typed value looks like plain bytes. If the mechanism has typed values,
  // such a backup therefore must not overwrite a key that holds one now.
  const mayHideTypes = !isForeign && source.typed !== true && operations.includes('mutate') && isKeyed(state.plugin);
  const keepsSiblings = guarantee === 'causal' || (!isForeign && !mayHideTypes);
  const lost = {
    untyped: isForeign ? wanted.filter(({ types }) => types !== undefined).length : 0,
    flattened: keepsSiblings ? 0 : wanted.filter(({ values }) => values.length > 1).length,
    skipped: present.length - wanted.length,
  };
  if (!allowWeaker) refuseLosses(lost, losses);
  const before = isKeyed(state.plugin) ? await saveState(state, callOptions) : null;
  if (before !== null) await requireFit(planOf(before, entries, exact));

  const importOptions = { timeoutMs: TIMEOUT_MS, ...options };
  const importer = new Importer(state, entries, mayHideTypes, importOptions);
  return async () => {
    try {
      await importer.importAll();
    } catch (thrown) {
      const { restored, deleted } = importer;
      if (restored + deleted === 0) throw thrown;
      // Only the mechanism knows what data types and tombstones cost, so a restore can pass the check and not fit.
      if (exact && before !== null && errorFrom(thrown).code === codes.stateFull) {
        const former = before.entries.filter(({ key, values }) => values.length > 0 && !isReserved(key));
        await new Importer(state, former.map(stateEntryOf), false, importOptions).importAll();
        throw new HyperSyncError(codes.stateFull, 'The backup does not fit, so the former keys were put back.', {
          hint: "Raise the mechanism's limit, or restore into a total-order cluster, which keeps its keys on disk.",
          cause: thrown,
        });
      }
      throw partlyDone(
        thrown,
        `The restore has written ${restored} of ${entries.length} keys, and deleted ${deleted}.`,
      );
    }

    return {
      restored: importer.restored,
      deleted: importer.deleted,
      kept: entries.length - importer.restored,
      ...lost,
    };
  };
}

function refuseLosses(
  { untyped, flattened, skipped }: Pick<RestoreSummary, 'untyped' | 'flattened' | 'skipped'>,
  others: readonly string[],
): void {
  const losses = [
    ...others,
    ...(untyped > 0 ? [`data types (keys: ${untyped})`] : []),
    ...(flattened > 0 ? [`siblings (keys: ${flattened})`] : []),
    ...(skipped > 0 ? [`personal data (keys: ${skipped})`] : []),
  ];
  if (losses.length === 0) return;
  const message = `The restore would lose ${losses.join('; and ')}. Nothing was restored.`;
  throw new HyperSyncError(codes.restoreNeedsConsent, message);
}

function planOf({ entries: present }: SavedState, entries: readonly StateEntry[], exact: boolean): PlannedRestore {
  const restored = new Set(entries.map(({ key }) => key));
  const staying = present.filter(({ key }) => !restored.has(key) && (!exact || isReserved(key)));
  const result = [...staying, ...entries.map(savedValuesOf)].filter(({ values }) => values.length > 0);
  return { present, result, lastKeys: new Set([...batchesOf(entries)].at(-1)?.map(({ key }) => key)) };
}

/** Writes the entries of one restore, and counts the keys that it has changed. */
class Importer {
  readonly #state: StateRequests;
  readonly #entries: readonly StateEntry[];
  readonly #exact: boolean;
  readonly #mayHideTypes: boolean;
  readonly #options: CallOptions;
  restored = 0;
  deleted = 0;

  constructor(
    state: StateRequests,
    entries: readonly StateEntry[],
    mayHideTypes: boolean,
    { exact = false, ...options }: RestoreOptions,
  ) {
    this.#state = state;
    this.#entries = entries;
    this.#exact = exact;
    this.#mayHideTypes = mayHideTypes;
    this.#options = options;
  }

  /**
   * Imports the entries in batches. An exact restore deletes the other keys last, so that a backup which the mechanism
   * refuses deletes nothing. Only if a keyed state turns out to be full are those keys deleted earlier.
   */
  async importAll(): Promise<void> {
    let next = 0;
    try {
      for (const batch of batchesOf(this.#entries)) {
        await this.#importBatch(batch);
        next += batch.length;
      }
    } catch (thrown) {
      if (errorFrom(thrown).code !== codes.stateFull || !isKeyed(this.#state.plugin)) throw thrown;
      await this.#importIntoFullState(this.#entries.slice(next));
    }
    if (this.#exact) await this.#deleteUnsavedKeys();
  }

  /** Frees what the restore can free before it adds anything more: it deletes first, and writes growing keys last. */
  async #importIntoFullState(remaining: readonly StateEntry[]): Promise<void> {
    if (this.#exact) await this.#deleteUnsavedKeys();
    const { growing = [], others = [] } = await groupByGrowth(this.#state, remaining, this.#options);
    for (const batch of batchesOf(others)) await this.#importBatch(batch, { cannotGrow: true });
    for (const batch of batchesOf(growing)) await this.#importBatch(batch);
  }

  async #importBatch(batch: readonly StateEntry[], { cannotGrow = false } = {}): Promise<void> {
    const options = this.#options;
    options.readmit?.();
    const imported = this.#mayHideTypes ? await withoutTyped(this.#state, batch, options) : batch;
    await this.#state.write({ type: 'import', entries: imported }, { ...options, cannotGrow });
    this.restored += imported.length;
  }

  async #deleteUnsavedKeys(): Promise<void> {
    const all = { type: 'delete', ...prefixRange(new Uint8Array()) } as const;
    const { deleted } = await deleteRange(
      this.#state,
      all,
      this.#options,
      new Set(this.#entries.map(({ key }) => key)),
    );
    this.deleted += deleted;
  }
}

/** Separates the entries that grow the state, because their key is absent or holds fewer bytes now, from the others. */
async function groupByGrowth(
  state: StateRequests,
  entries: readonly StateEntry[],
  options: CallOptions,
): Promise<Partial<Record<'growing' | 'others', readonly StateEntry[]>>> {
  const bytesOf = (values: readonly TypedValue[]): number => values.reduce((sum, { value }) => sum + value.length, 0);
  const grows = async ({ key, values }: StateEntry): Promise<boolean> => {
    const held = (await state.get(key, options)).result.values;
    return held.length === 0 || bytesOf(values) > bytesOf(held);
  };
  const growth: boolean[] = [];
  for (const batch of batchesOf(entries)) growth.push(...(await Promise.all(batch.map(grows))));
  return Object.groupBy(entries, (_, i) => (growth[i] === true ? 'growing' : 'others'));
}

/** Leaves out the keys that hold a typed value now, which plain bytes would destroy. */
async function withoutTyped(
  state: StateRequests,
  batch: readonly StateEntry[],
  options: CallOptions,
): Promise<readonly StateEntry[]> {
  const held = await Promise.all(batch.map(({ key }) => state.get(key, options)));
  return batch.filter((_, i) => held[i]!.result.values.every(({ type }) => type === undefined));
}

function* batchesOf(entries: readonly StateEntry[]): Generator<readonly StateEntry[]> {
  let batch: StateEntry[] = [];
  let bytes = 0;
  for (const entry of entries) {
    const size = sizeOf(entry);
    if (batch.length === BATCH_KEYS || (batch.length > 0 && bytes + size > BATCH_BYTES)) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(entry);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}

function stateEntryOf(entry: SavedValues): StateEntry {
  const values = entry.values.map((value, i): TypedValue => {
    const type = entry.types?.[i];
    const saved = entry.saved?.[i];
    return { value, ...(type != null && { type }), ...(saved != null && { saved }) };
  });
  return { key: entry.key, values };
}

function checkTarget(plugin: AdmittedPlugin, { mechanism }: SavedState, exact: boolean): void {
  requireImports(plugin);
  if (isKeyed(plugin) || (mechanism === plugin.id && !exact)) return;
  const message = `Mechanism "${plugin.id}" has no keys, so it can only merge a backup that it has saved itself.`;
  const hint = mechanism === plugin.id ? 'Restore without --exact.' : `Restore into a cluster that runs ${mechanism}.`;
  throw new HyperSyncError(codes.operationRejected, message, { hint });
}

function checkSize({ key, values }: StateEntry): void {
  if (!key.isWellFormed()) throw unfitKey(key, 'is not UTF-8');
  if (Buffer.byteLength(key) > LIMITS.keyBytes) throw unfitKey(key, `is longer than ${LIMITS.keyBytes} bytes`);
  if (values.some(({ type, value }) => type === undefined && value.length > LIMITS.proposalBytes))
    throw unfitKey(key, `has a value of more than ${LIMITS.proposalBytes} bytes`);
}

/** Returns the error for a saved key that the mechanism cannot hold. */
export function unfitKey(key: string, problem: string): HyperSyncError {
  const message = `The saved key ${JSON.stringify(key.slice(0, 200))} ${problem}. Nothing was restored.`;
  return new HyperSyncError(codes.limitExceeded, message, {
    hint: 'Restore into a total-order cluster, or into the mechanism that saved the file.',
  });
}
