/** @file The `personal-data` commands. They call the REST API. */
import { bytesToJson, formatSize, LIMITS, type JsonBytes } from '@hypersync/base';
import type { Erasure, KeyStatus } from '@hypersync/compliance/personal-data';
import { integerFlag, usageError, type Context } from '../../context.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { forTerminal, keyInLine } from '../../escape.ts';
import { allOf } from '../../remote/read-stream.ts';
import { quotedList } from '../../report.ts';

export interface PersonalDataFlags extends NodeFlags {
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

const SECONDS = { s: 1, m: 60, h: 3600, d: 86_400 } as const;
const NOTHING = 'Nothing is stored about this subject.';

function post<T>(context: Context, flags: PersonalDataFlags, action: string, body: object): Promise<T> {
  return remoteOf(context, flags).request<T>('POST', `/v1/personal-data/${action}`, body);
}

function print({ report }: Context, facts: object, text: string | Buffer): number {
  report.result({ schemaVersion: 1, kind: 'personal-data', ...facts }, text);
  return 0;
}

function secondsIn(period: string): number {
  const [, count, unit] = /^(\d+)([smhd])$/.exec(period) ?? [];
  if (count === undefined) throw usageError('A retention period is a number with s, m, h or d, such as 90d.');
  const seconds = String(Number(count) * SECONDS[unit as keyof typeof SECONDS]);
  return integerFlag(seconds, 'The retention period in seconds', { most: LIMITS.retentionSeconds });
}

const until = ({ expiresAt }: Retention): string => `kept until ${expiresAt ?? 'it is erased'}`;

async function allValues(context: Context, flags: PersonalDataFlags, action: string, subject: string) {
  const values: Value[] = [];
  for (let after: string | null = ''; after !== null;) {
    const query = { subject, purpose: flags.purpose, after };
    const page: { values: Value[]; next: string | null } = await post(context, flags, action, query);
    values.push(...page.values);
    after = page.next;
  }
  return values.sort((a, b) => (`${a.purpose} ${a.name}` < `${b.purpose} ${b.name}` ? -1 : 1));
}

export const put: Command = async (context, flags, [subject, purpose, name, given]) => {
  const retainSeconds = flags.retain === undefined ? undefined : secondsIn(flags.retain);
  const { stdin } = context.environment;
  const value = given === '-' ? bytesToJson(await allOf(stdin(), LIMITS.personalValueBytes, 'Standard input')) : given;
  const retention = await post<Retention>(context, flags, 'put', { subject, purpose, name, value, retainSeconds });
  return print(context, { purposes: [retention] }, `The value is stored, and is ${until(retention)}.`);
};

export const get: Command = async (context, flags, [subject, purpose, name]) => {
  const found = await post<Required<Value>>(context, flags, 'get', { subject, purpose, name });
  const { value } = found;
  const bytes = typeof value === 'string' ? Buffer.from(value) : Buffer.from(value.base64, 'base64');
  return print(context, { values: [found] }, context.environment.stdout.isTTY === true ? forTerminal(bytes) : bytes);
};

export const remove: Command = async (context, flags, [subject, purpose, name]) => {
  const { deleted } = await post<{ deleted: boolean }>(context, flags, 'delete', { subject, purpose, name });
  return print(context, { deleted }, deleted ? 'The value is deleted.' : 'There is no such value.');
};

export const list: Command = async (context, flags, [subject]) => {
  const values = await allValues(context, flags, 'list', subject!);
  const lines = values.map((one) => `${one.purpose} ${keyInLine(one.name)}: ${formatSize(one.bytes)}, ${until(one)}`);
  return print(context, { values }, lines.join('\n') || NOTHING);
};

export const exportValues: Command = async (context, flags, [subject]) => {
  const facts = { subject, values: await allValues(context, flags, 'export', subject!) };
  return print(context, facts, JSON.stringify(facts, null, 2));
};

export const retention: Command = async (context, flags, [subject, period]) => {
  const request = { subject, purpose: flags.purpose, retainSeconds: period === 'none' ? null : secondsIn(period!) };
  const { purposes } = await post<{ purposes: Retention[] }>(context, flags, 'retention', request);
  return print(context, { purposes }, purposes.map((one) => `${one.purpose}: ${until(one)}`).join('\n') || NOTHING);
};

export const erase: Command = async (context, flags, [subject]) => {
  if (flags.yes !== true)
    throw usageError('An erasure cannot be undone, not even from a backup.', 'Add --yes to erase the subject.');
  const erasure = await post<Erasure>(context, flags, 'erase', { subject, purpose: flags.purpose });
  const { keyIds, unconfirmed } = erasure;
  const lines = [
    keyIds.length === 0 ? NOTHING : `Destroyed the data keys ${keyIds.join(', ')}.`,
    unconfirmed.length === 0
      ? 'All members have confirmed.'
      : `These members have not confirmed, and will destroy their copies when they return: ${quotedList(unconfirmed)}.`,
  ];
  return print(context, erasure, lines.join('\n'));
};

export const status: Command = async (context, flags) => {
  const keys = await remoteOf(context, flags).request<KeyStatus>('GET', '/v1/personal-data');
  const { liveKeys, destroyedKeys, complete, unsynchronized } = keys;
  const comparison =
    unsynchronized?.length === 0
      ? 'This node has compared its keys with all other members.'
      : `This node has not been able to compare its keys with ${unsynchronized ? quotedList(unsynchronized) : 'the others yet'}.`;
  const lines = [`Data keys: ${liveKeys} live, ${destroyedKeys} destroyed.`, comparison];
  if (!complete) lines.push('Its key file is new, and counts only once it has been filled from the other members.');
  return print(context, { keys }, lines.join('\n'));
};
