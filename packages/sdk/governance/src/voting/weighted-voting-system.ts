import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, WeightTable, type StateWriter } from '@hypersync/consensus-kit';
import { checkAmount, readAmount, shareOf, writeAmount } from '../amount.ts';
import { Durations, type Metric, type Stopwatch } from '../metrics.ts';
import { apportion, type Claim } from './apportion.ts';
import { tallyVotes, type Vote, type VoteResult } from './vote-result.ts';
import { isShare, weightConfig, WHOLE, type WeightConfig } from './weight-config.ts';

/** A member's voting weight and its inputs. Scores and weight are in parts per million. */
export interface VoteWeight {
  readonly nodeId: NodeId;
  readonly stake: bigint;
  readonly reputation: number;
  readonly uptime: number;
  /** The weight from the last `calculateWeights`, or 0 if the member was not eligible then. */
  readonly weight: number;
}

interface Account {
  stake: bigint;
  reputation: number;
  uptime: number;
}

const VERSION = 1;
const MAX_ID = 64;

const WEIGHT_CONFIG: OptionRules<Partial<WeightConfig>> = {
  stakeShare: 'number?',
  reputationShare: 'number?',
  uptimeShare: 'number?',
  cap: 'number?',
  minimumStake: 'any',
  initialReputation: 'number?',
  initialUptime: 'number?',
  scoresPer: ['member', 'stake', undefined],
  maxMembers: 'number?',
};

/**
 * Computes capped voting weights from stake, reputation and uptime. The inputs can change at any time, but the weights
 * change only in `calculateWeights`. Call it at the end of an epoch, with inputs taken from the committed log. The
 * arithmetic is exact, so the weights sum to 1,000,000, respect the cap and are the same on every node.
 */
export class WeightedVotingSystem {
  readonly #config: WeightConfig;
  readonly #accounts = new Map<NodeId, Account>();
  #table: WeightTable | null = null;
  readonly #durations: Durations;

  /** @throws RangeError if the configuration is invalid. */
  constructor(config: Partial<WeightConfig> = {}, options: { readonly stopwatch?: Stopwatch } = {}) {
    assertOptions('WeightedVotingSystem', config, WEIGHT_CONFIG);
    assertOptions('WeightedVotingSystem', options, { stopwatch: 'function?' } satisfies OptionRules<typeof options>);
    this.#config = weightConfig(config);
    this.#durations = new Durations(options.stopwatch ?? null);
  }

  get config(): WeightConfig {
    return this.#config;
  }

  get size(): number {
    return this.#accounts.size;
  }

