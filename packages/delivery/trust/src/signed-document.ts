/** @file Documents that have the envelope and the signatures of TUF metadata, but are not a TUF role. */
import { parseJson, type JsonObject } from '@hypersync/base';
import { Metadata, Signature, type Targets } from '@tufjs/models';
import { malformed, withSource } from './tuf-documents.ts';

/** Wraps a signed part for @tufjs/models, which signs and verifies anything that has a `toJSON` method. */
export function signable(signed: object): Targets {
  return { toJSON: () => signed } as unknown as Targets;
}

/** Parses the envelope. The caller checks the signatures, and then the signed part. */
export function parseSignedDocument(bytes: Uint8Array, limits: Parameters<typeof parseJson>[1]): Metadata<Targets> {
  const { signed, signatures } = parseJson(bytes, limits) as JsonObject;
  if (typeof signed !== 'object' || signed === null || !Array.isArray(signatures))
    throw malformed(limits.source, 'is not a signed document');
  const parsed = signatures.map((signature: Parameters<typeof Signature.fromJSON>[0]) => Signature.fromJSON(signature));
  const byKey = Object.fromEntries(parsed.map((one) => [one.keyID, one]));
  return withSource(new Metadata(signable(signed), byKey), bytes);
}
