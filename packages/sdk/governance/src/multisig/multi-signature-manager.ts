import { assertOptions, booleanFrom, type OptionRules } from '@hypersync/base/options';
import type { NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, hashKey, sameBytes, sha256, type WeightTable } from '@hypersync/consensus-kit';
import { Durations, type Metric, type Stopwatch } from '../metrics.ts';
import {
  decodeAggregated,
  encodeAggregated,
  MAX_HASH,
  type AggregatedSignature,
  type PartialSignature,
} from './aggregated-signature.ts';
import { Collection } from './collection.ts';
import { multiSignatureConfig, type MultiSignatureConfig } from './multi-signature-config.ts';
import { VerificationQueue, type VerificationOutcome, type VerificationRequest } from './verification-queue.ts';

/** The reason why a partial signature was rejected before verification. */
export type PartialRefusal =
  | 'not-collecting'
  | 'unknown-signer'
  | 'bad-length'
  | 'duplicate'
  | 'sender-rejected'
  | 'sender-busy';
/** The reason why an aggregate was rejected before verification. `too-light` means too little weight. */
export type AggregateRefusal =
  | 'other-committee'
  | 'bad-hash'
  | 'unknown-signer'
  | 'not-ordered'
  | 'bad-length'
  | 'too-few'
  | 'too-light'
  | 'busy';

export interface MultiSignatureOptions {
  readonly members: WeightTable;
  readonly config: Partial<MultiSignatureConfig> & Pick<MultiSignatureConfig, 'domain' | 'threshold'>;
  readonly stopwatch?: Stopwatch;
}

const NO_KEY = new Uint8Array(0);
const VERSION = 1;

const MULTI_SIGNATURE_OPTIONS: OptionRules<MultiSignatureOptions> = {
  members: 'object',
  config: {
    domain: 'string',
    threshold: 'number',
    weight: { numerator: 'number', denominator: 'number' },
    signatureBytes: 'number?',
    publicKeyBytes: 'number?',
    maxOpen: 'number?',
  },
  stopwatch: 'function?',
};

/**
 * Collects t-of-n signatures on a message, and checks aggregates from other nodes.
 *
 * The caller does the cryptography. It signs the output of `bytesToSign`, verifies each `VerificationRequest`, and
 * passes the results to `answerVerification` in any order. An invalid signature counts against its sender, not against
 * the signer that it names.
 */
export class MultiSignatureManager {
  readonly #options: MultiSignatureOptions;
  readonly #config: MultiSignatureConfig;
  readonly #table: WeightTable;
  readonly #keys = new Map<NodeId, Uint8Array>();
  /** Open aggregations, by message hash. */
  readonly #collections = new Map<string, Collection>();
  readonly #queue = new VerificationQueue();
  readonly #verifying: Durations;
  readonly #aggregating: Durations;
  #committee: Uint8Array | null = null;
  #collected = 0;
  #rejected = 0;
  #completed = 0;

  /** @throws RangeError if the configuration is invalid. */
  constructor(options: MultiSignatureOptions) {
    assertOptions('MultiSignatureManager', options, MULTI_SIGNATURE_OPTIONS);
    this.#options = options;
    this.#table = options.members;
    this.#config = multiSignatureConfig(options.config, options.members.size);
    this.#verifying = new Durations(options.stopwatch ?? null);
    this.#aggregating = new Durations(options.stopwatch ?? null);
  }

