/** @file The `personal-data` commands. They call the REST API. */
import type { Epochs, PersonalAddress, PersonalValue, PersonalValues, Retention } from '@hypersync/api/rest';
import { bytesToJson, codes, formatSize, HyperSyncError, isHyperSyncError, LIMITS } from '@hypersync/base';
import { SHARED_DATA } from '@hypersync/kv-model';
import { usageError, type Context } from '../../context.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { forTerminal, keyInLine } from '../../escape.ts';
import { allOf } from '../../remote/read-stream.ts';
import { quotedList } from '../../report.ts';
import { missingValuesError, missingValuesText } from './missing-values.ts';
import { backupLines, print, secondsIn } from './shared.ts';

export interface PersonalDataFlags extends NodeFlags {
  readonly tenant?: string;
  readonly purpose?: string;
  readonly retain?: string;
  readonly yes?: boolean;
}

type Command = (context: Context, flags: PersonalDataFlags, args: readonly string[]) => Promise<number>;

/** Returns the fields that select data. Every request is built from it, so that none can leave out a flag. */
const selectorOf = ({ tenant, purpose }: PersonalDataFlags, subject: string) => ({
  subject,
  tenant,
  purpose,
});

/** Returns the fields that identify one value, from the first three arguments of a command. */
function addressOf(flags: PersonalDataFlags, [subject, purpose, name]: readonly string[]): PersonalAddress {
  return { ...selectorOf(flags, subject!), purpose: purpose!, name: name! };
}

/** Names the purpose and the tenant to which a request was limited, for the end of a sentence. */
function scopeText(tenant: string | undefined, purpose: string | undefined): string {
  const forPurpose = purpose === undefined ? '' : ` for the purpose "${purpose}"`;
  if (tenant === undefined) return forPurpose;
  return `${forPurpose} in ${tenant === SHARED_DATA ? 'the shared data' : `the data of the tenant "${tenant}"`}`;
}

const nothingText = (flags: PersonalDataFlags): string =>
  `Nothing is stored about this subject${scopeText(flags.tenant, flags.purpose)}.`;

const notFound = (message: string): HyperSyncError =>
  new HyperSyncError(codes.personalValueNotFound, message, { hint: 'Check the subject, the purpose and the tenant.' });

const until = ({ expiresAt }: Retention): string => `kept until ${expiresAt ?? 'it is erased'}`;

async function allValues(
  context: Context,
  flags: PersonalDataFlags,
  operation: 'listPersonalValues' | 'exportPersonalValues',
  subject: string,
) {
  const values: PersonalValue[] = [];
  let missingValues: number | undefined;
  for (let after: string | null = ''; after !== null;) {
    const body = { ...selectorOf(flags, subject), after };
    const page: PersonalValues = await remoteOf(context, flags).call(operation, { body });
    values.push(...page.values);
    after = page.next;
    missingValues ??= page.missingValues;
  }
  values.sort((a, b) => (`${a.purpose} ${a.name}` < `${b.purpose} ${b.name}` ? -1 : 1));
  return missingValues === undefined ? { values } : { values, missingValues };
}

/** Writes one value. The value `-` stands for standard input. */
export const put: Command = async (context, flags, args) => {
  const given = args[3];
  const retainSeconds = flags.retain === undefined ? undefined : secondsIn(flags.retain);
  const { stdin } = context.environment;
  const value = given === '-' ? bytesToJson(await allOf(stdin(), LIMITS.personalValueBytes, 'Standard input')) : given;
  const body = { ...addressOf(flags, args), value, retainSeconds };
  const retention = await remoteOf(context, flags).call('putPersonalValue', { body });
  return print(context, { purposes: [retention] }, `The value is stored, and is ${until(retention)}.`);
};

/** Prints one value. A pipe or file gets its exact bytes. */
export const get: Command = async (context, flags, args) => {
  const found = await remoteOf(context, flags).call('getPersonalValue', { body: addressOf(flags, args) });
  // Only a list leaves the values out.
  const value = found.value!;
  const bytes = typeof value === 'string' ? Buffer.from(value) : Buffer.from(value.base64, 'base64');
  return print(context, { values: [found] }, context.environment.stdout.isTTY === true ? forTerminal(bytes) : bytes);
};

/** Deletes one value. */
export const remove: Command = async (context, flags, args) => {
  const body = addressOf(flags, args);
  const { deleted } = await remoteOf(context, flags).call('deletePersonalValue', { body });
  return print(
    context,
    { deleted },
    deleted ? 'The value is deleted.' : `There is no such value${scopeText(flags.tenant, body.purpose)}.`,
  );
};

/** Lists what is stored about a subject, without the values. */
export const list: Command = async (context, flags, [subject]) => {
  const found = await allValues(context, flags, 'listPersonalValues', subject!);
  const lines = found.values.map(
    (one) => `${one.purpose} ${keyInLine(one.name)}: ${formatSize(one.bytes)}, ${until(one)}`,
  );
  return print(context, found, lines.join('\n') || nothingText(flags), missingValuesError(found.missingValues));
};

