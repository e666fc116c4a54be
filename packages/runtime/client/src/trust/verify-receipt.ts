/** @file Verifies a receipt offline, from the cluster's record of its members. */
import { createPublicKey, verify } from 'node:crypto';
import { isUtf8 } from 'node:buffer';
import { bytesEqual, codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { count, list, optional, record, text } from '@hypersync/base/shape';
import { decodeAttestation, decodeReceipt, rootOf, statementOf } from '@hypersync/interface/receipt';
import type { AppliedRequest, Attestation, Receipt } from '@hypersync/interface/receipt';
import { decodeWrite, escapedCommandIn, isLargeWrite, transactionOf } from '@hypersync/kv-model';
import type { KeyWrite, LogPosition, StoreCommand } from '@hypersync/kv-model';
import { isAttested, sha256 } from '@hypersync/kv-model/attestation';
import { decodeRequest } from '@hypersync/kv-model/command-codec';
import { invalidArgument } from '../arguments/complaints.ts';
import { bytesOf, comparisonOf, Value, type Writable } from '../value.ts';
import { base64 } from './confirmer.ts';
import { digestsOfCommand, digestsOfWrite } from './request-digests.ts';

/** What `verifyReceipt` checks. */
export interface ReceiptClaim {
  /** The file that `hypersync governance epochs --out` has written, as text, bytes or parsed JSON. It is trusted. */
  readonly record: string | Uint8Array | object;
  /** The receipt, as bytes or in base64. */
  readonly receipt: Uint8Array | string;
  /** The write that the receipt must be for. A `value` of null is a delete. */
  readonly write?: { readonly key: string; readonly value: Writable | null; readonly expected?: Writable | undefined };
  /** In place of `write`: the command that the receipt must be for. */
  readonly command?: Writable;
  /** Also accepts the receipt of a failed comparison. Check `tookEffect` then. */
  readonly acceptFailed?: boolean;
  /** The members' raw ML-DSA-87 keys, by ID. More than two thirds of them must then have signed too. */
  readonly mlDsaKeys?: ReadonlyMap<string, Uint8Array>;
}

/** What a receipt proves. */
export interface ProvenWrite {
  readonly clusterId: string;
  /** The decision that applied the request. All receipts of one write have the same position. */
  readonly position: LogPosition;
  /** A request to the store, or a command of an application's state machine. */
  readonly request: StoreCommand | { readonly type: 'command'; readonly command: Uint8Array };
  /** False if a comparison failed, also a nested one. Its transaction has then run its `failure` operations. */
  readonly tookEffect: boolean;
  /** For a transaction of `client.kv`, whether its comparisons held, and then those of each nested one that has run. */
  readonly comparisons?: readonly boolean[];
  /** The store's revision after a put, delete or transaction of `client.kv`, and how many keys a delete removed. */
  readonly revision?: number;
  readonly deleted?: number;
  /** What an application's state machine has returned. */
  readonly result?: Value;
}

const CLAIM: OptionRules<ReceiptClaim> = {
  record: 'any',
  receipt: 'any',
  write: { key: 'string', value: 'any', expected: 'any' },
  command: 'any',
  acceptFailed: 'boolean?',
  mlDsaKeys: 'any',
};

interface Period {
  readonly firstEpoch: number;
  readonly lastEpoch: number;
  readonly members: readonly { id: string; publicKey: string; weight: number; votingWeight?: number | undefined }[];
}

const isExport = record<{ readonly clusterId: string; readonly periods: readonly Period[] }>({
  clusterId: text,
  periods: list(
    record<Period>({
      firstEpoch: count,
      lastEpoch: count,
      members: list(record({ id: text, publicKey: text, weight: count, votingWeight: optional(count) })),
    }),
  ),
});

/**
 * Verifies that a cluster gave a request a certain outcome, and returns both. It needs no cluster, plugin or license.
 * The record may be older or newer than the receipt.
 *
 * @throws HS-2683 if the receipt does not prove the write, or proves that it had no effect.
 * @throws HS-2406 if an argument is invalid, or the receipt does not contain its request and the claim names none.
 */
export function verifyReceipt(claim: ReceiptClaim): ProvenWrite {
  checkOptions('verifyReceipt', claim, CLAIM);
  const { clusterId, periods } = exportIn(claim.record);
  const receipt = decodeReceipt(bytesIn(claim.receipt));
  const root = receipt && rootOf(sha256, receipt);
  const attestation = receipt && decodeAttestation(receipt.attestation);
  if (receipt === null || root === null || attestation === null)
    throw invalid('it is malformed, or is a certificate of release 0.5.0 or older, which proves only order');

  const {
    epoch,
    record: { cluster },
  } = attestation;
  if (cluster !== clusterId) throw invalid(`it is not from cluster ${clusterId}`);
  const period = periods.findLast(({ firstEpoch }) => firstEpoch <= epoch);
  if (period === undefined) throw invalid(`it was signed in epoch ${epoch}, before the first one of the record`);
  const members = period.members.map((member) => ({ ...member, weight: member.votingWeight ?? member.weight }));
  const statement = statementOf('receipt', attestation, root);
  if (!isAttested({ cluster, firstEpoch: period.firstEpoch, members }, period.lastEpoch, attestation, statement))
    throw invalid(
      `its signatures do not lead back to more than a third of the weight of epoch ${Math.min(epoch, period.lastEpoch)}`,
    );
  if (claim.mlDsaKeys !== undefined) requireMlDsa(claim.mlDsaKeys, attestation, statement);

  const { applied } = receipt;
  const { request, isStoreCommand } = requestOf(claim, receipt);
  if (!applied.tookEffect && claim.acceptFailed !== true) throw invalid('it states that the write did not take effect');
  const position = { epoch: applied.epoch, index: applied.index };
  return {
    clusterId,
    position,
    request,
    tookEffect: applied.tookEffect,
    ...outcomeOf(applied, isStoreCommand, request),
  };
}

function invalid(reason: string): HyperSyncError {
  return new HyperSyncError(codes.invalidReceipt, `The receipt does not prove the write: ${reason}.`);
}

function bytesIn(receipt: unknown): Uint8Array {
  if (typeof receipt === 'string') return Buffer.from(receipt, 'base64');
  if (ArrayBuffer.isView(receipt)) return new Uint8Array(receipt.buffer, receipt.byteOffset, receipt.byteLength);
  throw invalidArgument(
    'The receipt must be bytes, or text in base64.',
    'Pass the certificate or the receipt of a write.',
  );
}

function exportIn(given: ReceiptClaim['record']): { readonly clusterId: string; readonly periods: readonly Period[] } {
  const json = ArrayBuffer.isView(given) ? new TextDecoder().decode(bytesIn(given)) : given;
  try {
    const parsed: unknown = typeof json === 'string' ? JSON.parse(json.replace(/^\uFEFF/, '')) : json;
    if (isExport(parsed)) return parsed;
  } catch (thrown) {
    if (!(thrown instanceof SyntaxError)) throw thrown;
  }
  throw invalidArgument(
    "The record is not an export of a cluster's epochs with the cluster's ID.",
    'Pass the content of the file that hypersync governance epochs --out writes, from release 0.6.0 on.',
  );
}

function requireMlDsa(keys: ReadonlyMap<string, Uint8Array>, { signatures }: Attestation, statement: Uint8Array): void {
  const hasSigned = ([id, raw]: readonly [string, Uint8Array]): boolean => {
    const { mlDsa } = signatures.find(({ member }) => member === id) ?? {};
    const key = { kty: 'AKP', alg: 'ML-DSA-87', pub: Buffer.from(raw).toString('base64url') };
    return mlDsa !== undefined && verify(null, statement, createPublicKey({ key, format: 'jwk' }), mlDsa);
  };
  const { length } = [...keys].filter(hasSigned);
  if (3 * length <= 2 * keys.size) throw invalid(`only ${length} of the ${keys.size} ML-DSA keys have signed it`);
}

interface Proven {
  readonly request: ProvenWrite['request'];
  readonly isStoreCommand: boolean;
}

/** Returns the request of a receipt, which must be the one that the claim names, if it names one. */
function requestOf(claim: ReceiptClaim, { applied, request: contained }: Receipt): Proven {
  if (claim.write !== undefined && claim.command !== undefined)
    throw invalidArgument('verifyReceipt takes either "write" or "command".', 'Pass the one that was sent.');
  const digest = base64(applied.digest);
  if (contained !== null && !bytesEqual(sha256(contained), applied.digest)) throw invalid('its request was changed');
  const command = contained && decodeRequest(contained);
  if (claim.command !== undefined) {
    const bytes = bytesOf(claim.command);
    if (!digestsOfCommand(bytes).includes(digest)) throw invalid('it is for another command');
    return { request: { type: 'command', command: bytes }, isStoreCommand: false };
  }
  if (claim.write !== undefined) {
    const { key, value } = claim.write;
    const write = { key, value: value === null ? null : bytesOf(value), ...comparisonOf(claim.write) };
    if (digestsOfWrite(write).includes(digest))
      return { request: asRequest(write), isStoreCommand: isLargeWrite(write) };
    if (command === null || !isSameWrite(command, write)) throw invalid('it is for another write');
  }
  if (command !== null) return { request: command, isStoreCommand: true };
  if (contained === null)
    throw invalidArgument('The receipt does not contain its request.', 'Pass the write or the command that was sent.');
  const write = decodeWrite(contained);
  const plain = { type: 'command', command: escapedCommandIn(contained) ?? contained } as const;
  return { request: write === null ? plain : asRequest(write), isStoreCommand: false };
}

function asRequest(write: KeyWrite): StoreCommand {
  const transaction = transactionOf(write);
  return write.expected === undefined ? (transaction.success[0] as StoreCommand) : transaction;
}

/** Whether a command writes one key as `write` does, with the same condition or none. It may also read. */
function isSameWrite(command: StoreCommand, { key, value, expected }: KeyWrite): boolean {
  const isKey = (range: { readonly key: Uint8Array; readonly end?: unknown }): boolean =>
    range.end === undefined && isUtf8(range.key) && bytesEqual(range.key, toUtf8(key));
  const { compare = [], success = [command], failure = [] } = command.type === 'txn' ? command : {};
  const [[condition], [change]] = [compare, success];
  if (compare.length > 1 || success.length !== 1 || failure.some(({ type }) => type !== 'range')) return false;
  const hasCondition =
    condition === undefined
      ? expected === undefined
      : isKey(condition) &&
        condition.operator === '=' &&
        (condition.target === 'value'
          ? expected != null && bytesEqual(condition.operand, expected)
          : condition.target === 'version' && condition.operand === 0 && expected === null);
  if (change?.type === 'delete') return hasCondition && isKey(change) && value === null;
  return (
    hasCondition &&
    change?.type === 'put' &&
    isKey(change) &&
    value !== null &&
    change.value !== undefined &&
    bytesEqual(change.value, value)
  );
}

function outcomeOf(
  { result }: AppliedRequest,
  isStoreCommand: boolean,
  request: ProvenWrite['request'],
): Partial<ProvenWrite> {
  // The result of a comparison only repeats `tookEffect`.
  if (result === null || (!isStoreCommand && request.type === 'txn')) return {};
  if (!isStoreCommand || result[0] !== '{'.charCodeAt(0)) return { result: new Value(result) };
  return new Value(result).json<Pick<ProvenWrite, 'revision' | 'deleted' | 'comparisons'>>();
}
