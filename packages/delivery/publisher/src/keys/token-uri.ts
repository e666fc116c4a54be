import { isAbsolute } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';

/** The attributes of RFC 7512 that describe a library, a slot or a token. */
export const TOKEN_ATTRIBUTES = [
  'token',
  'serial',
  'model',
  'manufacturer',
  'slot-id',
  'slot-description',
  'slot-manufacturer',
  'library-description',
  'library-manufacturer',
  'library-version',
] as const;
export type TokenAttribute = (typeof TOKEN_ATTRIBUTES)[number];

const OBJECT_ATTRIBUTES = ['object', 'id', 'type'];
const QUERY_ATTRIBUTES = ['module-path', 'module-name', 'pin-source'];
const MAX_URI_LENGTH = 2048;

/** A token, as selected by an RFC 7512 URI. */
export interface TokenAddress {
  /** The values that the token must have. An absent attribute matches every token. */
  readonly selector: Readonly<Partial<Record<TokenAttribute, string>>>;
  /** The label and the `CKA_ID` of a key, if the URI names one. */
  readonly key: { readonly label: string | undefined; readonly id: Buffer | undefined } | null;
  readonly modulePath: string;
  readonly pinFile: string | undefined;
}

/** Creates the error for a token that cannot be used. */
export function tokenError(message: string, cause?: unknown): HyperSyncError {
  return new HyperSyncError(codes.tokenUnusable, message, { cause });
}

/** Parses a token's URI. Errors never quote it, because it may contain a PIN. */
export function parseTokenUri(uri: string): TokenAddress {
  const [, pathText, queryText = ''] = /^pkcs11:([^?]*)(?:\?(.*))?$/is.exec(uri) ?? [];
  if (pathText === undefined) throw invalidUri('It does not start with pkcs11:.');
  if (uri.length > MAX_URI_LENGTH) throw invalidUri(`It is longer than ${MAX_URI_LENGTH} characters.`);
  const path = parseAttributes(pathText.split(';'), [...TOKEN_ATTRIBUTES, ...OBJECT_ATTRIBUTES], 'before');
  const query = parseAttributes(queryText.split('&'), QUERY_ATTRIBUTES, 'after');
  const modulePath = query.get('module-path')?.toString();
  if (modulePath === undefined) throw invalidUri('Append the path of the token’s library as ?module-path=PATH.');
  const pinSource = query.get('pin-source')?.toString();
  const pinFile = pinSource?.replace(/^file:(\/\/(localhost)?(?=\/))?/, '');
  if (!isAbsolute(modulePath) || (pinFile !== undefined && !isAbsolute(pinFile)))
    throw invalidUri('Its paths must be absolute.');
  const [label, id] = [path.get('object')?.toString(), path.get('id')];
  const key = label === undefined && id === undefined ? null : { label, id };
  return { selector: parseSelector(path), key, modulePath, pinFile };
}

function parseSelector(path: ReadonlyMap<string, Buffer>): TokenAddress['selector'] {
  const selector: Partial<Record<TokenAttribute, string>> = {};
  for (const name of TOKEN_ATTRIBUTES) {
    const value = path.get(name);
    if (value !== undefined) selector[name] = value.toString();
  }
  const { 'slot-id': slot, 'library-version': version } = selector;
  if (slot !== undefined) {
    if (!/^\d{1,20}$/.test(slot)) throw invalidUri('Its slot-id must be a decimal number.');
    selector['slot-id'] = BigInt(slot).toString();
  }
  if (version !== undefined) {
    const [, major, minor = 0] = /^(\d{1,3})(?:\.(\d{1,3}))?$/.exec(version) ?? [];
    if (major === undefined) throw invalidUri('Its library-version must be a version such as 2.6.');
    selector['library-version'] = `${Number(major)}.${Number(minor)}`;
  }
  return selector;
}

function parseAttributes(pairs: readonly string[], known: readonly string[], side: string): Map<string, Buffer> {
  const attributes = new Map<string, Buffer>();
  for (const pair of pairs.filter((one) => one !== '')) {
    const [, name = '', value = ''] = /^([^=]*)=(.*)$/s.exec(pair) ?? [];
    if (name === 'pin-value') throw invalidUri('It is stored in the workspace, so it cannot contain a pin-value.');
    if (!known.includes(name)) throw invalidUri(`The attributes ${side} the ? can be ${known.join(', ')}.`);
    if (attributes.has(name)) throw invalidUri(`It has more than one ${name}.`);
    attributes.set(name, percentDecode(value));
  }
  return attributes;
}

/** Decodes to bytes, because a key's `id` is binary. */
function percentDecode(value: string): Buffer {
  if (/%(?![0-9a-f]{2})/i.test(value)) throw invalidUri('Write a percent sign as %25.');
  const parts = value.split(/(%[0-9a-f]{2})/i);
  return Buffer.concat(
    parts.map((part) => (part.startsWith('%') ? Buffer.from(part.slice(1), 'hex') : Buffer.from(part))),
  );
}

function invalidUri(problem: string): HyperSyncError {
  return tokenError(
    `A token URI must have the form pkcs11:token=LABEL[;serial=NUMBER]?module-path=PATH[&pin-source=file:PATH]. ${problem}`,
  );
}
