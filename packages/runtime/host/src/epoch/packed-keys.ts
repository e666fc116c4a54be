/**
 * @file The form in which an epoch record holds its key records. As JSON, fewer than half as many records would fit.
 */
import { toHex } from '@hypersync/base';
import { KEY_RECORD, KEY_ROLES, type KeyRecord } from '@hypersync/base/key-records';
import { AbiReader, AbiWriter } from '@hypersync/interface';

const REVOKED = 1;
const TEMPORARY = 2;

/** Encodes a key record as compact text. */
export function packKey(key: KeyRecord): string {
  const writer = new AbiWriter(1024, 256);
  writer.text(key.name);
  writer.byte(KEY_ROLES.indexOf(key.role));
  writer.byte((key.isRevoked ? REVOKED : 0) | (key.isTemporary ? TEMPORARY : 0));
  writer.uint(key.issued);
  writer.uint(key.expires);
  for (const hex of [key.sha256, key.authority, key.signingKey, key.invitation, key.multisigKey])
    writer.bytes(Buffer.from(hex ?? '', 'hex'));
  return Buffer.from(writer.written()).toString('base64url');
}

/** Decodes a key record. Returns null unless `packKey` could have written the value. */
export function unpackKey(packed: unknown): KeyRecord | null {
  if (typeof packed !== 'string') return null;
  try {
    const key = readKey(new AbiReader(Buffer.from(packed, 'base64url'), true));
    return KEY_RECORD(key) && packKey(key) === packed ? key : null;
  } catch (thrown) {
    if (thrown instanceof RangeError) return null;
    throw thrown;
  }
}

function readKey(reader: AbiReader): object {
  const [name, role, flags] = [reader.text(), KEY_ROLES[reader.byte()], reader.byte()];
  const [issued, expires] = [reader.uint(), reader.uint()];
  const [sha256, authority, signingKey, invitation, multisigKey] = Array.from({ length: 5 }, () =>
    toHex(reader.bytes()),
  );
  return {
    sha256,
    name,
    role,
    authority,
    issued,
    expires,
    ...((flags & REVOKED) !== 0 && { isRevoked: true }),
    ...((flags & TEMPORARY) !== 0 && { isTemporary: true }),
    ...(signingKey !== '' && { signingKey }),
    ...(invitation !== '' && { invitation }),
    ...(multisigKey !== '' && { multisigKey }),
  };
}
