import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import { expect, it } from 'vitest';
import {
  delimitedField,
  fieldBytes,
  fixed32Field,
  fixed64Field,
  int64Field,
  numberBytes,
  numberField,
  varintField,
} from '../../src/protobuf/index.ts';

const tagged = (field: number, type: WireType): BinaryWriter => new BinaryWriter().tag(field, type);
const bytesOf = (writer: BinaryWriter): Buffer => Buffer.from(writer.finish());

it.each([0, 127, 128, 2 ** 31, 2 ** 32, 2 ** 49, Number.MAX_SAFE_INTEGER])(
  'encodes %d as the library does',
  (value) => {
    expect(varintField(16, value)).toEqual(bytesOf(tagged(16, WireType.Varint).uint64(value)));
    expect(numberField(15, value)).toHaveLength(numberBytes(value));
  },
);

it.each([0, 127, 128, 16_384])('encodes %d bytes as the library does', (length) => {
  const content = Buffer.alloc(length, 'abc');
  const encoded = delimitedField(15, [content.subarray(0, 5), content.subarray(5)]);
  expect(encoded).toEqual(bytesOf(tagged(15, WireType.LengthDelimited).bytes(content)));
  expect(encoded).toHaveLength(fieldBytes(length));
});

it('encodes negative and fixed-width numbers as the library does', () => {
  expect(int64Field(6, -2n)).toEqual(tagged(6, WireType.Varint).int64(-2n).finish());
  expect(fixed32Field(16, 0x301)).toEqual(bytesOf(tagged(16, WireType.Bit32).fixed32(0x301)));
  expect(fixed64Field(7, 2n ** 63n)).toEqual(bytesOf(tagged(7, WireType.Bit64).fixed64(2n ** 63n)));
});
