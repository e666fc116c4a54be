import type { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { unpack } from '../packed.ts';
import { ValueList } from './value-list.ts';

/** The elements of a text (UTF-16 code units) or of a list (values). */
export type Content = string | ValueList;

/** Returns a copy of some elements. */
export function sliceOf(content: Content, from: number, to?: number): Content {
  // A plain slice of a string would keep the whole string in memory.
  return typeof content === 'string' ? ` ${content.slice(from, to)}`.slice(1) : content.slice(from, to);
}

/** Concatenates at least one content of the same kind. */
export function joinContents(contents: readonly Content[]): Content {
  if (contents.length === 1) return contents[0]!;
  return typeof contents[0] === 'string' ? (contents as string[]).join('') : ValueList.concat(contents as ValueList[]);
}

/** Splits a content into parts of at most `maxLength` elements. A list is also split after `maxBytes`. */
export function* splitContent(content: Content, maxLength: number, maxBytes: number): Generator<Content> {
  if (typeof content !== 'string') yield* content.split(maxLength, maxBytes);
  else for (let from = 0; from < content.length; from += maxLength) yield sliceOf(content, from, from + maxLength);
}

/** Returns the approximate encoded size. */
export function contentBytes(content: Content): number {
  return typeof content === 'string' ? content.length : content.byteLength + content.length;
}

export function writeContent(writer: ByteWriter, content: Content): void {
  if (typeof content === 'string') writer.string(content);
  else writer.varint(content.length).raw(unpack(content.packed));
}

export function readContent(reader: ByteReader, isText: boolean): Content {
  return isText ? reader.string(reader.remaining) : ValueList.read(reader);
}
