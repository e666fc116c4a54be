import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { Micros, NodeId } from '@hypersync/interface';
import type { Signed } from '../authenticator.ts';
import type { StateWriter } from '../state-writer.ts';
import type { WeightTable } from '../weights.ts';
import type { CompactionMessage } from './compaction-messages.ts';
import { hashKey } from './hash-key.ts';
import type { LedgerOptions } from './ledger.ts';
import {
  claimOf,
  claimStatement,
  decodeSnapshot,
  encodeSnapshot,
  MAX_SNAPSHOT,
  PARTITION,
  partitionsOf,
  rootOf,
  type Snapshot,
  type SnapshotClaim,
  type StableSnapshot,
} from './snapshot.ts';
import { sha256 } from '../sha256.ts';

type Of<T extends CompactionMessage['t']> = Extract<CompactionMessage, { t: T }>;

/** Options for `Compaction`. */
export interface CompactionOptions {
  readonly self: NodeId;
  readonly table: WeightTable;
  readonly ledger: LedgerOptions;
  /** Time without progress after which another peer may take over a download, in microseconds. */
  readonly patience: Micros;
}

interface Download extends SnapshotClaim {
  readonly from: NodeId;
  readonly signatures: ReadonlyMap<NodeId, Uint8Array>;
  readonly partitions: readonly Uint8Array[];
  /** A buffer of the full size. All partitions not listed in `lacking` are filled in and verified. */
  readonly bytes: Uint8Array;
  /** The indexes of the missing partitions, in ascending order. */
  readonly lacking: readonly number[];
  readonly until: Micros;
}

/** How many of this node's unstable snapshots, and how many claims per member, are kept while awaiting a quorum. */
const PENDING = 2;

const COMPACTION_OPTIONS: OptionRules<CompactionOptions> = {
  self: 'string',
  table: 'object',
  ledger: 'object',
  patience: 'number',
};

/**
 * Byzantine log compaction and snapshot transfer, based on the checkpoints of PBFT (Castro and Liskov 1999).
 *
 * A snapshot becomes stable once more than two thirds of the weight have signed it. The log before it can then be
 * discarded, and any one peer can serve it. Hosts must compact at the same indexes, or no snapshot becomes stable.
 *
 * Members sign a root hash over the snapshot's partitions. A lagging node can therefore verify each partition on
 * arrival, switch peers during a download, and skip partitions that it already has.
 */
export class Compaction {
  readonly #options: CompactionOptions;
  #stable: StableSnapshot | null = null;
  #download: Download | null = null;
  /** How many times each peer has lost a download to another peer since it last delivered a partition. */
  readonly #stalls = new Map<NodeId, number>();
  /** This node's snapshots that are not stable yet, by index. */
  readonly #pending = new Map<
    number,
    {
      readonly snapshot: Snapshot;
      readonly bytes: Uint8Array;
      readonly partitions: readonly Uint8Array[];
      readonly claim: SnapshotClaim;
    }
  >();
  readonly #claims = new Map<NodeId, readonly (SnapshotClaim & { readonly signature: Uint8Array })[]>();

  constructor(options: CompactionOptions) {
    assertOptions('Compaction', options, COMPACTION_OPTIONS);
    this.#options = options;
  }

  get stable(): StableSnapshot | null {
    return this.#stable;
  }

  get stableIndex(): number {
    return this.#stable?.index ?? 0;
  }

