/**
 * @file The claims with which a client has one member's answers confirmed by the others. The client sends a list of
 * claims to a member, which passes it on. Each member checks the claims against its own state, and signs its verdicts.
 */
import { hash } from 'node:crypto';
import { isHyperSyncError, LIMITS, parseJson } from '@hypersync/base';
import { anyText, count, flag, isObject, list, oneOf, optional, record, text } from '@hypersync/base/shape';
import { AbiWriter } from '@hypersync/interface';
import type { MemberRecord } from '@hypersync/interface/receipt';
import type { LogPosition } from './log-position.ts';
import type { KeyChange, KeyRange, KeyRequest, StoreCommand, StoreQuery, StoreResponse } from './model.ts';

/** What a node says about its epoch to a client that has just connected. The client verifies it. */
export interface EpochView {
  /** The name under which the node knows the client. */
  readonly client: string;
  readonly epoch: number;
  /** Whether the epoch's mechanism tolerates Byzantine members, and its members confirm claims. */
  readonly isByzantine: boolean;
  readonly featureVersion: number;
  readonly record: MemberRecord;
}

export const isEpochView = record<EpochView>({
  client: anyText,
  epoch: count,
  isByzantine: flag,
  featureVersion: count,
  record: record<MemberRecord>({
    cluster: text,
    firstEpoch: count,
    members: list(record({ id: text, publicKey: text, weight: count })),
  }),
});

/** A range whose keys are in base64. */
interface TextRange {
  readonly key: string;
  readonly end?: string | undefined;
}

const base64 = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64');

export const textRangeOf = ({ key, end }: KeyRange): TextRange => ({ key: base64(key), end: end && base64(end) });

export function keyRangeOf({ key, end }: TextRange): KeyRange {
  return { key: Buffer.from(key, 'base64'), end: end === undefined ? undefined : Buffer.from(end, 'base64') };
}

/** As much of a command as shapes its response: which ranges of a transaction leave out their values. */
export interface ResponseShape {
  readonly type: string;
  readonly keysOnly?: boolean | undefined;
  readonly success?: readonly ResponseShape[] | undefined;
  readonly failure?: readonly ResponseShape[] | undefined;
}

function omitsValues(request: KeyRequest): boolean {
  if (request.type === 'txn') return request.success.some(omitsValues) || request.failure.some(omitsValues);
  return request.type === 'range' && request.keysOnly === true;
}

export function shapeOf(command: StoreCommand | StoreQuery): ResponseShape {
  if (command.type === 'range') return { type: 'range', keysOnly: command.keysOnly };
  if (command.type !== 'txn' || !omitsValues(command)) return { type: command.type };
  return { type: 'txn', success: command.success.map(shapeOf), failure: command.failure.map(shapeOf) };
}

/** The cluster has applied this request of the client, with this outcome. */
export interface WriteClaim {
  readonly kind: 'write';
  /** The client's own session and sequence number. */
  readonly session: number;
  readonly sequence: number;
  /** The SHA-256 of each encoding that the request may have in the log, in base64. */
  readonly requests: readonly string[];
  /** Present for a store command, whose outcome is its response. Otherwise the outcome is the result. */
  readonly shape?: ResponseShape | undefined;
  readonly digest: string;
}

/**
 * A query has this answer. A `nonce` also claims that the answer is linearizable: it was true at some time after the
 * member first saw that nonce. A client keeps the nonce when it asks again, so that a key that changes all the time
 * can be confirmed too.
 */
interface QueryClaim {
  readonly nonce?: string | undefined;
  readonly digest: string;
}

export interface ValuesClaim extends QueryClaim, LogPosition {
  readonly kind: 'values';
  readonly key: string;
}

export interface RangeClaim extends QueryClaim, TextRange {
  readonly kind: 'range';
  /** The revision that was read, and the one in the response. */
  readonly revision: number;
  readonly current: number;
  readonly limit?: number | undefined;
  readonly keysOnly?: boolean | undefined;
  readonly count?: boolean | undefined;
}

export interface LeasesClaim extends QueryClaim {
  readonly kind: 'leases';
  /** Absent for the list of all leases. */
  readonly lease?: number | undefined;
  readonly keys?: boolean | undefined;
  readonly current: number;
}

/** These are the next changes of a key watch, and no other change has a revision up to `to`. */
export interface ChangesClaim extends TextRange {
  readonly kind: 'changes';
  /** A random name, under which members keep their own watch open between claims. */
  readonly watch: string;
  readonly previous: boolean;
  /** The changes follow the first `skip` of the revision `from`. */
  readonly from: number;
  readonly skip: number;
  readonly count: number;
  readonly digest: string;
  readonly to: number;
  /** Also claims that the range has not changed since. */
  readonly isLatest: boolean;
}

/** This is the first decision at or after a position. Without a digest, the cluster has merely reached the position. */
export interface DecisionClaim extends LogPosition {
  readonly kind: 'decision';
  readonly digest?: string | undefined;
}

/** The digest with which a client claims that there is no decision at or after a position. */
export const NO_DECISION = 'none';

export type Claim = WriteClaim | ValuesClaim | RangeClaim | LeasesClaim | ChangesClaim | DecisionClaim;

