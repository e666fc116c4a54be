import { hash } from 'node:crypto';
import { codes, HyperSyncError, toUtf8, type Random } from '@hypersync/base';
import { endOfTurn } from '@hypersync/base/event-loop';
import type { NodeId } from '@hypersync/interface';
import { hashTree, type HashTree } from '@hypersync/interface/hash-tree';
import {
  encodeAttestation,
  encodeReceipt,
  leafOf,
  MAX_LEAVES,
  statementOf,
  type AppliedRequest,
  type MemberRecord,
  type MemberSignature,
} from '@hypersync/interface/receipt';
import { hasFeature } from '@hypersync/kv-model';
import { sha256 } from '@hypersync/kv-model/attestation';
import { hasResult, Store, summaryOf, type OperationId } from '@hypersync/state';
import type { EpochMember } from '../member/epoch-member.ts';
import type { IssuedReceipt, ReceiptRequest } from '../requests/calls.ts';
import type { Endorsements } from './endorsements.ts';
import { catchUpFor, encodeQuestion, includesHonest, isQuorum, poll, runningMember } from './signers.ts';
import type { SigningNode } from './signers.ts';

const TOPIC = 'receipts';
const SALT_BYTES = 16;
const ED25519_BYTES = 64;
/** How long one round of signatures lasts. The requests whose clients still wait then get another. */
const ROUND_MS = 5000;
const RETRY_MS = 100;
const NOTHING = new Uint8Array();

/** A member's ML-DSA key, and its knowledge of the others' keys. */
export interface MlDsaKeys {
  sign(message: Uint8Array): Promise<Uint8Array>;
  verify(signer: NodeId, message: Uint8Array, signature: Uint8Array): Promise<boolean>;
}

interface Waiting extends ReceiptRequest {
  readonly settled: PromiseWithResolvers<IssuedReceipt | null>;
}

interface Tree extends HashTree {
  readonly leaves: readonly { readonly applied: AppliedRequest; readonly salt: Uint8Array }[];
}

/**
 * Makes receipts, in one way for all Byzantine mechanisms. A member names the operations that its clients wait for, and
 * each member builds the same Merkle tree from its own deduplication table and signs the root. That table is part of
 * the state, so a retry gets a receipt also after a restart, a snapshot or a change of members.
 */
export class Receipts {
  /** Null unless multi-signatures are on. */
  mlDsa: MlDsaKeys | null = null;
  readonly #node: SigningNode;
  readonly #endorsements: Endorsements;
  readonly #random: Random;
  readonly #waiting: Waiting[] = [];