  /**
   * Registers a member's public key. Each member has one key, and no two members may share one, or a single key would
   * count twice. Registering a key changes the committee digest, which is signed, so it discards all open aggregations.
   */
  registerPublicKey(
    nodeId: NodeId,
    publicKey: Uint8Array,
  ): 'registered' | 'unknown-node' | 'bad-length' | 'known' | 'in-use' {
    if (!this.#table.has(nodeId)) return 'unknown-node';
    if (publicKey.length !== this.#config.publicKeyBytes) return 'bad-length';
    if (this.#keys.has(nodeId)) return 'known';
    for (const other of this.#keys.values()) if (sameBytes(other, publicKey)) return 'in-use';
    this.#keys.set(nodeId, publicKey.slice());
    this.#committee = null;
    this.#collections.clear();
    return 'registered';
  }

  /** Returns the bytes that a member signs for a message hash. They include the domain and the committee digest. */
  bytesToSign(messageHash: Uint8Array): Uint8Array {
    const writer = new ByteWriter(192).string('hypersync/multi-signature/1').string(this.#config.domain);
    return writer.raw(this.committee()).bytes(messageHash).finish();
  }

  /**
   * Returns a digest of the members, weights, keys and thresholds. It is equal on all nodes that registered the same
   * keys.
   */
  committee(): Uint8Array {
    if (this.#committee !== null) return this.#committee;
    const { threshold, weight } = this.#config;
    const writer = new ByteWriter(1024)
      .varint(threshold)
      .varint(weight?.numerator ?? 0)
      .varint(weight?.denominator ?? 0);
    writer.list(this.#table.members, (w, { id, weight }) => {
      w.string(id)
        .varint(weight)
        .bytes(this.#keys.get(id) ?? NO_KEY);
    });
    return (this.#committee = sha256(writer.finish()));
  }

  /**
   * Starts collecting signatures for a message hash of 1 to 64 bytes. Returns false if the hash is invalid or already
   * open, or `maxOpen` is reached.
   */
  openAggregation(messageHash: Uint8Array): boolean {
    const key = hashKey(messageHash);
    const canOpen = this.#collections.size < this.#config.maxOpen && !this.#collections.has(key);
    if (!canOpen || messageHash.length === 0 || messageHash.length > MAX_HASH) return false;
    this.#collections.set(key, new Collection(messageHash.slice(), this.#aggregating.now()));
    return true;
  }

  /** Stops collecting signatures for a message hash. */
  abandonAggregation(messageHash: Uint8Array): void {
    this.#collections.delete(hashKey(messageHash));
  }

  /**
   * Submits a partial signature. A sender can have one verification pending per message, and is ignored for that
   * message after sending an invalid signature.
   * @param from The authenticated sender, which may be relaying another member's signature.
   * @returns The verification to perform, or the reason for rejection.
   */
  addPartialSignature(
    messageHash: Uint8Array,
    partial: PartialSignature,
    from: NodeId = partial.signer,
  ): VerificationRequest | PartialRefusal {
    const { signer, signature } = partial;
    const collection = this.#collections.get(hashKey(messageHash));
    if (collection === undefined) return 'not-collecting';
    const publicKey = this.#keys.get(signer);
    if (publicKey === undefined) return 'unknown-signer';
    if (signature.length !== this.#config.signatureBytes) return this.#refuse('bad-length');
    if (collection.has(signer)) return 'duplicate';
    const entry = collection.enter(from);
    if (entry !== 'entered') return entry;
    const message = this.bytesToSign(messageHash);
    const purpose = { kind: 'partial', collection, partial, from } as const;
    return this.#queue.request(purpose, { signer, publicKey, message, signature }, this.#verifying.now());
  }

  #refuse(reason: PartialRefusal): PartialRefusal {
    this.#rejected++;
    return reason;
  }

  /**
   * Records the result of a verification. Returns null if the request is unknown or no longer needed, or if its
   * aggregate needs more results.
   */
  answerVerification(id: number, valid: boolean): VerificationOutcome | null {
    // A promise that was not awaited would count as a valid signature.
    booleanFrom('The verifier', valid);
    const answered = this.#queue.answer(id, valid);
    if (answered === null) return null;
    const now = this.#verifying.now();
    if (now !== null && answered.since !== null) this.#verifying.add(now - answered.since);
    const { purpose, verdict } = answered;
    if (purpose.kind === 'aggregate')
      return verdict === null ? null : { kind: 'aggregate', id: purpose.id, valid: verdict };
    if (valid) this.#collected++;
    else this.#rejected++;
    const { collection, partial, from } = purpose;
    const { messageHash } = collection;
    collection.settle(partial, from, valid, this.#table.weightOf(partial.signer));
    const isOpen = this.#collections.get(hashKey(messageHash)) === collection;
    const ready = isOpen && this.#suffices(collection);
    return { kind: 'partial', messageHash, signer: partial.signer, from, valid, ready };
  }

  #suffices({ size, weight }: Collection): boolean {
    return size >= this.#config.threshold && this.#hasEnoughWeight(weight);
  }

  /**
   * Selects the fewest signers that meet both thresholds, heaviest first and then by ID. Returns null if there are too
   * few.
   */
  #select(collection: Collection): PartialSignature[] | null {
    const byWeight = collection.accepted().sort((a, b) => {
      const difference = this.#table.weightOf(b.signer) - this.#table.weightOf(a.signer);
      return difference || (a.signer < b.signer ? -1 : 1);
    });
    let weight = 0;
    for (const [i, { signer }] of byWeight.entries()) {
      weight += this.#table.weightOf(signer);
      if (i + 1 >= this.#config.threshold && this.#hasEnoughWeight(weight))
        return byWeight.slice(0, i + 1).sort((a, b) => (a.signer < b.signer ? -1 : 1));
    }
    return null;
  }

  #hasEnoughWeight(weight: number): boolean {
    const share = this.#config.weight;
    return share === null || this.#table.exceeds(weight, share.numerator, share.denominator);
  }

  /**
   * Closes an aggregation and returns its aggregate. Returns null, and leaves it open, if the thresholds are not met.
   */
  finalizeAggregation(messageHash: Uint8Array): AggregatedSignature | null {
    const collection = this.#collections.get(hashKey(messageHash));
    const partials = collection === undefined ? null : this.#select(collection);
    if (collection === undefined || partials === null) return null;
    this.#collections.delete(hashKey(messageHash));
    this.#completed++;
    const now = this.#aggregating.now();
    if (now !== null && collection.since !== null) this.#aggregating.add(now - collection.since);
    return { messageHash: collection.messageHash, committee: this.committee(), partials, ...this.#weigh(partials) };
  }

  #weigh(partials: readonly PartialSignature[]): Pick<AggregatedSignature, 'weight' | 'totalWeight'> {
    return { weight: this.#table.tally(partials.map(({ signer }) => signer)), totalWeight: this.#table.total };
  }

  /**
   * Checks an aggregate's structure and thresholds against this node's own weights. Returns the signatures to verify,
   * or the reason for rejection. `answerVerification` reports the outcome under the returned ID, after the last valid
   * result or the first invalid one.
   */
  verifyAggregatedSignature(
    aggregated: AggregatedSignature,
  ): { readonly id: number; readonly requests: readonly VerificationRequest[] } | AggregateRefusal {
    const refusal = this.#validate(aggregated);
    if (refusal !== null) return refusal;
    if (this.#queue.aggregates >= this.#config.maxOpen) return 'busy';
    const message = this.bytesToSign(aggregated.messageHash);
    const checks = aggregated.partials.map(({ signer, signature }) => {
      return { signer, publicKey: this.#keys.get(signer)!, message, signature };
    });
    return this.#queue.requestAll(checks, this.#verifying.now());
  }

  #validate({ messageHash, committee, partials }: AggregatedSignature): AggregateRefusal | null {
    if (!sameBytes(committee, this.committee())) return 'other-committee';
    if (messageHash.length === 0 || messageHash.length > MAX_HASH) return 'bad-hash';
    let previous = '';
    for (const { signer, signature } of partials) {
      if (!this.#keys.has(signer)) return 'unknown-signer';
      if (signer <= previous) return 'not-ordered';
      if (signature.length !== this.#config.signatureBytes) return 'bad-length';
      previous = signer;
    }
    if (partials.length < this.#config.threshold) return 'too-few';
    return this.#hasEnoughWeight(this.#table.tally(partials.map(({ signer }) => signer))) ? null : 'too-light';
  }

  /** Encodes an aggregate. With ML-DSA-87, it takes 4,627 bytes per signer plus a small header. */
  encodeAggregated(aggregated: AggregatedSignature): Uint8Array {
    return encodeAggregated(aggregated, this.#table.ids);
  }

  /**
   * Decodes an aggregate for a committee of this size, or returns null if it is malformed. Use
   * `verifyAggregatedSignature` to validate it.
   */
  decodeAggregated(bytes: Uint8Array): AggregatedSignature | null {
    const read = decodeAggregated(bytes, this.#table.ids, this.#config.signatureBytes);
    return read === null ? null : { ...read, ...this.#weigh(read.partials) };
  }

  metrics(): readonly Metric[] {
    const counter = (name: string, help: string, value: number): Metric => ({ name, type: 'counter', help, value });
    return [
      counter('multisig_signatures_collected_total', 'Number of partial signatures accepted.', this.#collected),
      counter(
        'multisig_signatures_rejected_total',
        'Number of partial signatures rejected as invalid.',
        this.#rejected,
      ),
      counter('multisig_aggregations_completed_total', 'Number of aggregate signatures completed.', this.#completed),
      {
        name: 'multisig_verification_duration_seconds',
        type: 'histogram',
        help: 'Time from requesting a signature verification to its result, in seconds.',
        value: this.#verifying.distribution(),
      },
      {
        name: 'multisig_aggregation_duration_seconds',
        type: 'histogram',
        help: 'Time from opening an aggregation to completing it, in seconds.',
        value: this.#aggregating.distribution(),
      },
    ];
  }

  /**
   * Encodes the keys and the accepted signatures. Signatures with a pending verification are omitted and must be
   * resent.
   */
  encode(): Uint8Array {
    const keys = [...this.#keys].sort(([a], [b]) => (a < b ? -1 : 1));
    const open = [...this.#collections].sort(([a], [b]) => (a < b ? -1 : 1));
    return new ByteWriter(4096)
      .u8(VERSION)
      .list(keys, (w, [id, key]) => void w.string(id).raw(key))
      .list(open, (w, [, collection]) => {
        w.bytes(collection.messageHash);
        w.list(collection.accepted(), (v, { signer, signature }) => void v.string(signer).raw(signature));
      })
      .finish();
  }

  /**
   * Restores the state from `encode`. Returns false and changes nothing if the bytes are invalid or do not match the
   * members and configuration.
   */
  restore(bytes: Uint8Array): boolean {
    const copy = new MultiSignatureManager(this.#options);
    const reader = new ByteReader(bytes);
    if (reader.u8() !== VERSION) reader.fail();
    reader.list(this.#table.size, (r) => {
      const [id, key] = [r.string(64), r.raw(this.#config.publicKeyBytes)];
      if (copy.registerPublicKey(id, key) !== 'registered') r.fail();
    });
    reader.list(this.#config.maxOpen, (r) => {
      const hash = r.bytes(MAX_HASH);
      if (!copy.openAggregation(hash)) r.fail();
      const collection = copy.#collections.get(hashKey(hash));
      r.list(this.#table.size, (v) => {
        const partial = { signer: v.string(64), signature: v.raw(this.#config.signatureBytes) };
        if (!copy.#keys.has(partial.signer) || collection?.has(partial.signer) !== false) v.fail();
        collection?.settle(partial, partial.signer, true, this.#table.weightOf(partial.signer));
      });
    });
    if (!reader.done() || !sameBytes(copy.encode(), bytes)) return false; // also rejects non-canonical order
    this.#keys.clear();
    for (const [id, key] of copy.#keys) this.#keys.set(id, key);
    this.#collections.clear();
    for (const [key, collection] of copy.#collections) this.#collections.set(key, collection);
    this.#committee = null;
    return true;
  }
}