/** Prints all values of a subject as JSON. */
export const exportValues: Command = async (context, flags, [subject]) => {
  const facts = { subject, ...(await allValues(context, flags, 'exportPersonalValues', subject!)) };
  return print(context, facts, JSON.stringify(facts, null, 2), missingValuesError(facts.missingValues));
};

/** Sets when the data of a subject is erased. */
export const retention: Command = async (context, flags, [subject, period]) => {
  const request = {
    ...selectorOf(flags, subject!),
    retainSeconds: period === 'none' ? null : secondsIn(period!),
  };
  const { purposes } = await remoteOf(context, flags)
    .call('setRetention', { body: request })
    .catch((error: unknown) => {
      // The report below names the tenant and the purpose to which the request was limited.
      if (isHyperSyncError(error) && error.code === codes.personalValueNotFound) return { purposes: [] };
      throw error;
    });
  return print(
    context,
    { purposes },
    purposes.map((one) => `${one.purpose}: ${until(one)}`).join('\n') || nothingText(flags),
    purposes.length === 0 ? notFound('No retention period was set.') : undefined,
  );
};

/** Destroys the data keys of a subject, or of one of its purposes. */
export const erase: Command = async (context, flags, [subject]) => {
  if (flags.yes !== true)
    throw usageError('An erasure cannot be undone, not even from a backup.', 'Add --yes to erase the subject.');
  const erasure = await remoteOf(context, flags).call('eraseSubject', { body: selectorOf(flags, subject!) });
  const { keyIds, unconfirmed, missingValues, backups = [] } = erasure;
  const lines = [
    keyIds.length === 0 ? `Nothing was erased. ${nothingText(flags)}` : `Destroyed the data keys ${keyIds.join(', ')}.`,
    unconfirmed.length === 0
      ? 'All members have confirmed.'
      : `These members have not confirmed, and will destroy their copies when they return: ${quotedList(unconfirmed)}.`,
    ...(await formerMemberLines(context, flags)),
    ...backupLines(backups),
  ];
  const shortfall =
    missingValuesError(missingValues) ??
    (unconfirmed.length > 0 ? unconfirmedError() : undefined) ??
    (backups.some(({ pendingErasures }) => pendingErasures !== 0) ? outdatedBackupError() : undefined) ??
    (keyIds.length === 0 ? notFound('No member holds a data key of this subject.') : undefined);
  return print(context, erasure, lines.join('\n'), shortfall);
};

const outdatedBackupError = (): HyperSyncError =>
  new HyperSyncError(codes.keyBackupOutdated, 'A key backup may still hold a destroyed key.');

function unconfirmedError(): HyperSyncError {
  return new HyperSyncError(codes.dataKeysUnavailable, 'The erasure has not reached every member.', {
    hint: 'Start the members that have not confirmed, and repeat the erasure.',
  });
}

/** The cluster cannot ask a former member whether it has learned of its removal, so an erasure names all of them. */
async function formerMemberLines(context: Context, flags: NodeFlags): Promise<readonly string[]> {
  try {
    const everMembers = new Set<string>();
    let current: readonly string[] = [];
    for (let since: number | null = 1; since !== null;) {
      const page: Epochs = await remoteOf(context, flags).call('getEpochs', { query: { since } });
      for (const { members } of page.periods) {
        current = members.map(({ id }) => id);
        for (const id of current) everMembers.add(id);
      }
      since = page.next;
    }
    const former = [...everMembers].filter((id) => !current.includes(id));
    if (former.length === 0) return [];
    return [
      `Former members were not asked: ${quotedList(former)}. Run hypersync wipe on any that was down when it was removed, because it still has its keys.`,
    ];
  } catch (thrown) {
    // The erasure is done, and a client that may erase need not have the right to read the history.
    if (!isHyperSyncError(thrown)) throw thrown;
    return [];
  }
}

const NEEDS_STORE = 'For that, it needs a quorum and a mechanism with total order.';

/** Prints the state of the node's data keys and of their backups. */
export const status: Command = async (context, flags) => {
  const keys = await remoteOf(context, flags).call('getDataKeys');
  const { liveKeys, destroyedKeys, complete, unsynchronized, missingValues, backups } = keys;
  const comparison =
    unsynchronized?.length === 0
      ? 'This node has compared its keys with all other members.'
      : `This node has not been able to compare its keys with ${unsynchronized ? quotedList(unsynchronized) : 'the others'}.`;
  const lines = [`Data keys: ${liveKeys} live, ${destroyedKeys} destroyed.`, comparison];
  if (!complete) lines.push('Its key file is new, and counts only once it has been filled from the other members.');
  if (missingValues === null)
    lines.push(`The node cannot tell whether the key of any value is missing. ${NEEDS_STORE}`);
  else if (missingValues > 0) lines.push(missingValuesText(missingValues));
  if (backups === null)
    lines.push(`The node cannot list the key backups, which may still hold destroyed keys. ${NEEDS_STORE}`);
  if (backups?.length === 0 && liveKeys > 0)
    lines.push('No key backup is on record. Make one with hypersync personal-data keys save FILE.');
  lines.push(...backupLines(backups ?? []));
  return print(context, { keys }, lines.join('\n'));
};
