/** @file The REST handlers for personal values. */
import { codes, HyperSyncError, type JsonValue } from '@hypersync/base';
import type {
  PersonalDataRequest,
  PersonalDataResult,
  PersonalEntry,
  PersonalOperation,
  PersonalRetention,
} from '@hypersync/kv-model';
import { roomForPersonalData } from '@hypersync/network/server';
import { fromJson, toJson } from '../bytes-as-json.ts';
import type { ApiContext, Call, Handler } from '../call.ts';
import { personalDataOf } from '../personal-data-source.ts';
import { invalidRequest } from '../store/parameters.ts';

type Body = Omit<PersonalDataRequest, 'operation' | 'value' | 'retainSeconds'> & {
  readonly value?: JsonValue;
  readonly retainSeconds?: number | null;
};

async function perform(operation: PersonalOperation, call: Call, context: ApiContext): Promise<PersonalDataResult> {
  const { value, retainSeconds, ...selector } = call.body as Body;
  if (value === null) throw invalidRequest('The request body: $.value must not be null.');
  const bytes = value === undefined ? undefined : fromJson(value, '$.value');
  const request = { ...selector, operation, value: bytes, retainSeconds: retainSeconds ?? undefined };
  const caller = { name: call.caller.name, guard: call.guard, audit: context.audit };
  await roomForPersonalData(call.memory.room, operation);
  return (await personalDataOf(context)).perform(request, caller);
}

const timeOf = (ms: number | null): string | null => (ms === null ? null : new Date(ms).toISOString());

const retentionOf = ({ purpose, expiresAt }: PersonalRetention): object => ({ purpose, expiresAt: timeOf(expiresAt) });

function describe({ purpose, name, bytes, writtenAt, expiresAt }: PersonalEntry): object {
  return { purpose, name, bytes, writtenAt: timeOf(writtenAt), expiresAt: timeOf(expiresAt) };
}

const withValue = (found: PersonalEntry): object => ({ ...describe(found), value: toJson(found.value) });

const missingIn = ({ missingValues }: PersonalDataResult): object => (missingValues === 0 ? {} : { missingValues });

export const getDataKeys: Handler = async ({ guard }, context) => {
  const service = await personalDataOf(context);
  const { ended } = context.node();
  if (ended?.code === codes.nodeNotInCluster) throw removedError(ended, service.status.liveKeys);
  const report = await service.report();
  return guard.tenant === undefined ? report : { ...report, backups: null };
};

/** What a removed node knows about the keys is out of date, so it reports only what it still holds. */
function removedError({ code, message }: HyperSyncError, liveKeys: number): HyperSyncError {
  if (liveKeys === 0)
    return new HyperSyncError(code, `${message} It holds no data key.`, {
      hint: 'Ask a current member for the state of the data keys.',
      details: { liveKeys },
    });
  const held = `It learns of no further erasure, and still holds ${liveKeys} data ${liveKeys === 1 ? 'key' : 'keys'}.`;
  return new HyperSyncError(code, `${message} ${held}`, {
    hint: 'Stop it and run hypersync wipe, and ask a current member for the state of the data keys.',
    details: { liveKeys },
  });
}

export const putPersonalValue: Handler = async (call, context) =>
  retentionOf((await perform('put', call, context)).purposes[0]!);

export const getPersonalValue: Handler = async (call, context) => {
  const [found] = (await perform('get', call, context)).values;
  if (found !== undefined) return withValue(found);
  throw new HyperSyncError(codes.personalValueNotFound, 'The subject has no value with this purpose and name.');
};

export const deletePersonalValue: Handler = async (call, context) => ({
  deleted: (await perform('delete', call, context)).deleted,
});

export const listPersonalValues: Handler = async (call, context) => {
  const page = await perform('list', call, context);
  return { values: page.values.map(describe), next: page.next, ...missingIn(page) };
};

export const exportPersonalValues: Handler = async (call, context) => {
  const page = await perform('export', call, context);
  return { values: page.values.map(withValue), next: page.next, ...missingIn(page) };
};

export const setRetention: Handler = async (call, context) => {
  const { purposes } = await perform('retention', call, context);
  if (purposes.length > 0) return { purposes: purposes.map(retentionOf) };
  throw new HyperSyncError(codes.personalValueNotFound, 'No data matches, so no retention period was set.');
};

export const eraseSubject: Handler = async (call, context) => {
  const erasure = await perform('erase', call, context);
  const { keyIds, unconfirmed, outdatedBackups } = erasure;
  if (outdatedBackups.length === 0) return { keyIds, unconfirmed, ...missingIn(erasure) };
  const backups = await (await personalDataOf(context)).backups.outdated({ local: true });
  return { keyIds, unconfirmed, ...missingIn(erasure), backups };
};
