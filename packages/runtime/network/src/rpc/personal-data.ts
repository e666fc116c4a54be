/** @file Converts between the messages of client.proto for personal data and the types of the key-value model. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { PersonalDataRequest, PersonalDataResult, PersonalOperation } from '@hypersync/kv-model';
import type { Answer, PersonalData } from '../generated/client_pb.ts';
import type { Ask, Outcome } from './codec.ts';

const OPERATIONS: readonly PersonalOperation[] = ['put', 'get', 'delete', 'list', 'export', 'retention', 'erase'];
/** A cursor is a key of the store, which is shorter than this. */
const MAX_CURSOR_LENGTH = 128;

/** Converts a request to its message. */
export function personalDataAsk(request: PersonalDataRequest): Ask {
  const { operation, subject, tenant, purpose, name, value = new Uint8Array(), retainSeconds, after = '' } = request;
  const optional = {
    ...(tenant !== undefined && { tenant }),
    ...(purpose !== undefined && { purpose }),
    ...(name !== undefined && { name }),
    ...(retainSeconds !== undefined && { retainSeconds: BigInt(retainSeconds) }),
  };
  return { case: 'personalData', value: { operation, subject, value, after, ...optional } };
}

/**
 * Converts a message to a request.
 * @throws HS-2661 for an unknown operation, an invalid cursor, or a field that the operation would ignore.
 */
export function decodePersonalData(message: PersonalData): PersonalDataRequest {
  const { subject, tenant, purpose, name, value, after } = message;
  const operation = OPERATIONS.find((known) => known === message.operation);
  if (operation === undefined) throw invalid(`The operation must be one of ${OPERATIONS.join(', ')}.`);
  if (after.length > MAX_CURSOR_LENGTH) throw invalid('The field after must be the next of the previous page.');
  const retainSeconds = message.retainSeconds === undefined ? undefined : Number(message.retainSeconds);
  const checkUse = (field: string, isSet: boolean, users: readonly PersonalOperation[]): void => {
    if (isSet && !users.includes(operation)) throw invalid(`The field ${field} applies only to ${users.join(', ')}.`);
  };
  checkUse('name', name !== undefined, ['put', 'get', 'delete']);
  checkUse('value', value.length > 0, ['put']);
  checkUse('retain_seconds', retainSeconds !== undefined, ['put', 'retention']);
  checkUse('after', after !== '', ['list', 'export']);
  return { operation, subject, tenant, purpose, name, value, retainSeconds, after };
}

/** Converts a result to its message. */
export function personalResultOutcome(result: PersonalDataResult): Outcome {
  const values = result.values.map(({ bytes: size, writtenAt, expiresAt, ...rest }) => ({
    ...rest,
    size,
    writtenAt: BigInt(writtenAt),
    expiresAt: BigInt(expiresAt ?? 0),
  }));
  const value = {
    values,
    next: result.next ?? '',
    purposes: result.purposes.map(({ purpose, expiresAt }) => ({ purpose, expiresAt: BigInt(expiresAt ?? 0) })),
    deleted: result.deleted,
    keyIds: [...result.keyIds],
    unconfirmed: [...result.unconfirmed],
    outdatedBackups: [...result.outdatedBackups],
    missingValues: BigInt(result.missingValues),
  };
  return { case: 'personalResult', value };
}

/** Converts a reply to a result. Returns undefined if the reply is of another kind. */
export function personalResult({ outcome }: Answer): PersonalDataResult | undefined {
  if (outcome.case !== 'personalResult') return undefined;
  const { values, next, purposes, deleted, keyIds, unconfirmed, outdatedBackups, missingValues } = outcome.value;
  return {
    values: values.map(({ purpose, name, value, size, writtenAt, expiresAt }) => ({
      purpose,
      name,
      value,
      bytes: size,
      writtenAt: Number(writtenAt),
      expiresAt: Number(expiresAt) || null,
    })),
    next: next === '' ? null : next,
    purposes: purposes.map(({ purpose, expiresAt }) => ({ purpose, expiresAt: Number(expiresAt) || null })),
    deleted,
    keyIds,
    unconfirmed,
    outdatedBackups,
    missingValues: Number(missingValues),
  };
}

const invalid = (message: string): HyperSyncError => new HyperSyncError(codes.invalidPersonalDataRequest, message);
