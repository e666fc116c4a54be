import { type ByteReader, type ByteWriter, KEY_BYTES } from '@hypersync/consensus-kit';

/** Maximum encoded size of an object name. */
export const NAME_BYTES = KEY_BYTES;
/** Maximum encoded size of a set element or map field. */
export const FIELD_BYTES = 1_024;
/** Maximum nesting depth of maps. */
export const MAX_DEPTH = 16;

/** The types, by the tag of their encodings. */
export const TYPES = {
  1: 'pn-counter',
  2: 'lww-register',
  3: 'mv-register',
  4: 'or-set',
  5: 'or-map',
  6: 'g-counter',
  7: 'text',
  8: 'list',
} as const;
export type TypeTag = keyof typeof TYPES;
/** The name of a CRDT type. */
export type TypeName = (typeof TYPES)[TypeTag];
/** Any type except a map. A map has no state of its own, only the objects in its fields. */
export type LeafTag = Exclude<TypeTag, 5>;

const PN_COUNTER = 1;
export const LWW_REGISTER = 2;
export const MV_REGISTER = 3;
export const MAP: TypeTag = 5;
export const SET = 4;
const G_COUNTER = 6;
export const TEXT = 7;
export const LIST = 8;

export const TAGS = Object.keys(TYPES).map(Number) as TypeTag[];

export function tagOf(type: TypeName): TypeTag {
  return TAGS.find((tag) => TYPES[tag] === type)!;
}

export const COUNTERS: readonly TypeTag[] = [PN_COUNTER, G_COUNTER];

export const isSequence = (type: TypeTag): boolean => type === TEXT || type === LIST;

/**
 * Identifies an object by name, field path and type. The type is needed because concurrent mutations can give one field
 * several types.
 */
export interface Address {
  readonly name: string;
  readonly path: readonly string[];
  readonly type: LeafTag;
}

/** The path that all top-level objects share, to save an array for each. */
export const TOP_LEVEL: readonly string[] = [];

export function writeAddress(writer: ByteWriter, { type, name, path }: Address): void {
  writer
    .u8(type)
    .string(name)
    .list(path, (inner, field) => inner.string(field));
}

export function readAddress(reader: ByteReader): Address {
  const tag = reader.u8();
  const isLeaf = Object.hasOwn(TYPES, tag) && tag !== MAP;
  if (!isLeaf) reader.fail();
  const name = reader.string(NAME_BYTES);
  if (!name.isWellFormed()) reader.fail();
  const path = reader.list(MAX_DEPTH, () => reader.string(FIELD_BYTES));
  // After a bad tag the reader has failed, so any valid type will do.
  return { type: isLeaf ? (tag as LeafTag) : PN_COUNTER, name, path: path.length === 0 ? TOP_LEVEL : path.slice() };
}