/** What a client sends. Members sign the digest of its JSON text, and the nonce rules out a replay. */
export interface Claims {
  readonly client: string;
  readonly nonce: string;
  readonly claims: readonly Claim[];
}

/** The most claims in one request, and the size of their JSON text. */
export const MAX_CLAIMS = 1024;
export const MAX_CLAIMS_BYTES = LIMITS.proposalBytes;

const isShape = (value: unknown): value is ResponseShape => isShapeRecord(value);
const isShapeRecord = record<ResponseShape>({
  type: text,
  keysOnly: optional(flag),
  success: optional(list(isShape)),
  failure: optional(list(isShape)),
});
const QUERY = { nonce: optional(text), digest: text };
const RANGE = { key: anyText, end: optional(anyText) };
const POSITION = { epoch: count, index: count };
const CLAIMS: Readonly<Record<string, (value: unknown) => boolean>> = {
  write: record<WriteClaim>({
    kind: oneOf('write'),
    session: count,
    sequence: count,
    requests: list(text),
    shape: optional(isShape),
    digest: text,
  }),
  values: record<ValuesClaim>({ kind: oneOf('values'), key: anyText, ...QUERY, ...POSITION }),
  range: record<RangeClaim>({
    kind: oneOf('range'),
    revision: count,
    current: count,
    limit: optional(count),
    keysOnly: optional(flag),
    count: optional(flag),
    ...QUERY,
    ...RANGE,
  }),
  leases: record<LeasesClaim>({
    kind: oneOf('leases'),
    lease: optional(count),
    keys: optional(flag),
    current: count,
    ...QUERY,
  }),
  changes: record<ChangesClaim>({
    kind: oneOf('changes'),
    watch: text,
    previous: flag,
    from: count,
    skip: count,
    count,
    digest: text,
    to: count,
    isLatest: flag,
    ...RANGE,
  }),
  decision: record<DecisionClaim>({ kind: oneOf('decision'), digest: optional(text), ...POSITION }),
};

function isClaim(value: unknown): value is Claim {
  const kind = isObject(value) ? String(value['kind']) : '';
  return Object.hasOwn(CLAIMS, kind) && CLAIMS[kind]!(value);
}

const isClaims = record<Claims>({ client: anyText, nonce: text, claims: list(isClaim) });

/** Returns null if the claims are malformed or too many. */
export function decodeClaims(bytes: Uint8Array): Claims | null {
  try {
    // Each level of a nested transaction takes two levels of JSON.
    const limits = { maxBytes: MAX_CLAIMS_BYTES, maxDepth: 2 * LIMITS.txnOperations + 8, source: 'The claims' };
    const value: unknown = parseJson(bytes, limits);
    return isClaims(value) && value.claims.length <= MAX_CLAIMS ? value : null;
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}

/** The members' verdicts, each with the signatures of those that gave it. A verdict has one byte for each claim. */
export interface Verdict {
  readonly isByzantine: boolean;
  readonly confirms: Uint8Array;
  /** An encoded `Attestation`. */
  readonly attestation: Uint8Array;
}

/** Returns what a member signs about a list of claims. */
export function verdictContent(
  claims: Uint8Array,
  { isByzantine, confirms }: Omit<Verdict, 'attestation'>,
): Uint8Array {
  return Buffer.concat([hash('sha256', claims, 'buffer'), Uint8Array.of(Number(isByzantine)), confirms]);
}

/** The fields that do not reach a client, or that each member measures for itself. */
const UNCOMPARED: ReadonlySet<string> = new Set(['wideLease', 'remainingSeconds']);
const writer = new AbiWriter(Number.MAX_SAFE_INTEGER);

/** The client protocol does not tell an absent field from a default value, so both count as absent. */
const isDefault = (value: unknown): boolean => !value || (value as { length?: unknown }).length === 0;

function write(value: unknown): void {
  if (value instanceof Uint8Array) {
    writer.byte(0);
    writer.bytes(value);
  } else if (Array.isArray(value)) {
    writer.byte(1);
    writer.list(value, write);
  } else if (isObject(value)) {
    writer.byte(2);
    const names = Object.keys(value).filter((name) => !UNCOMPARED.has(name) && !isDefault(value[name]));
    writer.list(names.sort(), (name) => {
      writer.text(name);
      write(value[name]);
    });
  } else {
    writer.byte(3);
    writer.text(JSON.stringify(value));
  }
}

/** Returns a digest that is equal on a member and on the client to which a member has sent the value. */
export function digestOf(value: unknown): string {
  writer.reset();
  write(value);
  return hash('sha256', writer.written(), 'base64');
}

/** The revision is left out, because members answer a query at different times. A claim states it separately. */
export const digestOfAnswer = (response: StoreResponse): string => digestOf({ ...response, revision: 0 });

export const digestOfChanges = (changes: readonly KeyChange[]): string => digestOf(changes);

/** A deletion and an empty value must differ, so the value is in a list. */
export function digestOfDecision(decision: {
  readonly position: object;
  readonly proposer: string;
  readonly key: string;
  readonly value: Uint8Array | null;
  readonly applied: boolean;
  readonly checksum?: string | undefined;
}): string {
  const { position, proposer, key, value, applied, checksum } = decision;
  return digestOf({ position, proposer, key, value: [value], applied, checksum });
}
