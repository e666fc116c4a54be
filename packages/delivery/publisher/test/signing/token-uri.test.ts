import { expect, test } from 'vitest';
import { parseTokenUri } from '../../src/keys/token-uri.ts';

test.each(['pkcs11:token=a', 'pkcs11:token=%?module-path=/m', 'pkcs11:token=a?module-path=/m&pin-value=1234'])(
  'the URI %s is refused',
  (uri) => expect(() => parseTokenUri(uri)).toThrow('must have the form'),
);
