/** @file The `personal-data` commands. They call the REST API. */
import { bytesToJson, formatSize, LIMITS, type JsonBytes } from '@hypersync/base';
import type { BackupStatus, Erasure, KeyReport, KeyStatus } from '@hypersync/compliance/personal-data';
import { SHARED_DATA } from '@hypersync/kv-model';
import { usageError, type Context } from '../../context.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { forTerminal, keyInLine } from '../../escape.ts';
import { allOf } from '../../remote/read-stream.ts';
import { quotedList } from '../../report.ts';
import { missingValuesText } from './missing-values.ts';
import { backupLines, post, print, secondsIn } from './shared.ts';

export interface PersonalDataFlags extends NodeFlags {
  readonly tenant?: string;
  readonly purpose?: string;
  readonly retain?: string;
  readonly yes?: boolean;
}

type Command = (context: Context, flags: PersonalDataFlags, args: readonly string[]) => Promise<number>;

interface Retention {
  readonly purpose: string;
  readonly expiresAt: string | null;
}

interface Value extends Retention {
  readonly name: string;
  readonly value?: JsonBytes;
  readonly bytes: number;
  readonly writtenAt: string;
}

/** Returns the fields that select data. Every request is built from it, so that none can leave out a flag. */
const selectorOf = ({ tenant, purpose }: PersonalDataFlags, subject: string | undefined) => ({
  subject,
  tenant,
  purpose,
});

/** Names the purpose and the tenant to which a request was limited, for the end of a sentence. */
function scopeText(tenant: string | undefined, purpose: string | undefined): string {
  const forPurpose = purpose === undefined ? '' : ` for the purpose "${purpose}"`;
  if (tenant === undefined) return forPurpose;
  return `${forPurpose} in ${tenant === SHARED_DATA ? 'the shared data' : `the data of the tenant "${tenant}"`}`;
}

const nothingText = (flags: PersonalDataFlags): string =>
  `Nothing is stored about this subject${scopeText(flags.tenant, flags.purpose)}.`;

const until = ({ expiresAt }: Retention): string => `kept until ${expiresAt ?? 'it is erased'}`;

async function allValues(context: Context, flags: PersonalDataFlags, action: string, subject: string) {
  const values: Value[] = [];
  let missingValues: number | undefined;
  for (let after: string | null = ''; after !== null;) {
    const query = { ...selectorOf(flags, subject), after };
    const page: { values: Value[]; next: string | null; missingValues?: number } = await post(
      context,
      flags,
      action,
      query,
    );
    values.push(...page.values);
    after = page.next;
    missingValues ??= page.missingValues;
  }
  values.sort((a, b) => (`${a.purpose} ${a.name}` < `${b.purpose} ${b.name}` ? -1 : 1));
  if (missingValues === undefined) return { values };
  context.report.note(`The result may be incomplete. ${missingValuesText(missingValues)}`);
  return { values, missingValues };
}

export const put: Command = async (context, flags, [subject, purpose, name, given]) => {
  const retainSeconds = flags.retain === undefined ? undefined : secondsIn(flags.retain);
  const { stdin } = context.environment;
  const value = given === '-' ? bytesToJson(await allOf(stdin(), LIMITS.personalValueBytes, 'Standard input')) : given;
  const retention = await post<Retention>(context, flags, 'put', {
    ...selectorOf(flags, subject),
    purpose,
    name,
    value,
    retainSeconds,
  });
  return print(context, { purposes: [retention] }, `The value is stored, and is ${until(retention)}.`);
};

export const get: Command = async (context, flags, [subject, purpose, name]) => {
  const found = await post<Required<Value>>(context, flags, 'get', { ...selectorOf(flags, subject), purpose, name });
  const { value } = found;
  const bytes = typeof value === 'string' ? Buffer.from(value) : Buffer.from(value.base64, 'base64');
  return print(context, { values: [found] }, context.environment.stdout.isTTY === true ? forTerminal(bytes) : bytes);
};

export const remove: Command = async (context, flags, [subject, purpose, name]) => {
  const { deleted } = await post<{ deleted: boolean }>(context, flags, 'delete', {
    ...selectorOf(flags, subject),
    purpose,
    name,
  });
  return print(
    context,
    { deleted },
    deleted ? 'The value is deleted.' : `There is no such value${scopeText(flags.tenant, purpose)}.`,
  );
};

export const list: Command = async (context, flags, [subject]) => {
  const found = await allValues(context, flags, 'list', subject!);
  const lines = found.values.map(
    (one) => `${one.purpose} ${keyInLine(one.name)}: ${formatSize(one.bytes)}, ${until(one)}`,
  );
  return print(context, found, lines.join('\n') || nothingText(flags));
};

export const exportValues: Command = async (context, flags, [subject]) => {
  const facts = { subject, ...(await allValues(context, flags, 'export', subject!)) };
  return print(context, facts, JSON.stringify(facts, null, 2));
};

export const retention: Command = async (context, flags, [subject, period]) => {
  const request = {
    ...selectorOf(flags, subject),
    retainSeconds: period === 'none' ? null : secondsIn(period!),
  };
  const { purposes } = await post<{ purposes: Retention[] }>(context, flags, 'retention', request);
  return print(
    context,
    { purposes },
    purposes.map((one) => `${one.purpose}: ${until(one)}`).join('\n') || nothingText(flags),
  );
};

export const erase: Command = async (context, flags, [subject]) => {
  if (flags.yes !== true)
    throw usageError('An erasure cannot be undone, not even from a backup.', 'Add --yes to erase the subject.');
  const erasure = await post<Erasure & { backups?: BackupStatus[] }>(
    context,
    flags,
    'erase',
    selectorOf(flags, subject),
  );
  const { keyIds, unconfirmed, missingValues, backups = [] } = erasure;
  if (missingValues !== undefined)
    context.report.note(`The erasure may be incomplete. ${missingValuesText(missingValues)} Then repeat the erasure.`);
  const lines = [
    keyIds.length === 0 ? `Nothing was erased. ${nothingText(flags)}` : `Destroyed the data keys ${keyIds.join(', ')}.`,
    unconfirmed.length === 0
      ? 'All members have confirmed.'
      : `These members have not confirmed, and will destroy their copies when they return: ${quotedList(unconfirmed)}.`,
    ...backupLines(backups),
  ];
  return print(context, erasure, lines.join('\n'));
};

export const status: Command = async (context, flags) => {
  // A node of release 0.2.0 reports only its own keys.
  const keys = await remoteOf(context, flags).request<KeyStatus & Partial<KeyReport>>('GET', '/v1/personal-data');
  const { liveKeys, destroyedKeys, complete, unsynchronized, missingValues = 0, backups } = keys;
  const comparison =
    unsynchronized?.length === 0
      ? 'This node has compared its keys with all other members.'
      : `This node has not been able to compare its keys with ${unsynchronized ? quotedList(unsynchronized) : 'the others'}.`;
  const lines = [`Data keys: ${liveKeys} live, ${destroyedKeys} destroyed.`, comparison];
  if (!complete) lines.push('Its key file is new, and counts only once it has been filled from the other members.');
  if (missingValues === null) lines.push('The cluster has not said in time whether the key of any value is missing.');
  else if (missingValues > 0) lines.push(missingValuesText(missingValues));
  if (backups?.length === 0 && liveKeys > 0)
    lines.push('No key backup is on record. Make one with hypersync personal-data keys save FILE.');
  lines.push(...backupLines(backups ?? []));
  return print(context, { keys }, lines.join('\n'));
};
