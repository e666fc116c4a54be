/**
 * @file A light client that follows a Tendermint chain using only headers and commits, with skipping and bisection
 * (CometBFT, "Light client specification"). It performs no I/O: the caller supplies blocks, the time and signature
 * verification.
 */
import { assertOptions, booleanFrom, type OptionRules } from '@hypersync/base/options';
import type { Epoch, Member, Micros, Misbehaviour, NodeId } from '@hypersync/interface';
import {
  ByteReader,
  ByteWriter,
  hashKey,
  sameBytes,
  sha256,
  signedBytes,
  WeightTable,
  type Signed,
} from '@hypersync/consensus-kit';
import {
  decodeHeader,
  domainOf,
  encodeHeader,
  genesisId,
  MAX_HEADER,
  type ChainRules,
  type Header,
} from './chain/block.ts';
import { contradiction, lunatic } from './evidence.ts';
import type { Decided } from './messages.ts';
import { decodeMembers, encodeMembers, ValidatorSet } from './chain/validators.ts';
import { certificateStatements, readCertificate, signersOf, writeCertificate, type Certificate } from './chain/vote.ts';

/** A decided header with its commit and the validator set of its height. */
export interface LightBlock {
  readonly header: Header;
  readonly commit: Certificate;
  readonly validators: readonly Member[];
}

/** Identifies a chain by the values that its genesis ID commits to. */
export interface ChainIdentity {
  readonly epoch: Epoch;
  /** All members of the epoch. */
  readonly members: readonly Member[];
  readonly rules: ChainRules;
}

/** Verifies one signature. `message` is the complete signed byte string. */
export type SignatureCheck = (signer: NodeId, message: Uint8Array, signature: Uint8Array) => boolean;

/** Options of a {@link LightClient}. */
export interface LightClientOptions {
  readonly chain: ChainIdentity;
  readonly verify: SignatureCheck;
  /**
   * The client skips to a header if more than this fraction of a trusted validator set signed it. It must be at least
   * 1/3 and less than 1.
   * @default 1/3
   */
  readonly trustLevel?: { readonly numerator: number; readonly denominator: number };
  /**
   * How long a header stays trusted, in microseconds. It should not exceed the time for which its signers can be held
   * accountable.
   * @default unlimited
   */
  readonly trustingPeriod?: Micros;
  /**
   * How far a header's time may be ahead of the current time, in microseconds. A header from the future would stay
   * trusted for longer than the trusting period.
   * @default 10000000
   */
  readonly maxClockDrift?: Micros;
  /**
   * The starting header, obtained from a trusted source.
   * @default the genesis
   */
  readonly trusted?: LightBlock;
}

/**
 * The result of verifying a light block. `not-enough-trust` means that too few trusted validators signed it, so an
 * intermediate header is needed. `refused` explains why the block is invalid.
 */
export type LightVerdict = 'trusted' | 'not-enough-trust' | { readonly refused: string };

const HASH_BYTES = 32;
const MAX_MEMBER_BYTES = 1 << 20;
const DEFAULT_CLOCK_DRIFT: Micros = 10_000_000;

interface Anchor {
  readonly height: number;
  readonly id: Uint8Array;
  readonly time: number;
  readonly validators: ValidatorSet;
  readonly nextHash: Uint8Array;
}

const LIGHT_CLIENT_OPTIONS: OptionRules<LightClientOptions> = {
  chain: 'object',
  verify: 'function',
  trustLevel: { numerator: 'number', denominator: 'number' },
  trustingPeriod: 'positive?',
  maxClockDrift: 'positive?',
  trusted: 'object?',
};

/**
 * Extends trust from one header to a later one. Call `aim` with the target height, then `offer` the block of each
 * height that `wanted` returns, until it returns null. The result is sound if less than 1/3 of each trusted validator
 * set is faulty during the trusting period.
 */
export class LightClient {
  readonly #options: LightClientOptions;
  readonly #table: WeightTable;
  readonly #domain: string;
  readonly #blocks = new Map<number, LightBlock>();
  #anchor: Anchor;
  /** Stack of heights still to be verified, lowest on top. Each has its block once that was offered. */
  #targets: { readonly height: number; block: LightBlock | null }[] = [];

