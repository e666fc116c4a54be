// @module-tag slow
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { textBytes, Value } from '../src/value.ts';

it('encodes text like TextEncoder', async () => {
  const texts = fc.oneof(fc.string({ maxLength: 80, size: 'max' }), fc.string({ unit: 'binary' }));
  const property = fc.property(texts, (text) => {
    expect(textBytes(text)).toEqual(new TextEncoder().encode(text));
  });
  await fc.assert(property);
});

const parse = (text: string): unknown => new Value(textBytes(text)).json();

it.each(['1234567890123456789', '[-9007199254740993]', '{"a":12345678.123456789012}', '1e-400', '1E999'])(
  'refuses to round %s',
  (text) => expect(() => parse(text)).toThrow('would round'),
);

it.each(['0.1', '1.0', '1e3', '-0.0e5', '0.10000000000000001', '2.9802322387695312e-8', '["\\"1e999",true]'])(
  'parses %s',
  (text) => expect(parse(text)).toEqual(JSON.parse(text)),
);

it('parses every number that JavaScript prints', async () => {
  const doubles = fc.double({ noNaN: true, noDefaultInfinity: true });
  await fc.assert(fc.property(doubles, (x) => parse(String(x)) === x && parse(x.toExponential(16)) === x));
});
