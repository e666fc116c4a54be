/** @file Reads the entries of a plugin that holds its own state, and converts between their forms. */
import { codes, formatSize, HyperSyncError } from '@hypersync/base';
import {
  decodeEntriesReply,
  NO_SESSION_ID,
  type KeyedValues,
  type ScanRequest,
  type StateEntry,
  type StateResult,
} from '@hypersync/interface';
import { outcomeOf } from '../driver/outcome-listener.ts';
import type { Epoch } from '../epoch/epoch.ts';
import { changesAny } from '../epoch/settings.ts';
import { exportsState, isKeyed } from '../plugins/requests.ts';
import type { Replica, Successor } from './epoch-kind.ts';
import { checksLosses } from '../epoch/old-rules.ts';

const PAGE = { limit: 4096, maxBytes: 4 * 1024 * 1024 } as const;

/** Reduces typed values to their bytes. */
export function withoutTypes(entries: readonly StateEntry[]): readonly KeyedValues[] {
  return entries.map(({ key, values }) => ({ key, values: values.map(({ value }) => value) }));
}

/** Wraps plain bytes as values without a type. */
export function asPlainEntries(entries: readonly KeyedValues[]): readonly StateEntry[] {
  return entries.map(({ key, values }) => ({ key, values: values.map((value) => ({ value })) }));
}

/** Reads all entries of a mechanism that holds its own state. */
export async function scanEntries(
  member: Replica,
  form: ScanRequest['form'] = 'values',
): Promise<readonly StateEntry[]> {
  if (!exportsState(member.deps.plugin)) return asPlainEntries((await member.exportState()).entries);
  const entries: StateEntry[] = [];
  for await (const page of readPages(member, form, member.descriptor.reads[0]!)) entries.push(...page);
  return entries;
}

/** Yields the state of a plugin that exports it, in the order of its keys. */
export async function* readPages(
  member: Replica,
  form: ScanRequest['form'],
  level: ScanRequest['level'],
): AsyncGenerator<readonly StateEntry[]> {
  for (let from = ''; ;) {
    const { entries, more } = await readPage(member, { from, to: null, form, level });
    yield entries;
    if (!more || entries.length === 0) return;
    from = `${entries.at(-1)!.key}\0`;
  }
}

/** Reads the first page of a range of keys from the plugin. */
export async function readPage(
  { driver, self }: Replica,
  range: Pick<ScanRequest, 'from' | 'to' | 'form' | 'level'>,
): Promise<StateResult<'scan'>> {
  const request = { type: 'scan', ...range, ...PAGE } as const;
  const outcome = await outcomeOf((listener) =>
    driver.request(listener, { request, session: NO_SESSION_ID, sequence: 0 }),
  );
  if (outcome.kind === 'result' && outcome.result.type === 'scan') return outcome.result;
  throw cannotRead(self);
}

/** Returns the error for a mechanism that does not answer a request for its state. */
export function cannotRead(self: string): HyperSyncError {
  return new HyperSyncError(codes.nodeNotRunning, `Node "${self}" cannot read its state for the migration now.`, {
    hint: 'Wait until hypersync status shows the node as ready.',
  });
}

/** Has the plugin convert a sealed state into key-value entries. */
export async function sealedEntries(member: Replica, sealed: Uint8Array): Promise<readonly KeyedValues[]> {
  const entries = decodeEntriesReply(await member.realm.call('entries', sealed));
  if (entries !== null) return entries;
  throw new HyperSyncError(
    codes.pluginViolatedInterface,
    `Mechanism "${member.descriptor.id}" cannot read its own sealed state.`,
  );
}

/** Whether the next mechanism gets the values as an application reads them, not as the sealed state exports them. */
export function transfersReadableValues(member: Replica, next: Epoch): boolean {
  return isKeyed(member.deps.plugin) && checksLosses(next);
}

/** Returns the final state of a mechanism whose members all seal with the same state. */
export async function finalEntries(member: Replica, sealed: Uint8Array, next: Epoch): Promise<readonly StateEntry[]> {
  return transfersReadableValues(member, next)
    ? scanEntries(member)
    : asPlainEntries(await sealedEntries(member, sealed));
}

/** Returns why a typed value is too large to become a plain value of the next mechanism, as a sentence, or null. */
export function valueProblem(entries: readonly StateEntry[], { epoch, descriptor, kind }: Successor): string | null {
  const maxBytes = kind.maxValueBytes(epoch);
  const large = entries.find(({ values }) => values.some(({ value }) => value.length > maxBytes));
  if (large === undefined) return null;
  return `A key that starts with ${JSON.stringify(large.key.slice(0, 40))} has a value of more than ${formatSize(maxBytes)}, which mechanism "${descriptor.id}" cannot hold. Split or delete it first.`;
}

/** Whether the mechanism stays, but a setting changes that gives its state another meaning. */
export function resetsState({ descriptor, genesis: { epoch } }: Replica, next: Epoch): boolean {
  return next.mechanism === epoch.mechanism && changesAny(descriptor, descriptor.resettingSettings ?? [], epoch, next);
}
