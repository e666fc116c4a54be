/**
 * Encodes the calls from a driver to a sandboxed mechanism as bytes. Each encoder appends to a bounded writer that the
 * caller owns, and throws a TypeError or RangeError for a value that the interface does not allow. Each decoder reads
 * exactly one value, and throws a RangeError for bytes that no encoder would produce.
 */
import type { VersionVector } from '../guarantee.ts';
import type { Input } from '../inputs.ts';
import type { ConfigProblem, DurableImage, MechanismInit, Status } from '../mechanism.ts';
import type { Micros, NodeId } from '../primitives.ts';
import { AbiReader, type AbiWriter } from './bytes.ts';
import { READ_LEVELS, readRequest, writeRequest } from './requests.ts';
import {
  oneOf,
  readLineage,
  readMember,
  readMembership,
  readObject,
  readOp,
  readStatus,
  readStopSign,
  readValue,
  readVector,
  tagOf,
  writeLineage,
  writeMember,
  writeMembership,
  writeOp,
  writeStatus,
  writeStopSign,
  writeValue,
  writeVector,
  type AbiValue,
} from './values.ts';

/** The arguments of one `step` call. */
export interface StepRequest {
  readonly now: Micros;
  readonly inputs: readonly Input[];
}

const INPUTS = [
  'time',
  'message',
  'propose',
  'read',
  'durable',
  'signed',
  'verified',
  'suspicion',
  'clock',
  'compact',
  'stop',
  'transfer',
  'reconfigure',
  'request',
] as const satisfies readonly Input['t'][];

/** Starts a batch of inputs. Any number of `encodeInput` calls may follow; the batch ends with its bytes. */
export function encodeNow(writer: AbiWriter, now: Micros): void {
  writer.uint(now);
}

export function encodeInputs(writer: AbiWriter, request: StepRequest): void {
  encodeNow(writer, request.now);
  for (const input of request.inputs) encodeInput(writer, input);
}

export function encodeInput(writer: AbiWriter, input: Input): void {
  writer.byte(tagOf(INPUTS, input.t));
  switch (input.t) {
    case 'time':
      return;
    case 'message':
      writer.text(input.from);
      return writer.bytes(input.bytes);
    case 'propose':
    case 'request':
      writer.uint(input.ticket);
      writer.uint(input.session);
      writer.uint(input.sequence);
      writeAfter(writer, input.after);
      return input.t === 'propose' ? writeOp(writer, input.op) : writeRequest(writer, input.request);
    case 'read':
      writer.uint(input.ticket);
      writer.byte(tagOf(READ_LEVELS, input.level));
      writeAfter(writer, input.after);
      return writer.text(input.key);
    case 'durable':
      return writer.uint(input.token);
    case 'signed':
      writer.uint(input.token);
      return writer.bytes(input.signature);
    case 'verified':
      writer.uint(input.token);
      return writer.flag(input.valid);
    case 'suspicion':
      writer.text(input.node);
      return writer.float(input.phi);
    case 'clock':
      writer.uint(input.earliest);
      return writer.uint(input.latest);
    case 'compact':
      writer.uint(input.index);
      return writer.bytes(input.state);
    case 'stop':
      writer.uint(input.ticket);
      writeStopSign(writer, input.sign);
      return writer.list(input.lost ?? [], (member) => writer.text(member));
    case 'transfer':
      writer.uint(input.ticket);
      return writer.text(input.to ?? '');
    case 'reconfigure':
      writer.uint(input.ticket);
      return writeMembership(writer, input.membership);
  }
}

/** Decodes a batch of inputs. Byte strings are copied, so a mechanism may keep and modify them. */
export function decodeInputs(bytes: Uint8Array): StepRequest {
  const reader = new AbiReader(bytes, /* copy */ true);
  const now = reader.uint();
  const inputs: Input[] = [];
  while (!reader.atEnd) inputs.push(readInput(reader));
  return { now, inputs };
}

function readInput(reader: AbiReader): Input {
  const t = oneOf(INPUTS, reader);
  switch (t) {
    case 'time':
      return { t };
    case 'message':
      return { t, from: reader.text(), bytes: reader.bytes() };
    case 'propose':
    case 'request': {
      const [ticket, session, sequence] = [reader.uint(), reader.uint(), reader.uint()];
      const after = readAfter(reader);
      const input =
        t === 'propose'
          ? { t, ticket, session, sequence, op: readOp(reader) }
          : { t, ticket, session, sequence, request: readRequest(reader) };
      return after === null ? input : { ...input, after };
    }
    case 'read': {
      const [ticket, level] = [reader.uint(), oneOf(READ_LEVELS, reader)];
      const after = readAfter(reader);
      const input = { t, ticket, level, key: reader.text() };
      return after === null ? input : { ...input, after };
    }
    case 'durable':
      return { t, token: reader.uint() };
    case 'signed':
      return { t, token: reader.uint(), signature: reader.bytes() };
    case 'verified':
      return { t, token: reader.uint(), valid: reader.flag() };
    case 'suspicion':
      return { t, node: reader.text(), phi: reader.float() };
    case 'clock':
      return { t, earliest: reader.uint(), latest: reader.uint() };
    case 'compact':
      return { t, index: reader.uint(), state: reader.bytes() };
    case 'stop':
      return { t, ticket: reader.uint(), sign: readStopSign(reader), ...readLost(reader) };
    case 'transfer': {
      const ticket = reader.uint();
      const to = reader.text();
      return { t, ticket, to: to === '' ? null : to };
    }
    case 'reconfigure':
      return { t, ticket: reader.uint(), membership: readMembership(reader) };
  }
}