  constructor(node: SigningNode, endorsements: Endorsements, random: Random) {
    this.#random = random;
    this.#node = node;
    this.#endorsements = endorsements;
    node.peerCalls.serve(TOPIC, (question) => this.#answer(question));
  }

  /**
   * Returns the receipt of an operation that this node has applied. Returns null if the members do not know the
   * operation's provenance, or the cluster has migrated to a mechanism without receipts.
   *
   * @throws HS-2017 if the deadline passes, or the node stops.
   */
  issue(request: ReceiptRequest): Promise<IssuedReceipt | null> {
    const settled = Promise.withResolvers<IssuedReceipt | null>();
    this.#enqueue({ ...request, settled });
    return settled.promise;
  }

  #enqueue(waiting: Waiting): void {
    if (this.#waiting.push(waiting) > 1) return;
    void endOfTurn().then(() => {
      const kinds = Map.groupBy(this.#waiting.splice(0), ({ isMultiSigned }) => isMultiSigned);
      for (const all of kinds.values()) while (all.length > 0) this.#start(all.splice(0, MAX_LEAVES));
    });
  }

  #start(batch: readonly Waiting[]): void {
    this.#collect(batch).catch((thrown: unknown) => batch.forEach(({ settled }) => settled.reject(thrown)));
  }

  async #collect(all: readonly Waiting[]): Promise<void> {
    const member = runningMember(this.#node);
    if (member === null || !member.state.complete) return this.#retry(all);
    const isKnown = ({ operation }: Waiting): boolean => member.state.keepsProvenance && canTestify(member, operation);
    for (const waiting of all) if (!isKnown(waiting)) waiting.settled.resolve(null);
    const batch = all.filter(isKnown);
    if (batch.length === 0) return;

    const seed = this.#random.bytes(SALT_BYTES);
    const operations = batch.map(({ operation }) => operation);
    const tree = treeOf(member, seed, operations);
    const attestation = await this.#attest(member, { seed, operations, tree }, batch[0]!.isMultiSigned);
    if (attestation === 'late') return this.#retry(batch);
    // One operation that the others have forgotten must not cost the rest their receipts.
    if (attestation === 'refused' && batch.length > 1) return batch.forEach((waiting) => this.#start([waiting]));
    for (const [place, { request, settled }] of batch.entries()) {
      if (attestation === 'refused') return settled.resolve(null);
      const proof = { place, count: batch.length, path: tree.pathOf(place) };
      settled.resolve({ member, bytes: encodeReceipt({ ...tree.leaves[place]!, proof, attestation, request }) });
    }
  }

  async #retry(batch: readonly Waiting[]): Promise<void> {
    await this.#node.until(() => this.#node.ended !== null, RETRY_MS);
    for (const waiting of batch) {
      if (this.#node.ended === null && performance.now() < waiting.until) this.#enqueue(waiting);
      else waiting.settled.reject(tooFewSigned());
    }
  }

  /** Returns the encoded attestation of a tree's root. It is `refused` if too many members cannot sign it. */
  async #attest(
    member: EpochMember,
    { seed, operations, tree }: { seed: Uint8Array; operations: readonly OperationId[]; tree: Tree },
    isMultiSigned: boolean,
  ): Promise<Uint8Array | 'refused' | 'late'> {
    const { epoch } = member.genesis;
    const signed = { epoch: epoch.number, record: this.#endorsements.recordOf(member) };
    const statement = statementOf('receipt', signed, tree.root);
    const question = encodeQuestion(member, (writer) => {
      writer.flag(isMultiSigned);
      writer.bytes(seed);
      writer.list(operations, ({ id, sequence }) => [id, sequence].forEach((number) => writer.uint(number)));
    });
    const signatures: MemberSignature[] = [];
    const refusers: NodeId[] = [];
    const isEnough = (): boolean => suffices(signed.record, signatures, isMultiSigned);
    // Before feature version 6, a restarted member or an older release cannot sign, so a member that is down may be the
    // only one left. From then on, a refusal counts once an honest member is among those that refuse.
    const hasWaitedEnough = (): boolean =>
      isQuorum(signed.record, [...refusers, ...signatures.map((one) => one.member)]) &&
      (!hasFeature(epoch.featureVersion, 'receipts') || includesHonest(signed.record, refusers));
    const take = async (from: NodeId, answer: Uint8Array): Promise<boolean> => {
      const signature = {
        member: from,
        ed25519: answer.subarray(0, ED25519_BYTES),
        mlDsa: answer.subarray(ED25519_BYTES),
      };
      if (from === member.self || (await this.#isValid(member, statement, signature, isMultiSigned)))
        signatures.push(signature);
      else refusers.push(from);
      return isEnough() || hasWaitedEnough();
    };
    const own = (): Promise<Uint8Array> => this.#sign(member, statement, isMultiSigned);
    const until = performance.now() + ROUND_MS;
    if (!(await poll(this.#node, member, { topic: TOPIC, question, until, own, take }))) return 'late';
    if (!isEnough()) return 'refused';
    return encodeAttestation({
      ...signed,
      signatures: [...signatures],
      chain: await this.#endorsements.chainOf(member),
    });
  }

  async #isValid(
    { deps }: EpochMember,
    statement: Uint8Array,
    { member, ed25519, mlDsa }: MemberSignature,
    isMultiSigned: boolean,
  ): Promise<boolean> {
    if (!(await deps.keys.verify(member, statement, ed25519))) return false;
    return isMultiSigned ? (this.mlDsa?.verify(member, statement, mlDsa) ?? false) : mlDsa.length === 0;
  }

  /** Returns the Ed25519 signature, followed by the ML-DSA signature if that is wanted. */
  async #sign({ deps, self }: EpochMember, statement: Uint8Array, isMultiSigned: boolean): Promise<Uint8Array> {
    const ed25519 = await deps.keys.sign(self, statement);
    return isMultiSigned ? Buffer.concat([ed25519, (await this.mlDsa?.sign(statement)) ?? NOTHING]) : ed25519;
  }

  /** Signs the tree of a peer's operations. The answer is empty if this member cannot testify to one of them. */
  async #answer(question: Uint8Array): Promise<Uint8Array> {
    const [member, reader] = await catchUpFor(this.#node, question);
    const [isMultiSigned, seed] = [reader.flag(), reader.bytes()];
    const operations = reader.list(() => ({ id: reader.uint(), sequence: reader.uint() }));
    const isSound = seed.length === SALT_BYTES && operations.length <= MAX_LEAVES && member.state.keepsProvenance;
    if (!isSound || !operations.every((operation) => canTestify(member, operation))) return NOTHING;
    const signed = { epoch: member.genesis.epoch.number, record: this.#endorsements.recordOf(member) };
    return this.#sign(member, statementOf('receipt', signed, treeOf(member, seed, operations).root), isMultiSigned);
  }
}

/**
 * A multi-signed receipt has the thresholds of the other multi-signatures: two thirds of the members and the weight.
 */
function suffices(record: MemberRecord, signatures: readonly MemberSignature[], isMultiSigned: boolean): boolean {
  const signers = signatures.map(({ member }) => member);
  if (!isMultiSigned) return includesHonest(record, signers);
  return isQuorum(record, signers) && 3 * signers.length > 2 * record.members.length;
}

function canTestify({ state }: EpochMember, operation: OperationId): boolean {
  return state.provenanceOf(operation.id, operation.sequence) !== null && hasResult(state, operation);
}

function treeOf({ state }: EpochMember, seed: Uint8Array, operations: readonly OperationId[]): Tree {
  const salts = hash('shake256', seed, { outputLength: SALT_BYTES * operations.length, outputEncoding: 'buffer' });
  const leaves = operations.map(({ id, sequence }, i) => {
    const { digest, ...provenance } = state.provenanceOf(id, sequence)!;
    const answer = state.answer(id, sequence);
    const summary = state.machine instanceof Store ? summaryOf(answer) : null;
    const result = summary === null ? answer : toUtf8(JSON.stringify(summary));
    const tookEffect = provenance.tookEffect && summary?.comparisons?.includes(false) !== true;
    const applied = { ...provenance, session: id, sequence, digest: Buffer.from(digest, 'latin1'), tookEffect, result };
    return { applied, salt: salts.subarray(i * SALT_BYTES, (i + 1) * SALT_BYTES) };
  });
  const hashes = leaves.map(({ applied, salt }) => leafOf(sha256, applied, salt));
  return { ...hashTree(sha256, hashes), leaves };
}

function tooFewSigned(): HyperSyncError {
  return new HyperSyncError(
    codes.requestTimeout,
    'The write has been decided, but too few members have signed its receipt in time.',
    { hint: 'Retry it with the same session or idempotency key. It is not applied again.' },
  );
}
