import type { Epoch, NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, hashKey, sameBytes, type WeightTable } from '@hypersync/consensus-kit';
import { genesisId, type Block, type ChainRules, type Header } from './block.ts';
import { OFFENCES, readEvidence, type Offence } from '../evidence.ts';
import { decodeMembers, encodeMembers, ProposerRotation, Proposers, ValidatorSet } from './validators.ts';

interface Fields {
  readonly height: number;
  readonly id: Uint8Array;
  readonly time: number;
  readonly validators: ValidatorSet;
  readonly nextValidators: ValidatorSet;
  readonly rotation: ProposerRotation;
  readonly verdicts: readonly Verdict[];
}

/** The first committed evidence against a member. */
export interface Verdict {
  readonly member: NodeId;
  readonly offence: Offence;
  readonly height: number;
  /** Present if the chain keeps proofs. */
  readonly evidence?: Uint8Array;
}

/** With `keepsProofs`, the verdicts hold their evidence, so that a member that installs a snapshot has it too. */
type StateRules = ChainRules & { readonly keepsProofs?: boolean };

const MAX_MEMBERS = 4096;
const MAX_MEMBER_BYTES = 1 << 20;

/**
 * The immutable state of the chain after a block. It depends only on the decided blocks, so it is equal on all correct
 * nodes. A proven offender is removed at the next period boundary, so that all nodes and light clients know each
 * validator set one height ahead.
 */
export class ChainState {
  /** All members of the epoch. Each validator set is a subset. */
  readonly members: WeightTable;
  readonly rules: StateRules;
  /** Height of the last decided block; 0 before the first. */
  readonly height: number;
  readonly id: Uint8Array;
  readonly key: string;
  readonly time: number;
  /** The validators at `height + 1`. `nextValidators` are those at `height + 2`. */
  readonly validators: ValidatorSet;
  readonly nextValidators: ValidatorSet;
  /** Members with committed evidence against them, sorted by ID. */
  readonly verdicts: readonly Verdict[];
  readonly #rotation: ProposerRotation;

  private constructor(members: WeightTable, rules: StateRules, fields: Fields) {
    this.members = members;
    this.rules = rules;
    this.height = fields.height;
    this.id = fields.id;
    this.key = hashKey(fields.id);
    this.time = fields.time;
    this.validators = fields.validators;
    this.nextValidators = fields.nextValidators;
    this.verdicts = fields.verdicts;
    this.#rotation = fields.rotation;
  }

  static genesis(epoch: Epoch, members: WeightTable, rules: StateRules): ChainState {
    const validators = new ValidatorSet(members.members);
    const rotation = new ProposerRotation();
    rotation.follow(members);
    const id = genesisId(epoch, members.members, rules);
    const fields = { height: 0, id, time: 0, validators, nextValidators: validators, rotation, verdicts: [] };
    return new ChainState(members, rules, fields);
  }

  get convicted(): readonly NodeId[] {
    return this.verdicts.map(({ member }) => member);
  }

