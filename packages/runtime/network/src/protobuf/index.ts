/** @file Protobuf fields, for the hand-written codecs of other packages. */
export {
  delimitedField,
  delimitedTag,
  fieldBytes,
  fieldPrefix,
  fixed32Field,
  fixed64Field,
  int64Field,
  numberBytes,
  numberField,
  varintBytes,
  varintField,
  varintTag,
  WIRE_TYPES,
  writeField,
  writeNumber,
} from './fields.ts';
