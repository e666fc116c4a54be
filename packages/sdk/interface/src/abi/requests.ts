/** @file The sandbox ABI's encoding of state requests and their results. */
import type { ReadLevel } from '../descriptor.ts';
import type { ScanRequest, StateEntry, StateRequest, StateResult, TypedValue } from '../requests.ts';
import type { AbiReader, AbiWriter } from './bytes.ts';
import { oneOf, readVector, tagOf, writeVector, type AbiValue } from './values.ts';

export const READ_LEVELS = [
  'linearizable',
  'lease',
  'sequential',
  'causal',
  'eventual',
] as const satisfies readonly ReadLevel[];

const TYPES = ['get', 'scan', 'delete', 'import', 'digest', 'call'] as const satisfies readonly StateRequest['type'][];
const FORMS = ['keys', 'values', 'saved'] as const satisfies readonly ScanRequest['form'][];

export function writeRequest(writer: AbiWriter, request: StateRequest): void {
  writer.byte(tagOf(TYPES, request.type));
  switch (request.type) {
    case 'get':
      writer.text(request.key);
      return writer.byte(tagOf(READ_LEVELS, request.level));
    case 'scan':
      writer.text(request.from);
      writer.flag(request.to !== null);
      if (request.to !== null) writer.text(request.to);
      writer.uint(request.limit);
      writer.uint(request.maxBytes);
      writer.byte(tagOf(FORMS, request.form));
      return writer.byte(tagOf(READ_LEVELS, request.level));
    case 'delete':
      writer.text(request.key);
      writer.flag(request.context !== undefined);
      if (request.context !== undefined) writeVector(writer, request.context);
      return;
    case 'import':
      return writeEntries(writer, request.entries);
    case 'digest':
      return;
    case 'call':
      writer.text(request.name);
      return writer.text(JSON.stringify(request.input));
  }
}

export function readRequest(reader: AbiReader): StateRequest {
  const type = oneOf(TYPES, reader);
  switch (type) {
    case 'get':
      return { type, key: reader.text(), level: oneOf(READ_LEVELS, reader) };
    case 'scan':
      return {
        type,
        from: reader.text(),
        to: reader.flag() ? reader.text() : null,
        limit: reader.uint(),
        maxBytes: reader.uint(),
        form: oneOf(FORMS, reader),
        level: oneOf(READ_LEVELS, reader),
      };
    case 'delete':
      return { type, key: reader.text(), ...(reader.flag() && { context: readVector(reader) }) };
    case 'import':
      return { type, entries: readEntries(reader) };
    case 'digest':
      return { type };
    case 'call':
      return { type, name: reader.text(), input: readJsonObject(reader) };
  }
}

export function writeResult(writer: AbiWriter, result: StateResult): void {
  writer.byte(tagOf(TYPES, result.type));
  switch (result.type) {
    case 'get':
      return writeValues(writer, result.values);
    case 'scan':
      writeEntries(writer, result.entries);
      return writer.flag(result.more);
    case 'delete':
      return writer.flag(result.deleted);
    case 'import':
      return;
    case 'digest':
      return writer.text(result.digest);
    case 'call':
      return writer.text(JSON.stringify(result.output));
  }
}

export function readResult(reader: AbiReader): StateResult {
  const type = oneOf(TYPES, reader);
  switch (type) {
    case 'get':
      return { type, values: readValues(reader) };
    case 'scan':
      return { type, entries: readEntries(reader), more: reader.flag() };
    case 'delete':
      return { type, deleted: reader.flag() };
    case 'import':
      return { type };
    case 'digest':
      return { type, digest: reader.text() };
    case 'call':
      return { type, output: readJsonObject(reader) };
  }
}

function writeEntries(writer: AbiWriter, entries: readonly StateEntry[]): void {
  writer.list(entries, ({ key, values }) => {
    writer.text(key);
    writeValues(writer, values);
  });
}

function readEntries(reader: AbiReader): readonly StateEntry[] {
  return reader.list(() => ({ key: reader.text(), values: readValues(reader) }));
}

function writeValues(writer: AbiWriter, values: readonly TypedValue[]): void {
  writer.list(values, ({ type, value, saved }) => {
    writer.text(type ?? '');
    writer.bytes(value);
    writer.flag(saved !== undefined);
    if (saved !== undefined) writer.bytes(saved);
  });
}

function readValues(reader: AbiReader): readonly TypedValue[] {
  return reader.list(() => {
    const type = reader.text();
    return { ...(type !== '' && { type }), value: reader.bytes(), ...(reader.flag() && { saved: reader.bytes() }) };
  });
}

/** Calls cross as JSON text, because users' data may have any key, including `__proto__`, and any string. */
function readJsonObject(reader: AbiReader): Readonly<Record<string, AbiValue>> {
  const text = reader.text();
  if (!text.startsWith('{')) throw new RangeError('not an object');
  try {
    return JSON.parse(text) as Record<string, AbiValue>;
  } catch (cause) {
    throw new RangeError('not JSON', { cause });
  }
}
