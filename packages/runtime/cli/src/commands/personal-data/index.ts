/** @file The `personal-data` commands. They call the REST API. */
import { bytesToJson, formatSize, LIMITS, type JsonBytes } from '@hypersync/base';
import type { BackupStatus, Erasure, KeyReport, KeyStatus } from '@hypersync/compliance/personal-data';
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

const NOTHING = 'Nothing is stored about this subject.';

const until = ({ expiresAt }: Retention): string => `kept until ${expiresAt ?? 'it is erased'}`;

async function allValues(context: Context, flags: PersonalDataFlags, action: string, subject: string) {
  const values: Value[] = [];
  let missingValues: number | undefined;
  for (let after: string | null = ''; after !== null;) {
    const query = { subject, tenant: flags.tenant, purpose: flags.purpose, after };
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
    subject,
    tenant: flags.tenant,
    purpose,
    name,
    value,
    retainSeconds,
  });
  return print(context, { purposes: [retention] }, `The value is stored, and is ${until(retention)}.`);
};

export const get: Command = async (context, flags, [subject, purpose, name]) => {
  const found = await post<Required<Value>>(context, flags, 'get', { subject, tenant: flags.tenant, purpose, name });
  const { value } = found;
  const bytes = typeof value === 'string' ? Buffer.from(value) : Buffer.from(value.base64, 'base64');
  return print(context, { values: [found] }, context.environment.stdout.isTTY === true ? forTerminal(bytes) : bytes);
};

export const remove: Command = async (context, flags, [subject, purpose, name]) => {
  const { deleted } = await post<{ deleted: boolean }>(context, flags, 'delete', {
    subject,
    tenant: flags.tenant,
    purpose,
    name,
  });
  return print(context, { deleted }, deleted ? 'The value is deleted.' : 'There is no such value.');
};

export const list: Command = async (context, flags, [subject]) => {
  const found = await allValues(context, flags, 'list', subject!);
  const lines = found.values.map(
    (one) => `${one.purpose} ${keyInLine(one.name)}: ${formatSize(one.bytes)}, ${until(one)}`,
  );
  return print(context, found, lines.join('\n') || NOTHING);
};

export const exportValues: Command = async (context, flags, [subject]) => {
  const facts = { subject, ...(await allValues(context, flags, 'export', subject!)) };
  return print(context, facts, JSON.stringify(facts, null, 2));
};

export const retention: Command = async (context, flags, [subject, period]) => {
  const request = {
    subject,
    tenant: flags.tenant,
    purpose: flags.purpose,
    retainSeconds: period === 'none' ? null : secondsIn(period!),
  };
  const { purposes } = await post<{ purposes: Retention[] }>(context, flags, 'retention', request);
  return print(context, { purposes }, purposes.map((one) => `${one.purpose}: ${until(one)}`).join('\n') || NOTHING);
};

export const erase: Command = async (context, flags, [subject]) => {
  if (flags.yes !== true)
    throw usageError('An erasure cannot be undone, not even from a backup.', 'Add --yes to erase the subject.');
  const erasure = await post<Erasure & { backups?: BackupStatus[] }>(context, flags, 'erase', {
    subject,
    purpose: flags.purpose,
  });
  const { keyIds, unconfirmed, missingValues, backups = [] } = erasure;
  if (missingValues !== undefined)
    context.report.note(`The erasure may be incomplete. ${missingValuesText(missingValues)} Then repeat the erasure.`);
  const lines = [
    keyIds.length === 0 ? NOTHING : `Destroyed the data keys ${keyIds.join(', ')}.`,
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
      : `This node has not been able to compare its keys with ${unsynchronized ? quotedList(unsynchronized) : 'the others yet'}.`;
  const lines = [`Data keys: ${liveKeys} live, ${destroyedKeys} destroyed.`, comparison];
  if (!complete) lines.push('Its key file is new, and counts only once it has been filled from the other members.');
  if (missingValues === null) lines.push('The cluster has not said in time whether the key of any value is missing.');
  else if (missingValues > 0) lines.push(missingValuesText(missingValues));
  if (backups?.length === 0 && liveKeys > 0)
    lines.push('No key backup is on record. Make one with hypersync personal-data keys backup FILE.');
  lines.push(...backupLines(backups ?? []));
  return print(context, { keys }, lines.join('\n'));
};
