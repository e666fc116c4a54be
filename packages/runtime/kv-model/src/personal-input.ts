/**
 * @file Validates requests for personal data. No message repeats a subject, a name or a value, because it may be
 * logged.
 */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';

const PURPOSE_PATTERN = /^[a-z0-9][a-z0-9._-]{0,39}$/;
const TENANT_PATTERN = /^[a-z0-9][a-z0-9_-]{0,63}$/;

/** Whether a text is a valid name for a purpose. */
export const isPurpose = (text: string): boolean => typeof text === 'string' && PURPOSE_PATTERN.test(text);

/** The owner of the personal data that belongs to no tenant. No tenant can have this name. */
export const SHARED_DATA = '_shared';

/** Whether a text is a valid tenant name, or {@link SHARED_DATA}. */
export const isDataOwner = (text: string): boolean =>
  text === SHARED_DATA || (typeof text === 'string' && TENANT_PATTERN.test(text));

interface Input {
  readonly tenant?: string | undefined;
  readonly subject: string;
  readonly purpose?: string | undefined;
  readonly name?: string | undefined;
  readonly value?: Uint8Array | undefined;
  readonly retainSeconds?: number | null | undefined;
}

/**
 * Checks the fields of a request for personal data.
 * @throws HS-2661 if a field is outside its limits.
 */
export function checkPersonalInput({ tenant, subject, purpose, name, value, retainSeconds }: Input): void {
  checkText('subject', subject);
  if (tenant !== undefined && !isDataOwner(tenant))
    throw invalid(
      `The tenant must be ${SHARED_DATA}, or have 1 to 64 lowercase letters, digits, hyphens and underscores.`,
    );
  if (name !== undefined) checkText('name', name);
  if (purpose !== undefined && !isPurpose(purpose))
    throw invalid('The purpose must have 1 to 40 lowercase letters, digits, dots, hyphens and underscores.');
  if (value !== undefined && !ArrayBuffer.isView(value)) throw invalid('The value must be a Uint8Array.');
  if (value !== undefined && value.length > LIMITS.personalValueBytes)
    throw invalid(`The value has ${value.length} bytes, but the limit is ${LIMITS.personalValueBytes}.`);
  const most = LIMITS.retentionSeconds;
  if (retainSeconds != null && !(Number.isInteger(retainSeconds) && retainSeconds >= 1 && retainSeconds <= most))
    throw invalid(`The retention period must be a whole number of seconds from 1 to ${most}.`);
}

/**
 * Refuses unknown fields, because a request without its misspelled `purpose` or `tenant` would reach more data.
 *
 * @param what Names the argument in an error.
 * @throws HS-2661 unless `given` is an object that has only these fields.
 */
export function checkPersonalFields(given: unknown, fields: readonly string[], what: string): void {
  if (typeof given !== 'object' || given === null || Array.isArray(given)) throw invalid(`${what} must be an object.`);
  const unknown = Object.keys(given).find((field) => !fields.includes(field));
  if (unknown === undefined) return;
  throw invalid(`${what} may have the fields ${fields.join(', ')}, but not ${JSON.stringify(unknown.slice(0, 40))}.`);
}

/** @throws HS-2661 if the purpose of data to erase is undefined, which usually comes from an unset variable. */
export function checkPurposeIsSet(selector: { readonly purpose?: string | undefined }): void {
  if (!('purpose' in selector) || selector.purpose !== undefined) return;
  throw new HyperSyncError(
    codes.invalidPersonalDataRequest,
    'The purpose is undefined, so the request would cover every purpose of the subject.',
    { hint: 'Check the variable that holds it. To cover every purpose, leave out "purpose".' },
  );
}

function checkText(field: string, text: string): void {
  if (
    typeof text !== 'string' ||
    text === '' ||
    !text.isWellFormed() ||
    Buffer.byteLength(text) > LIMITS.personalNameBytes
  )
    throw invalid(`The ${field} must be valid Unicode text of 1 to ${LIMITS.personalNameBytes} bytes.`);
}

const invalid = (message: string): HyperSyncError => new HyperSyncError(codes.invalidPersonalDataRequest, message);