function writeAfter(writer: AbiWriter, after: VersionVector | undefined): void {
  writer.flag(after !== undefined);
  if (after !== undefined) writeVector(writer, after);
}

function readAfter(reader: AbiReader): VersionVector | null {
  return reader.flag() ? readVector(reader) : null;
}

function readLost(reader: AbiReader): { readonly lost?: readonly NodeId[] } {
  const lost = reader.list(() => reader.text());
  return lost.length === 0 ? {} : { lost };
}

/** Encodes the arguments of `create`. */
export function encodeInit(writer: AbiWriter, init: MechanismInit, image: DurableImage): void {
  writer.text(init.self);
  writer.list(init.members, (member) => writeMember(writer, member));
  writer.uint(init.epoch);
  writer.uint(init.seed);
  writer.uint(init.now);
  writer.uint(init.applied);
  writeValue(writer, init.config);
  writeImage(writer, image);
  // Recordings without these fields must still decode, so they are last and optional. The decoder knows them
  // only by their order, so a lineage can be decoded only if a feature version precedes it.
  if ((init.format ?? 1) > 1) for (const number of [FORMAT_MARK, init.format!]) writer.uint(number);
  if (init.featureVersion !== undefined) writer.uint(init.featureVersion);
  if (init.lineage !== undefined) writeLineage(writer, init.lineage);
}

/** An image can hold a whole state, so the writer grows once for it and for the few fields that follow. */
export function writeImage(writer: AbiWriter, image: DurableImage): void {
  let bytes = 1024;
  for (const [key, value] of image) bytes += key.length + value.length + 8;
  writer.expect(bytes);
  writer.list([...image], ([key, value]) => {
    writer.text(key);
    writer.bytes(value);
  });
}

export function decodeInit(bytes: Uint8Array): { readonly init: MechanismInit; readonly image: DurableImage } {
  const reader = new AbiReader(bytes, /* copy */ true);
  const self = reader.text();
  const members = reader.list(() => readMember(reader));
  const [epoch, seed, now, applied] = [reader.uint(), reader.uint(), reader.uint(), reader.uint()];
  const config = readObject(reader);
  const image = new Map(reader.list(() => [reader.text(), reader.bytes()] as const));
  const versions = readVersions(reader);
  const lineage = reader.atEnd ? {} : { lineage: readLineage(reader) };
  reader.end();
  return { init: { self, members, epoch, seed, now, applied, config, ...versions, ...lineage }, image };
}

/**
 * A value in the place of the feature version, which says that a format follows. Format 1 is encoded without the mark,
 * so that released sandboxes can still decode it.
 */
const FORMAT_MARK = 0;

function readVersions(reader: AbiReader): Pick<MechanismInit, 'featureVersion' | 'format'> {
  const next = (): number | undefined => (reader.atEnd ? undefined : reader.uint());
  const first = next();
  const [format, featureVersion] = first === FORMAT_MARK ? [reader.uint(), next()] : [undefined, first];
  return { ...(featureVersion !== undefined && { featureVersion }), ...(format !== undefined && { format }) };
}

/** Encodes the arguments of `validateConfig`. */
export function encodeConfig(writer: AbiWriter, config: Readonly<Record<string, unknown>>, nodes: number): void {
  writer.uint(nodes);
  writeValue(writer, config);
}

export function decodeConfig(bytes: Uint8Array): { config: Readonly<Record<string, AbiValue>>; nodes: number } {
  const reader = new AbiReader(bytes, /* copy */ true);
  const nodes = reader.uint();
  const config = readObject(reader);
  reader.end();
  return { config, nodes };
}

export function encodeProblems(writer: AbiWriter, problems: readonly ConfigProblem[]): void {
  writer.list(problems, (problem) => {
    writer.text(problem.key);
    writer.text(problem.allowed);
    writer.text(problem.reason);
  });
}

export function decodeProblems(bytes: Uint8Array): readonly ConfigProblem[] {
  const reader = new AbiReader(bytes, /* copy */ true);
  const problems = reader.list(() => ({ key: reader.text(), allowed: reader.text(), reason: reader.text() }));
  reader.end();
  return problems;
}

/** Encodes a JSON-like value, such as a descriptor. */
export function encodeValue(writer: AbiWriter, value: unknown): void {
  writeValue(writer, value);
}

export function decodeValue(bytes: Uint8Array): AbiValue {
  const reader = new AbiReader(bytes, /* copy */ true);
  const value = readValue(reader);
  reader.end();
  return value;
}

export function encodeStatus(writer: AbiWriter, status: Status): void {
  writeStatus(writer, status);
}

export function decodeStatus(bytes: Uint8Array): Status {
  const reader = new AbiReader(bytes, /* copy */ true);
  const status = readStatus(reader);
  reader.end();
  return status;
}
