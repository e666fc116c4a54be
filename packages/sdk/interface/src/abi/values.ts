/** @file The sandbox ABI's encoding of the values that inputs and effects share, such as operations and positions. */
import type { Op, Position, VersionVector } from '../guarantee.ts';
import type { Lineage } from '../lineage.ts';
import type { Status } from '../mechanism.ts';
import type { Json, Member, Membership, StopSign } from '../primitives.ts';
import type { AbiReader, AbiWriter } from './bytes.ts';

/** A JSON value. Configurations, status details and descriptors cross the sandbox boundary in this form. */
export type AbiValue = Json;

const MAX_DEPTH = 32;
const TAGS = { null: 0, false: 1, true: 2, number: 3, text: 4, list: 5, object: 6 } as const;

/**
 * Throws a TypeError for a non-JSON value such as a function or bigint, and a RangeError for more than 32 levels of
 * nesting.
 */
export function writeValue(writer: AbiWriter, value: unknown, depth = 0): void {
  if (depth > MAX_DEPTH) throw new RangeError(`nested deeper than ${MAX_DEPTH}`);
  if (value === null) return writer.byte(TAGS.null);
  if (typeof value === 'boolean') return writer.byte(value ? TAGS.true : TAGS.false);
  if (typeof value === 'number') {
    writer.byte(TAGS.number);
    return writer.float(value);
  }
  if (typeof value === 'string') {
    writer.byte(TAGS.text);
    return writer.text(value);
  }
  if (typeof value !== 'object') throw new TypeError(`cannot encode a ${typeof value}`);
  if (Array.isArray(value)) {
    writer.byte(TAGS.list);
    return writer.list(value, (item) => writeValue(writer, item, depth + 1));
  }
  // Omit undefined properties, as JSON does.
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  writer.byte(TAGS.object);
  writer.uint(members.length);
  for (const [key, member] of members) {
    writer.text(key);
    writeValue(writer, member, depth + 1);
  }
}

export function readValue(reader: AbiReader, depth = 0): AbiValue {
  if (depth > MAX_DEPTH) throw new RangeError(`nested deeper than ${MAX_DEPTH}`);
  const tag = reader.byte();
  switch (tag) {
    case TAGS.null:
      return null;
    case TAGS.false:
      return false;
    case TAGS.true:
      return true;
    case TAGS.number:
      return reader.float();
    case TAGS.text:
      return reader.text();
    case TAGS.list:
      return reader.list(() => readValue(reader, depth + 1));
    case TAGS.object:
      return readRecord(reader, () => readValue(reader, depth + 1));
    default:
      throw new RangeError('unknown kind of value');
  }
}

export function writeMember(writer: AbiWriter, member: Member): void {
  writer.text(member.id);
  writer.uint(member.weight);
}

export function readMember(reader: AbiReader): Member {
  return { id: reader.text(), weight: reader.uint() };
}

export function writeMembership(writer: AbiWriter, membership: Membership): void {
  writer.list(membership.voters, (member) => writeMember(writer, member));
  writer.list(membership.learners, (id) => writer.text(id));
}

export function readMembership(reader: AbiReader): Membership {
  return { voters: reader.list(() => readMember(reader)), learners: reader.list(() => reader.text()) };
}

export function writeLineage(writer: AbiWriter, lineage: Lineage): void {
  writer.uint(lineage.since);
  writer.list(lineage.writers, ({ node, since, isRetired }) => {
    writer.text(node);
    writer.uint(since);
    writer.flag(isRetired);
  });
}

export function readLineage(reader: AbiReader): Lineage {
  return {
    since: reader.uint(),
    writers: reader.list(() => ({ node: reader.text(), since: reader.uint(), isRetired: reader.flag() })),
  };
}

export function readObject(reader: AbiReader): { readonly [key: string]: AbiValue } {
  const value = readValue(reader);
  if (value === null || typeof value !== 'object' || Array.isArray(value)) throw new RangeError('not an object');
  return value as { readonly [key: string]: AbiValue };
}

function readRecord<T>(reader: AbiReader, read: () => T): Record<string, T> {
  const record: Record<string, T> = {};
  for (let left = reader.count(); left > 0; left--) {
    const key = reader.text();
    if (key === '__proto__' || Object.hasOwn(record, key)) throw new RangeError('duplicate key or "__proto__"');
    record[key] = read();
  }
  return record;
}

export function writeVector(writer: AbiWriter, vector: VersionVector): void {
  const entries = Object.entries(vector);
  writer.uint(entries.length);
  for (const [node, counter] of entries) {
    writer.text(node);
    writer.uint(counter);
  }
}

export function readVector(reader: AbiReader): VersionVector {
  return readRecord(reader, () => reader.uint());
}

/** Two operations are named `put`. The causal one has its own tag because it carries a context. */
const OPS = ['append', 'write', 'put-causal', 'publish', 'put', 'delete', 'mutate', 'input'] as const;