  /** The paper's proposer(h, round) for the next height. */
  proposers(): Proposers {
    return new Proposers(this.#rotation, this.validators.table);
  }

  /** Returns the header fields of the next block that do not depend on its contents. */
  nextHeaderBase(time: number): Omit<Header, 'payloadHash' | 'evidenceHash'> {
    return {
      height: this.height + 1,
      parent: this.id,
      time,
      validatorsHash: this.validators.hash,
      nextValidatorsHash: this.nextValidators.hash,
    };
  }

  /** Returns why a header cannot be the next one, or null if it can. */
  headerProblem(header: Header): string | null {
    if (header.height !== this.height + 1) return `height ${header.height} does not follow ${this.height}`;
    if (!sameBytes(header.parent, this.id)) return 'the parent ID does not match the previous block';
    if (header.time <= this.time) return 'the block time does not increase';
    if (!sameBytes(header.validatorsHash, this.validators.hash)) return 'the validator set hash is wrong';
    if (!sameBytes(header.nextValidatorsHash, this.nextValidators.hash)) return 'the next validator set hash is wrong';
    return null;
  }

  /** Returns whether evidence is well-formed and against a member with no verdict yet. Does not verify signatures. */
  isNewEvidence(proof: Uint8Array): boolean {
    const read = readEvidence(proof);
    return read !== null && this.members.has(read.culprit) && !this.convicted.includes(read.culprit);
  }

  /** The paper's valid(v), except for signatures and timeliness. Returns why the block is invalid, or null. */
  blockProblem({ header, evidence }: Block): string | null {
    const problem = this.headerProblem(header);
    if (problem !== null) return problem;
    const culprits = evidence.map((proof) => (this.isNewEvidence(proof) ? readEvidence(proof)!.culprit : null));
    if (culprits.includes(null) || new Set(culprits).size < culprits.length)
      return 'the evidence is invalid or duplicate';
    return null;
  }

  /** Returns the state after the next decided block. */
  apply({ header, id, evidence }: Block): ChainState {
    const { height, time } = header;
    const verdicts = [...this.verdicts];
    for (const proof of evidence) {
      const read = readEvidence(proof);
      if (read === null || verdicts.some((known) => known.member === read.culprit)) continue;
      verdicts.push({
        member: read.culprit,
        offence: read.kind,
        height,
        ...(this.rules.keepsProofs && { evidence: proof }),
      });
    }
    verdicts.sort((a, b) => (a.member < b.member ? -1 : 1));
    const convicted = verdicts.map(({ member }) => member);
    const validators = this.nextValidators;
    const isBoundary = (height + 1) % this.rules.validatorPeriod === 0; // height + 2 starts a period
    const nextValidators = isBoundary ? this.#without(convicted, validators) : validators;
    const rotation = this.#rotation.clone();
    rotation.next(this.validators.table);
    if (validators !== this.validators) rotation.follow(validators.table);
    const fields = { height, id, time, validators, nextValidators, rotation, verdicts };
    return new ChainState(this.members, this.rules, fields);
  }

  /**
   * Returns the set without the offenders. It stays unchanged if they hold 1/3 or more of the weight, as no guarantee
   * holds then.
   */
  #without(convicted: readonly NodeId[], current: ValidatorSet): ValidatorSet {
    const kept = this.members.members.filter(({ id }) => !convicted.includes(id));
    if (kept.length === current.table.size || this.exceedsFaultBound(convicted)) return current;
    return new ValidatorSet(kept);
  }

  /** Returns whether `culprits` hold at least 1/3 of the weight. */
  exceedsFaultBound(culprits: Iterable<NodeId> = this.convicted): boolean {
    return 3 * this.members.tally(culprits) >= this.members.total;
  }

  /** Returns the canonical encoding, which members sign as part of a snapshot. */
  encode(): Uint8Array {
    const writer = new ByteWriter(512).varint(this.height).raw(this.id).varint(this.time);
    writer.bytes(encodeMembers(this.validators.table.members)).bytes(encodeMembers(this.nextValidators.table.members));
    writer.list(this.#rotation.priorities, (w, [id, priority]) => {
      w.string(id)
        .bool(priority < 0)
        .varint(Math.abs(priority));
    });
    writer.list(this.verdicts, (w, { member, offence, height, evidence }) => {
      w.string(member).u8(OFFENCES.indexOf(offence)).varint(height);
      if (evidence !== undefined) w.bytes(evidence);
    });
    return writer.finish();
  }

  /** Decodes a state of this chain, or returns null if the bytes are malformed. */
  decode(bytes: Uint8Array): ChainState | null {
    const reader = new ByteReader(bytes);
    const [height, id, time] = [reader.varint(), reader.raw(32), reader.varint()];
    const validators = decodeMembers(reader.bytes(MAX_MEMBER_BYTES));
    const nextValidators = decodeMembers(reader.bytes(MAX_MEMBER_BYTES));
    const priorities = reader.list(MAX_MEMBERS, (r) => {
      const [member, negative, size] = [r.string(64), r.bool(), r.varint()];
      return [member, negative ? -size : size] as const;
    });
    const verdicts = reader.list(MAX_MEMBERS, (r) => {
      const [member, offence, at] = [r.string(64), OFFENCES[r.u8()], r.varint()];
      if (offence === undefined) r.fail();
      const kept = this.rules.keepsProofs && { evidence: r.bytes(bytes.length) };
      return { member, offence: offence ?? 'double-vote', height: at, ...kept };
    });
    if (!reader.done() || validators === null || nextValidators === null) return null;
    if (!validators.table.ids.every((member) => priorities.some(([known]) => known === member))) return null;
    const next = validators.key === nextValidators.key ? validators : nextValidators;
    const rotation = new ProposerRotation(new Map(priorities));
    return new ChainState(this.members, this.rules, {
      height,
      id,
      time,
      validators,
      nextValidators: next,
      rotation,
      verdicts,
    });
  }
}