  /**
   * Registers a member, which has no weight until the next `calculateWeights`. A rejection is returned instead of
   * thrown, because the request may be untrusted.
   */
  registerNode(nodeId: NodeId, stake: bigint): 'registered' | 'known' | 'stake-too-small' | 'full' {
    checkAmount(stake, `The stake of node "${nodeId}"`);
    if (this.#accounts.has(nodeId)) return 'known';
    if (stake < this.#config.minimumStake) return 'stake-too-small';
    if (this.#accounts.size >= this.#config.maxMembers) return 'full';
    const { initialReputation: reputation, initialUptime: uptime } = this.#config;
    this.#accounts.set(nodeId, { stake, reputation, uptime });
    return 'registered';
  }

  /**
   * Removes a member, whose weight applies until the next `calculateWeights`. Returns false if it is not registered.
   */
  unregisterNode(nodeId: NodeId): boolean {
    return this.#accounts.delete(nodeId);
  }

  /**
   * Sets a member's reputation, in parts per million. Returns false if it is not registered.
   * @throws RangeError if the score is out of range.
   */
  updateReputation(nodeId: NodeId, score: number): boolean {
    return this.#update(nodeId, 'reputation', score);
  }

  /**
   * Sets a member's uptime, in parts per million. Returns false if it is not registered.
   * @throws RangeError if the share is out of range.
   */
  updateUptime(nodeId: NodeId, share: number): boolean {
    return this.#update(nodeId, 'uptime', share);
  }

  #update(nodeId: NodeId, key: 'reputation' | 'uptime', value: number): boolean {
    if (!isShare(value))
      throw new RangeError(`The ${key} of node "${nodeId}" must be an integer from 0 to ${WHOLE}, not ${value}.`);
    const account = this.#accounts.get(nodeId);
    if (account !== undefined) account[key] = value;
    return account !== undefined;
  }

  /** Sets a member's stake, for example from `StakeManager`. Returns false if it is not registered. */
  updateStake(nodeId: NodeId, stake: bigint): boolean {
    checkAmount(stake, `The stake of node "${nodeId}"`);
    const account = this.#accounts.get(nodeId);
    if (account !== undefined) account.stake = stake;
    return account !== undefined;
  }

  /**
   * Slashes a share of a member's stake, given in parts per million, and returns the amount taken. A member that falls
   * below the minimum loses its vote at the next `calculateWeights`.
   */
  slashStake(nodeId: NodeId, share: number): bigint {
    if (!isShare(share))
      throw new RangeError(
        `The share slashed from node "${nodeId}" must be an integer from 0 to ${WHOLE}, not ${share}.`,
      );
    const account = this.#accounts.get(nodeId);
    if (account === undefined) return 0n;
    const taken = shareOf(account.stake, share);
    account.stake -= taken;
    return taken;
  }

  /** Recomputes the weights and returns them for all members, sorted by ID. */
  calculateWeights(): readonly VoteWeight[] {
    return this.#durations.time(() => {
      const claims = this.#claims();
      const parts = claims.length === 0 ? new Map<NodeId, number>() : apportion(claims, WHOLE, this.#config.cap);
      const voters = [...parts].filter(([, weight]) => weight > 0).map(([id, weight]) => ({ id, weight }));
      this.#table = voters.length === 0 ? null : new WeightTable(voters);
      return this.weights();
    });
  }

  /**
   * Returns each eligible member's uncapped weight, as a numerator over the common denominator total stake * total
   * reputation * total uptime.
   */
  #claims(): Claim[] {
    const { stakeShare, reputationShare, uptimeShare, minimumStake, scoresPer } = this.#config;
    const eligible = [...this.#accounts].filter(([, { stake }]) => stake >= minimumStake);
    eligible.sort(([a], [b]) => (a < b ? -1 : 1));
    const facts = eligible.map(([id, { stake, reputation, uptime }]) => {
      const per = scoresPer === 'stake' ? stake : 1n;
      return { id, stake, reputation: per * BigInt(reputation), uptime: per * BigInt(uptime) };
    });
    const sum = (key: 'stake' | 'reputation' | 'uptime'): bigint =>
      facts.reduce((all, fact) => all + fact[key], 0n) || 1n; // a zero total must not zero the other terms
    const [allStake, allReputation, allUptime] = [sum('stake'), sum('reputation'), sum('uptime')];
    const perStake = BigInt(stakeShare) * allReputation * allUptime;
    const perReputation = BigInt(reputationShare) * allStake * allUptime;
    const perUptime = BigInt(uptimeShare) * allStake * allReputation;
    return facts.map(({ id, stake, reputation, uptime }) => ({
      id,
      raw: stake * perStake + reputation * perReputation + uptime * perUptime,
    }));
  }

  /** Returns all members with their current weights, sorted by ID. */
  weights(): readonly VoteWeight[] {
    const sorted = [...this.#accounts].sort(([a], [b]) => (a < b ? -1 : 1));
    return sorted.map(([nodeId, account]) => ({ nodeId, ...account, weight: this.#table?.weightOf(nodeId) ?? 0 }));
  }

  /**
   * Returns the current weights as a `WeightTable`, or null before the first `calculateWeights` or if no member has a
   * vote.
   */
  weightTable(): WeightTable | null {
    return this.#table;
  }

  /**
   * Tallies votes with the current weights, in linear time.
   * @throws RangeError if there are no weights.
   */
  calculateVoteResult(votes: Iterable<Vote>): VoteResult {
    if (this.#table === null)
      throw new RangeError('There are no voting weights. Register a node and call calculateWeights() first.');
    return tallyVotes(this.#table, votes);
  }

  metrics(): readonly Metric[] {
    const voters = this.#table?.size ?? 0;
    let stake = 0n;
    for (const account of this.#accounts.values()) stake += account.stake;
    return [
      {
        name: 'weighted_voting_total_stake',
        type: 'gauge',
        help: 'Total stake of all registered nodes.',
        value: Number(stake),
      },
      {
        name: 'weighted_voting_eligible_voters',
        type: 'gauge',
        help: 'Number of nodes with voting weight.',
        value: voters,
      },
      {
        name: 'weighted_voting_avg_weight',
        type: 'gauge',
        help: 'Average fraction of the total voting weight per voter, from 0 to 1.',
        value: voters === 0 ? 0 : 1 / voters,
      },
      {
        name: 'weighted_voting_calc_duration_seconds',
        type: 'histogram',
        help: 'Time taken to calculate all voting weights, in seconds.',
        value: this.#durations.distribution(),
      },
    ];
  }

  /** Encodes the state canonically. */
  encode(): Uint8Array {
    return new ByteWriter(64 * this.#accounts.size + 16)
      .u8(VERSION)
      .list(this.weights(), (w, { nodeId, stake, reputation, uptime }) => {
        writeAmount(w.string(nodeId), stake);
        w.varint(reputation).varint(uptime);
      })
      .list(this.#table?.members ?? [], (w, { id, weight }) => void w.string(id).varint(weight))
      .finish();
  }

  /**
   * Restores the state from `encode`. Returns false and changes nothing if the bytes are invalid or do not match the
   * configuration.
   */
  restore(bytes: Uint8Array): boolean {
    const reader = new ByteReader(bytes);
    if (reader.u8() !== VERSION) reader.fail();
    const accounts = new Map<NodeId, Account>();
    let previous = '';
    reader.list(this.#config.maxMembers, (r) => {
      const id = r.string(MAX_ID);
      if (id <= previous) r.fail();
      previous = id;
      const stake = readAmount(r);
      accounts.set(id, { stake, reputation: r.varint(WHOLE), uptime: r.varint(WHOLE) });
    });
    const table = readTable(reader, this.#config.maxMembers);
    if (!reader.done()) return false;
    this.#accounts.clear();
    for (const [id, account] of accounts) this.#accounts.set(id, account);
    this.#table = table;
    return true;
  }

  clone(): WeightedVotingSystem {
    const copy = new WeightedVotingSystem(this.#config);
    for (const [id, account] of this.#accounts) copy.#accounts.set(id, { ...account });
    copy.#table = this.#table;
    return copy;
  }

  /** Adds the whole state to a fingerprint. */
  writeTo(state: StateWriter): void {
    state.bytes(this.encode());
  }
}

/** Decodes the current weights, which must be empty or sum to 1,000,000. Returns null if they are empty or invalid. */
function readTable(reader: ByteReader, max: number): WeightTable | null {
  let [previous, sum] = ['', 0];
  const members = reader.list(max, (r) => {
    const member = { id: r.string(MAX_ID), weight: r.varint(WHOLE) };
    if (member.id <= previous || member.weight === 0) r.fail();
    previous = member.id;
    sum += member.weight;
    return member;
  });
  if (members.length > 0 && sum !== WHOLE) reader.fail();
  return reader.ok && members.length > 0 ? new WeightTable(members) : null;
}