  /** @throws RangeError if the trust level is out of range or the trusted block is inconsistent. */
  constructor(options: LightClientOptions) {
    assertOptions('LightClient', options, LIGHT_CLIENT_OPTIONS);
    const { numerator, denominator } = options.trustLevel ?? { numerator: 1, denominator: 3 };
    const sane = [numerator, denominator].every((n) => Number.isInteger(n) && n > 0 && n < 8192);
    if (!sane || 3 * numerator < denominator || numerator >= denominator)
      throw new RangeError(
        'The trust level must be at least 1/3 and less than 1, as a fraction of integers below 8192.',
      );
    this.#options = options;
    const { epoch, members, rules } = options.chain;
    this.#table = new WeightTable(members);
    const genesis = genesisId(epoch, this.#table.members, rules);
    this.#domain = domainOf(hashKey(genesis));
    const validators = new ValidatorSet(members);
    this.#anchor = { height: 0, id: genesis, time: 0, validators, nextHash: validators.hash };
    if (options.trusted === undefined) return;
    const problem = shapeProblem(options.trusted);
    if (problem !== null) throw new RangeError(`The trusted header is invalid: ${problem}.`);
    this.#settle(options.trusted);
  }

  /** The height of the latest trusted header. */
  get height(): number {
    return this.#anchor.height;
  }

  /** Returns the trusted block at a height, or undefined if that height was not verified. */
  trusted(height: number): LightBlock | undefined {
    return this.#blocks.get(height);
  }

  /** Sets the target height. A height at or below the trusted one clears the target. */
  aim(height: number): void {
    this.#targets = height > this.#anchor.height ? [{ height, block: null }] : [];
  }

  /** Returns the height whose block is needed next, or null once the target is trusted. */
  wanted(): number | null {
    return this.#targets.at(-1)?.height ?? null;
  }

  /**
   * Verifies the block of the `wanted` height and advances the trusted header as far as possible.
   * @param now The current time in microseconds since the Unix epoch. It is required with a `trustingPeriod`.
   * Without it, the client cannot tell that a header is from the future.
   */
  offer(block: LightBlock, now?: Micros): LightVerdict {
    const target = this.#targets.at(-1);
    if (target === undefined || block.header.height !== target.height)
      return { refused: 'the block is not of the wanted height' };
    target.block = block;
    for (let next = this.#targets.at(-1); next?.block; next = this.#targets.at(-1)) {
      const verdict = this.check(next.block, now);
      if (verdict === 'trusted') {
        this.#settle(next.block);
        this.#targets.pop();
      } else if (verdict === 'not-enough-trust') {
        this.#targets.push({ height: Math.floor((this.#anchor.height + next.height) / 2), block: null });
        return verdict;
      } else {
        this.#targets = [];
        return verdict;
      }
    }
    return 'trusted';
  }

  #settle(block: LightBlock): void {
    const { header, validators } = block;
    const id = sha256(encodeHeader(header));
    const set = new ValidatorSet(validators);
    this.#blocks.set(header.height, block);
    this.#anchor = {
      height: header.height,
      id,
      time: header.time,
      validators: set,
      nextHash: header.nextValidatorsHash,
    };
  }

  /** Verifies a block against the latest trusted header without changing the client's state. */
  check(block: LightBlock, now?: Micros): LightVerdict {
    if (this.#options.trustingPeriod !== undefined && now === undefined)
      throw new RangeError('A light client with a trustingPeriod needs the current time. Pass it after the block.');
    if (now !== undefined && !Number.isFinite(now))
      throw new RangeError('The current time must be a number of microseconds since the Unix epoch.');
    const anchor = this.#anchor;
    const { header, commit } = block;
    const problem = shapeProblem(block) ?? this.#orderProblem(header, now);
    if (problem !== null) return { refused: problem };
    const validators = new ValidatorSet(block.validators);
    const signers = signersOf(commit);
    if (!validators.table.hasByzantineQuorum(signers))
      return { refused: 'the commit is not signed by more than two thirds of the voting weight' };
    if (header.height === anchor.height + 1) {
      if (!sameBytes(header.parent, anchor.id)) return { refused: 'the parent ID does not match the trusted header' };
      if (!sameBytes(header.validatorsHash, anchor.nextHash))
        return { refused: 'the validator set differs from the one that the trusted header announced' };
    } else {
      const { numerator, denominator } = this.#options.trustLevel ?? { numerator: 1, denominator: 3 };
      const { table } = anchor.validators;
      if (!table.exceeds(table.tally(signers), numerator, denominator)) return 'not-enough-trust';
    }
    return certificateStatements(commit).every((statement) => this.#isSigned(statement))
      ? 'trusted'
      : { refused: 'a signature in the commit is invalid' };
  }

  #orderProblem(header: Header, now: Micros | undefined): string | null {
    const { height, time } = this.#anchor;
    if (header.height <= height) return `height ${header.height} is not above the trusted height ${height}`;
    if (header.time <= time) return 'the block time does not increase';
    if (now === undefined) return null;
    const { trustingPeriod, maxClockDrift = DEFAULT_CLOCK_DRIFT } = this.#options;
    if (header.time >= now + maxClockDrift) return 'the block time is in the future';
    const expired = trustingPeriod !== undefined && height > 0 && now > time + trustingPeriod;
    return expired ? 'the trusted header is older than the trusting period' : null;
  }

  #isSigned({ signer, payload, signature }: Signed): boolean {
    const message = signedBytes({ domain: this.#domain, epoch: this.#options.chain.epoch }, payload);
    return this.#table.has(signer) && booleanFrom('verify', this.#options.verify(signer, message, signature));
  }
}

function shapeProblem({ header, commit, validators }: LightBlock): string | null {
  const set = decodeMembers(encodeMembers(validators));
  if (set === null || !sameBytes(set.hash, header.validatorsHash)) return 'the validator set does not match the header';
  // Hashes of other lengths could encode to the signed bytes and still say something else.
  const hashes = [header.parent, header.nextValidatorsHash, header.payloadHash, header.evidenceHash];
  if (hashes.some(({ length }) => length !== HASH_BYTES)) return 'the header is malformed';
  // The signatures cover `commit.id`, and not `commit.key`.
  const id = sha256(encodeHeader(header));
  const fits = commit.type === 'precommit' && commit.height === header.height && sameBytes(commit.id, id);
  return fits && commit.key === hashKey(id) ? null : 'the commit does not match the header';
}

/**
 * Derives evidence from conflicting blocks of one height, received from a primary and a witness. Their signatures must
 * already be verified.
 * @param parent The trusted previous block, if known. It exposes lunatic signers, whose header is inconsistent with it.
 * @returns `proven`, the evidence found, and `suspects`, the other signers of `theirs`. Evidence against those needs
 * the prevotes that full nodes keep, so send both blocks to a full node.
 */
export function divergence(
  ours: LightBlock,
  theirs: LightBlock,
  parent: LightBlock | null = null,
): { readonly proven: readonly Misbehaviour[]; readonly suspects: readonly NodeId[] } {
  if (ours.header.height !== theirs.header.height || sameBytes(ours.commit.id, theirs.commit.id))
    return { proven: [], suspects: [] };
  const before = new Map(certificateStatements(ours.commit).map((statement) => [statement.signer, statement]));
  const parentHeader = parent === null ? null : encodeHeader(parent.header);
  const proven = certificateStatements(theirs.commit).flatMap((statement) => {
    const first = before.get(statement.signer);
    const double = first === undefined ? null : contradiction(statement.signer, first, statement);
    return double ?? lunatic(statement.signer, statement, encodeHeader(theirs.header), parentHeader) ?? [];
  });
  const guilty = new Set(proven.map(({ culprit }) => culprit));
  return { proven, suspects: signersOf(theirs.commit).filter((signer) => !guilty.has(signer)) };
}

/** Builds a light block from a decided block and the validator set of its height. */
export function lightBlockOf({ block, commit }: Decided, validators: readonly Member[]): LightBlock {
  return { header: block.header, commit, validators };
}

/**
 * Encodes a light block.
 * @param members All members of the epoch.
 */
export function encodeLightBlock({ header, commit, validators }: LightBlock, members: readonly Member[]): Uint8Array {
  const writer = new ByteWriter(1024).bytes(encodeHeader(header));
  writeCertificate(writer, commit, new WeightTable(members));
  return writer.bytes(encodeMembers(validators)).finish();
}

/** Decodes a light block without verifying it. Returns null if the bytes are malformed. */
export function decodeLightBlock(bytes: Uint8Array, members: readonly Member[]): LightBlock | null {
  const reader = new ByteReader(bytes);
  const header = decodeHeader(reader.bytes(MAX_HEADER));
  const commit = readCertificate(reader, new WeightTable(members));
  const validators = decodeMembers(reader.bytes(MAX_MEMBER_BYTES));
  if (!reader.done() || header === null || validators === null) return null;
  return { header, commit, validators: validators.table.members };
}
