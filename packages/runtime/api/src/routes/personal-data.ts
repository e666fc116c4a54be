import { codes, HyperSyncError, type JsonValue } from '@hypersync/base';
import type { PersonalValue, Retention, SubjectSelector, ValueAddress } from '@hypersync/compliance/personal-data';
import { fromJson, toJson } from '../bytes-as-json.ts';
import type { Handler } from '../call.ts';
import { personalDataOf } from '../personal-data-source.ts';
import { invalidRequest } from '../store/parameters.ts';

type Query = SubjectSelector & { readonly after?: string };

const timeOf = (ms: number | null): string | null => (ms === null ? null : new Date(ms).toISOString());

const retentionOf = ({ purpose, expiresAt }: Retention): object => ({ purpose, expiresAt: timeOf(expiresAt) });

function describe({ purpose, name, value, writtenAt, expiresAt }: PersonalValue): object {
  return { purpose, name, bytes: value.length, writtenAt: timeOf(writtenAt), expiresAt: timeOf(expiresAt) };
}

const withValue = (found: PersonalValue): object => ({ ...describe(found), value: toJson(found.value) });

export const getDataKeys: Handler = async (_call, context) => (await personalDataOf(context)).report();

export const putPersonalValue: Handler = async ({ body }, context) => {
  const { value, ...request } = body as ValueAddress & { value: JsonValue; retainSeconds?: number };
  if (value === null) throw invalidRequest('The request body: $.value must not be null.');
  return retentionOf(await (await personalDataOf(context)).data.put({ ...request, value: fromJson(value, '$.value') }));
};

export const getPersonalValue: Handler = async ({ body }, context) => {
  const found = await (await personalDataOf(context)).data.get(body as ValueAddress);
  if (found !== undefined) return withValue(found);
  throw new HyperSyncError(codes.personalValueNotFound, 'The subject has no value with this purpose and name.');
};

export const deletePersonalValue: Handler = async ({ body }, context) => ({
  deleted: await (await personalDataOf(context)).data.delete(body as ValueAddress),
});

export const listPersonalValues: Handler = async ({ body }, context) => {
  const { values, ...rest } = await (await personalDataOf(context)).data.list(body as Query);
  return { values: values.map(describe), ...rest };
};

// No audit entry names a subject, because the audit log cannot be erased.

export const exportPersonalValues: Handler = async ({ body, caller }, context) => {
  const { values, ...rest } = await (await personalDataOf(context)).data.list(body as Query);
  await context.audit?.record({ by: caller.name, event: 'personal-data.exported', facts: { values: values.length } });
  return { values: values.map(withValue), ...rest };
};

export const setRetention: Handler = async ({ body, caller }, context) => {
  const request = body as SubjectSelector & { retainSeconds: number | null };
  const record = async (keyIds: readonly string[]): Promise<void> => {
    const facts = { keyIds, retainSeconds: request.retainSeconds };
    await context.audit?.record({ by: caller.name, event: 'personal-data.retention-set', facts });
  };
  return { purposes: (await (await personalDataOf(context)).data.setRetention(request, record)).map(retentionOf) };
};

export const eraseSubject: Handler = async ({ body, caller: { name: by } }, context) => {
  const { audit } = context;
  const { data, backups } = await personalDataOf(context);
  const erasure = await data.erase(body as SubjectSelector, async (ids) => {
    await audit?.record({ by, event: 'personal-data.erasure-asked', facts: { keyIds: ids } });
  });
  const { keyIds, unconfirmed } = erasure;
  audit?.note({ by, event: 'personal-data.erased', facts: { keyIds, unconfirmed } });
  const outdated = await backups.outdated();
  return { ...erasure, ...(outdated.length > 0 && { backups: outdated }) };
};