  /**
   * This node's snapshot claims, oldest first. Invariant checks compare them, because correct nodes agree at each
   * index.
   */
  get ownClaims(): readonly SnapshotClaim[] {
    const open = [...this.#pending.values()].map(({ claim }) => claim);
    return this.#stable === null ? open : [this.#stable, ...open];
  }

  /** Registers a local snapshot. Returns the payload to sign, or null if the snapshot is too large. */
  propose(snapshot: Snapshot): Uint8Array | null {
    const bytes = encodeSnapshot(snapshot);
    if (bytes.length > MAX_SNAPSHOT) return null;
    const partitions = partitionsOf(bytes); // cached, because hashing a snapshot is expensive
    const claim = claimOf(snapshot.index, bytes, partitions);
    this.#pending.set(snapshot.index, { snapshot, bytes, partitions, claim });
    for (const index of this.#pending.keys()) if (this.#pending.size > PENDING) this.#pending.delete(index);
    return claimStatement(claim);
  }

  /**
   * Handles one of this node's signatures. Returns the claim to broadcast, or null if the payload is not from
   * `propose`.
   */
  signed({ payload, signature }: Signed): Of<'claim'> | null {
    for (const { claim } of this.#pending.values()) {
      if (hashKey(claimStatement(claim)) === hashKey(payload)) return { t: 'claim', ...claim, signature };
    }
    return null;
  }

  /**
   * Whether a message is valid and useful to a node that has decided up to `index`. The caller must still verify its
   * signatures.
   */
  wants(message: CompactionMessage, index: number): boolean {
    if (message.t === 'claim') return message.index > this.stableIndex;
    if (message.t === 'fetch') return this.#stable !== null;
    if (message.index <= index || message.size === 0 || (message.offset === 0 && !matchesRoot(message))) return false;
    return this.#options.table.hasByzantineQuorum(this.#signers(message).keys());
  }

  #signers({ signatures }: Of<'chunk'>): Map<NodeId, Uint8Array> {
    return new Map(signatures.map(({ place, signature }) => [this.#options.table.ids[place]!, signature]));
  }

  /** Returns the signatures that must be verified before the message is processed. */
  statements(from: NodeId, message: CompactionMessage): Signed[] {
    if (message.t === 'fetch') return [];
    const payload = claimStatement(message);
    if (message.t === 'claim') return [{ signer: from, payload, signature: message.signature }];
    return [...this.#signers(message)].map(([signer, signature]) => ({ signer, payload, signature }));
  }

  /**
   * Records a verified claim. If this makes a local snapshot stable, returns it, and the log up to its boundary block
   * can be discarded.
   */
  claim(signer: NodeId, claim: Of<'claim'>): Snapshot | null {
    if (claim.index <= this.stableIndex) return null;
    const others = (this.#claims.get(signer) ?? []).filter(({ index }) => index !== claim.index);
    this.#claims.set(signer, [...others, claim].sort((a, b) => b.index - a.index).slice(0, PENDING));
    const own = this.#pending.get(claim.index);
    if (own === undefined) return null;
    const ours = own.claim;
    const signatures = this.#signaturesFor(ours);
    if (!this.#options.table.hasByzantineQuorum(signatures.keys())) return null;
    const { bytes, partitions } = own;
    this.settle({ ...ours, place: own.snapshot.place, bytes, partitions, signatures });
    return own.snapshot;
  }

  #signaturesFor(wanted: SnapshotClaim): Map<NodeId, Uint8Array> {
    const key = hashKey(claimStatement(wanted));
    const found = new Map<NodeId, Uint8Array>();
    for (const [signer, claims] of this.#claims) {
      for (const claim of claims) if (hashKey(claimStatement(claim)) === key) found.set(signer, claim.signature);
    }
    return found;
  }

  /** Sets the stable snapshot, whether it was created locally, downloaded or read from disk. */
  settle(stable: StableSnapshot): void {
    this.#stable = stable;
    for (const index of this.#pending.keys()) if (index <= stable.index) this.#pending.delete(index);
    for (const [signer, claims] of this.#claims) {
      const open = claims.filter(({ index }) => index > stable.index);
      this.#claims.set(signer, open);
    }
  }

  /** Returns the first partition for a peer at height or slot `place`, or null if there is no newer stable snapshot. */
  serve(place: number): Of<'chunk'> | null {
    return this.#stable === null || place >= this.#stable.place ? null : this.#chunk(this.#stable, 0, PARTITION);
  }

  /** Like `serve`, but only announces the snapshot and carries no data. */
  offer(place: number): Of<'chunk'> | null {
    return this.#stable === null || place >= this.#stable.place ? null : this.#chunk(this.#stable, 0, 0);
  }

  /** Answers a `fetch`. If another snapshot has become stable since, returns its first partition instead. */
  answer({ index, offset }: Of<'fetch'>): Of<'chunk'> | null {
    if (this.#stable === null) return null;
    const at = this.#stable.index === index ? offset : 0;
    return at >= this.#stable.size || at % PARTITION !== 0 ? null : this.#chunk(this.#stable, at, PARTITION);
  }

  #chunk(stable: StableSnapshot, offset: number, most: number): Of<'chunk'> {
    const { ids } = this.#options.table;
    const signatures = [...stable.signatures]
      .map(([signer, signature]) => ({ place: ids.indexOf(signer), signature }))
      .filter(({ place }) => place >= 0)
      .sort((a, b) => a.place - b.place);
    const { index, size, digest } = stable;
    const partitions = offset === 0 ? stable.partitions : [];
    const bytes = stable.bytes.subarray(offset, offset + most);
    return { t: 'chunk', index, size, digest, signatures, offset, partitions, bytes };
  }

  /**
   * Handles a verified partition or offer, and returns the next request for its sender, if any. A download uses one
   * peer at a time. Only a valid new partition extends that peer's deadline. After the deadline, the peer keeps the
   * download until another peer offers a snapshot.
   */
  chunk(from: NodeId, message: Of<'chunk'>, now: Micros): Of<'fetch'> | null {
    const current = this.#download;
    const isSameSnapshot = current !== null && hashKey(current.digest) === hashKey(message.digest);
    const isSamePeer = current?.from === from;
    const continues = isSameSnapshot && isSamePeer;
    // A start or a takeover needs the partition digests, which only a message with offset 0 carries.
    if (!continues && (!this.#mayBegin(from, message, now) || message.offset !== 0 || !matchesRoot(message)))
      return null;
    if (current !== null && !isSamePeer) this.#stalls.set(current.from, (this.#stalls.get(current.from) ?? 0) + 1);
    const renewed = now + this.#options.patience;
    const until = isSamePeer ? current.until : renewed;
    const download = isSameSnapshot ? { ...current, from, until } : this.#begin(from, message, until);
    const added = message.bytes.length === 0 ? null : addPartition(download, message);
    if (added === 'bad') {
      this.#download = { ...download, until: Math.min(until, now) }; // let the next peer take over
      return null;
    }
    if (continues && added === null && now < until) return null; // a duplicate
    if (added !== null) this.#stalls.delete(from);
    this.#download = added === null ? download : { ...added, until: renewed };
    const [next] = this.#download.lacking;
    return next === undefined ? null : { t: 'fetch', index: message.index, offset: next * PARTITION };
  }

  /**
   * Whether a peer may start or take over a download. A peer that has stalled before waits longer, so that the others
   * get their turn even if they send offers less often.
   */
  #mayBegin(from: NodeId, { index }: Of<'chunk'>, now: Micros): boolean {
    if (this.#download === null) return true;
    const { from: current, index: known, until } = this.#download;
    if (from === current) return index > known; // it may have discarded the older snapshot
    return now >= until + (this.#stalls.get(from) ?? 0) * this.#options.patience;
  }

  /** Starts a download, reusing matching partitions from local snapshots and from the previous download. */
  #begin(from: NodeId, message: Of<'chunk'>, until: Micros): Download {
    const { index, size, digest, partitions } = message;
    const known = new Map<string, Uint8Array>();
    for (const source of [...this.#pending.values(), this.#stable, this.#download]) {
      const lacking = new Set(source !== null && 'lacking' in source ? source.lacking : []);
      for (const [part, partDigest] of source?.partitions.entries() ?? [])
        if (!lacking.has(part)) known.set(hashKey(partDigest), partitionAt(source!.bytes, part));
    }
    const bytes = new Uint8Array(size);
    const lacking: number[] = [];
    for (const [part, partDigest] of partitions.entries()) {
      const same = known.get(hashKey(partDigest));
      if (same?.length === partitionAt(bytes, part).length) bytes.set(same, part * PARTITION);
      else lacking.push(part);
    }
    return { index, size, digest, from, signatures: this.#signers(message), partitions, bytes, lacking, until };
  }

  /** True if all partitions have arrived, so that `takeDownload` can be called. */
  get isComplete(): boolean {
    return this.#download?.lacking.length === 0;
  }

  /**
   * Ends a complete download and returns its snapshot. Returns null if it is incomplete or the snapshot is malformed.
   */
  takeDownload(): { readonly stable: StableSnapshot; readonly snapshot: Snapshot } | null {
    const download = this.#download;
    if (download === null || !this.isComplete) return null;
    this.#download = null;
    const { bytes, index, size, digest, partitions, signatures } = download;
    const snapshot = decodeSnapshot(bytes, this.#options.ledger);
    if (snapshot === null || snapshot.index !== index) return null;
    return { snapshot, stable: { index, size, digest, place: snapshot.place, bytes, partitions, signatures } };
  }

  clone(): Compaction {
    const copy = new Compaction(this.#options);
    copy.#stable = this.#stable;
    copy.#download = this.#download === null ? null : { ...this.#download, bytes: this.#download.bytes.slice() };
    for (const [id, turns] of this.#stalls) copy.#stalls.set(id, turns);
    for (const [index, entry] of this.#pending) copy.#pending.set(index, entry);
    for (const [signer, claims] of this.#claims) copy.#claims.set(signer, claims);
    return copy;
  }

  writeTo(state: StateWriter): void {
    const download = this.#download;
    state.data([this.#stable?.digest, [...this.#pending.keys()], this.#stalls]);
    state.data(download === null ? null : [download.digest, download.from, download.lacking, download.until]);
    state.map(this.#claims, (writer, claims) => {
      writer.data(claims.map(({ index, size, digest, signature }) => [index, size, digest, signature]));
    });
  }
}

/** Whether the message's partition digests match the signed size and root hash. */
function matchesRoot({ size, digest, partitions }: Of<'chunk'>): boolean {
  return partitions.length === Math.ceil(size / PARTITION) && hashKey(rootOf(partitions)) === hashKey(digest);
}

function partitionAt(bytes: Uint8Array, part: number): Uint8Array {
  return bytes.subarray(part * PARTITION, (part + 1) * PARTITION);
}

/** Verifies and stores a partition. Returns null if it is not needed, or `bad` if it does not match its digest. */
function addPartition(download: Download, { offset, bytes }: Of<'chunk'>): Download | 'bad' | null {
  const part = offset / PARTITION;
  if (!download.lacking.includes(part)) return null;
  const expected = hashKey(download.partitions[part]!);
  if (bytes.length !== partitionAt(download.bytes, part).length || hashKey(sha256(bytes)) !== expected) return 'bad';
  download.bytes.set(bytes, offset);
  return { ...download, lacking: download.lacking.filter((other) => other !== part) };
}