export function writeOp(writer: AbiWriter, op: Op): void {
  const kind = op.kind === 'put' && 'context' in op ? 'put-causal' : op.kind;
  writer.byte(tagOf(OPS, kind));
  if (op.kind === 'input') {
    return writer.list(op.value, (coordinate) => writer.float(coordinate));
  }
  if ('key' in op) writer.text(op.key);
  if ('value' in op) writer.bytes(op.value);
  if ('context' in op) {
    writer.flag(op.context !== null);
    if (op.context !== null) writeVector(writer, op.context);
  }
}

export function readOp(reader: AbiReader): Op {
  const kind = oneOf(OPS, reader);
  switch (kind) {
    case 'append':
    case 'publish':
      return { kind, value: reader.bytes() };
    case 'write':
      return { kind, key: reader.text(), value: reader.bytes() };
    case 'put':
      return { kind, key: reader.text(), value: reader.bytes() };
    case 'mutate':
      return { kind, key: reader.text(), value: reader.bytes() };
    case 'delete':
      return { kind, key: reader.text() };
    case 'put-causal': {
      const key = reader.text();
      const value = reader.bytes();
      return { kind: 'put', key, value, context: reader.flag() ? readVector(reader) : null };
    }
    case 'input':
      return { kind, value: reader.list(() => reader.float()) };
  }
}

const CLASSES = ['total-order', 'register', 'causal', 'convergent', 'approximate'] as const;

export function writePosition(writer: AbiWriter, position: Position): void {
  writer.byte(tagOf(CLASSES, position.class));
  writer.uint(position.epoch);
  switch (position.class) {
    case 'total-order':
      return writer.uint(position.index);
    case 'register':
      writer.text(position.key);
      writer.uint(position.ts);
      return writer.text(position.writer);
    case 'causal':
      writer.text(position.dot.node);
      writer.uint(position.dot.counter);
      return writeVector(writer, position.context);
    case 'convergent':
      writer.text(position.root);
      return writeVector(writer, position.frontier);
    case 'approximate':
      writer.uint(position.round);
      return writer.float(position.epsilon);
  }
}

export function readPosition(reader: AbiReader, tag = reader.byte()): Position {
  const kind = nameOf(CLASSES, tag);
  const epoch = reader.uint();
  switch (kind) {
    case 'total-order':
      return { class: kind, epoch, index: reader.uint() };
    case 'register':
      return { class: kind, epoch, key: reader.text(), ts: reader.uint(), writer: reader.text() };
    case 'causal':
      return {
        class: kind,
        epoch,
        dot: { node: reader.text(), counter: reader.uint() },
        context: readVector(reader),
      };
    case 'convergent':
      return { class: kind, epoch, root: reader.text(), frontier: readVector(reader) };
    case 'approximate':
      return { class: kind, epoch, round: reader.uint(), epsilon: reader.float() };
  }
}

export function writeStopSign(writer: AbiWriter, sign: StopSign): void {
  writer.uint(sign.nextEpoch);
  writer.bytes(sign.metadata);
}

export function readStopSign(reader: AbiReader): StopSign {
  return { nextEpoch: reader.uint(), metadata: reader.bytes() };
}

export function writeStatus(writer: AbiWriter, status: Status): void {
  writer.text(status.role);
  writer.flag(status.leader !== null);
  if (status.leader !== null) writer.text(status.leader);
  writer.float(status.term);
  writer.flag(status.position !== null);
  if (status.position !== null) writePosition(writer, status.position);
  writer.flag(status.ready);
  writeValue(writer, status.detail);
}

export function readStatus(reader: AbiReader): Status {
  const role = reader.text();
  const leader = reader.flag() ? reader.text() : null;
  const term = reader.float();
  const position = reader.flag() ? readPosition(reader) : null;
  const ready = reader.flag();
  const detail: Record<string, number | string | boolean> = {};
  for (const [key, value] of Object.entries(readObject(reader))) {
    if (value === null || typeof value === 'object') throw new RangeError('status details must not be nested');
    detail[key] = value;
  }
  return { role, leader, term, position, ready, detail };
}

/** Returns the byte that encodes `name`, which is its index in `names`. */
export function tagOf<T extends string>(names: readonly T[], name: T): number {
  const tag = names.indexOf(name);
  if (tag < 0) throw new TypeError(`not one of ${names.join(', ')}`);
  return tag;
}

/** Reads a byte that `tagOf` produced, and returns its name. */
export function oneOf<T extends string>(names: readonly T[], reader: AbiReader): T {
  return nameOf(names, reader.byte());
}

function nameOf<T extends string>(names: readonly T[], tag: number): T {
  const name = names[tag];
  if (name === undefined) throw new RangeError(`not one of ${names.join(', ')}`);
  return name;
}
