import { expect, test } from 'vitest';
import { parseTokenUri } from '../../src/keys/token-uri.ts';

test.each([
  ['pkcs11:token=a', 'Append the path'],
  ['pkcs11:token=%?module-path=/m', '%25'],
  ['pkcs11:token=a?module-path=/m&pin-value=1234', 'cannot contain a pin-value'],
  ['pkcs11:token=a;token=b?module-path=/m', 'more than one token'],
  ['pkcs11:1234=a?module-path=/m', 'attributes before the ?'],
  ['pkcs11:slot-id=0x1234?module-path=/m', 'decimal'],
  ['pkcs11:token=a?module-path=m', 'absolute'],
])('the URI %s is refused without being quoted', (uri, problem) => {
  expect(() => parseTokenUri(uri)).toThrow(problem);
  expect(() => parseTokenUri(uri)).not.toThrow('1234');
});

test('a URI from p11tool is accepted, with the query in any order', () => {
  const path = 'model=SoftHSM%20v2;manufacturer=SoftHSM%20project;serial=5e1f;token=caf%C3%A9;id=%00%ff;type=private';
  expect(parseTokenUri(`pkcs11:${path};library-version=2?pin-source=file:///etc/pin&module-path=/m`)).toEqual({
    selector: {
      model: 'SoftHSM v2',
      manufacturer: 'SoftHSM project',
      serial: '5e1f',
      token: 'café',
      'library-version': '2.0',
    },
    key: { label: undefined, id: Buffer.of(0, 255) },
    modulePath: '/m',
    pinFile: '/etc/pin',
  });
});
