import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { DurableImage, Epoch, NodeId, StoreOp } from '@hypersync/interface';
import { ByteReader, ByteWriter, type StateWriter } from '@hypersync/consensus-kit';
import { checkAmount, MAX_AMOUNT, readAmount, shareOf, writeAmount } from '../amount.ts';

const WHOLE = 1_000_000;

/** The settings of a `StakeManager`. Its epochs are staking epochs, which the caller numbers. */
export interface StakeConfig {
  /**
   * The smallest stake that can be registered and that counts as active.
   * @default 1000n
   */
  readonly minimumStake: bigint;
  /**
   * The number of epochs for which withdrawn stake stays locked and can be slashed, because evidence may arrive late.
   * @default 16
   */
  readonly unbondingEpochs: number;
  /**
   * The number of recent history records kept per member.
   * @default 64
   */
  readonly historyPerMember: number;
  readonly maxMembers: number;
}

export const DEFAULT_STAKE: StakeConfig = {
  minimumStake: 1000n,
  unbondingEpochs: 16,
  historyPerMember: 64,
  maxMembers: 10_000,
};

/** The kind of change to an account. */
export type StakeChange = 'registered' | 'deposited' | 'unbonding' | 'paid-out' | 'slashed';

/** One entry in an account's history. */
export interface StakeRecord {
  readonly epoch: Epoch;
  readonly change: StakeChange;
  readonly amount: bigint;
  /** The offense for a slash, otherwise empty. */
  readonly offence: string;
}

interface Unbonding {
  readonly due: Epoch;
  readonly amount: bigint;
}

interface Account {
  bonded: bigint;
  /** The stake that counts in the current epoch: the amount bonded when it started. */
  active: bigint;
  unbonding: Unbonding[];
  history: StakeRecord[];
  /** The offenses already slashed, oldest first. */
  slashedFor: string[];
}

const VERSION = 1;
const PREFIX = 'stake/';
/** The exclusive end of the prefix's key range, because `0` follows `/` in ASCII. */
const AFTER = 'stake0';
/** The record of the current epoch. No account has this key, because a node ID is never empty. */
const EPOCH_KEY = PREFIX;
const CHANGES: readonly StakeChange[] = ['registered', 'deposited', 'unbonding', 'paid-out', 'slashed'];
const MAX_UNBONDING = 256;
const MAX_SLASHES = 256;
const MAX_OFFENCE = 128;

const STAKE_CONFIG: OptionRules<Partial<StakeConfig>> = {
  minimumStake: 'any',
  unbondingEpochs: 'number?',
  historyPerMember: 'number?',
  maxMembers: 'number?',
};

/**
 * Tracks each member's bonded stake, pending withdrawals and slashes in exact amounts. Apply deposits, withdrawals and
 * slashes in log order. They affect `activeStakeOf` from the start of the next epoch. Persistence works as in
 * `ReputationTracker`.
 */
export class StakeManager {
  readonly #config: StakeConfig;
  readonly #accounts = new Map<NodeId, Account>();
  readonly #dirty = new Set<NodeId>();
  #epoch: Epoch = 0;
  #writtenEpoch: Epoch = 0;

  /** @throws RangeError if the configuration is invalid. */
  constructor(config: Partial<StakeConfig> = {}) {
    assertOptions('StakeManager', config, STAKE_CONFIG);
    this.#config = { ...DEFAULT_STAKE, ...config };
    checkAmount(this.#config.minimumStake, 'stake.minimumStake');
    if (this.#config.minimumStake < 1n)
      throw new RangeError('stake.minimumStake must be at least 1, or new identities would cost nothing.');
    const ranges = { unbondingEpochs: [1, 1_000_000], historyPerMember: [1, 4096], maxMembers: [1, WHOLE] } as const;
    for (const [key, [min, max]] of Object.entries(ranges)) {
      const value = this.#config[key as keyof typeof ranges];
      if (!Number.isInteger(value) || value < min || value > max)
        throw new RangeError(`stake.${key} must be an integer from ${min} to ${max}, not ${value}.`);
    }
  }

  get epoch(): Epoch {
    return this.#epoch;
  }

  /**
   * Opens an account with an initial stake. A rejection is returned instead of thrown, because the request may be
   * untrusted.
   */
  register(nodeId: NodeId, amount: bigint): 'registered' | 'known' | 'stake-too-small' | 'full' {
    checkAmount(amount, `The stake of node "${nodeId}"`);
    if (this.#accounts.has(nodeId)) return 'known';
    if (amount < this.#config.minimumStake) return 'stake-too-small';
    if (this.#accounts.size >= this.#config.maxMembers) return 'full';
    const account = { bonded: amount, active: 0n, unbonding: [], history: [], slashedFor: [] };
    this.#accounts.set(nodeId, account);
    this.#note(nodeId, account, 'registered', amount);
    return 'registered';
  }

  deposit(nodeId: NodeId, amount: bigint): 'deposited' | 'unknown' | 'too-much' {
    checkAmount(amount, `The deposit of node "${nodeId}"`);
    const account = this.#accounts.get(nodeId);
    if (account === undefined) return 'unknown';
    if (account.bonded + amount >= MAX_AMOUNT) return 'too-much';
    account.bonded += amount;
    this.#note(nodeId, account, 'deposited', amount);
    return 'deposited';
  }

  /**
   * Starts unbonding an amount. The remaining stake must be zero or at least `minimumStake`. The amount, less any
   * slashes, is paid out after `unbondingEpochs`.
   */
  withdraw(nodeId: NodeId, amount: bigint): 'unbonding' | 'unknown' | 'too-much' | 'below-minimum' | 'too-many' {
    checkAmount(amount, `The withdrawal of node "${nodeId}"`);
    const account = this.#accounts.get(nodeId);
    if (account === undefined) return 'unknown';
    const left = account.bonded - amount;
    if (left < 0n) return 'too-much';
    if (left > 0n && left < this.#config.minimumStake) return 'below-minimum';
    if (account.unbonding.length >= MAX_UNBONDING) return 'too-many';
    account.bonded = left;
    account.unbonding.push({ due: this.#epoch + this.#config.unbondingEpochs, amount });
    this.#note(nodeId, account, 'unbonding', amount);
    return 'unbonding';
  }

  /**
   * Slashes a share of a member's bonded and unbonding stake, and returns the amount taken.
   * @param share In parts per million.
   * @param offence Identifies the offense, for example by kind, epoch and height, in 1 to 128 printable ASCII
   * characters. Each offense is slashed once, even if it has several proofs, as long as it is among the last 256
   * offenses of the account.
   */
  slash(nodeId: NodeId, share: number, offence: string): bigint {
    if (!Number.isInteger(share) || share < 0 || share > WHOLE)
      throw new RangeError(
        `The share slashed from node "${nodeId}" must be an integer from 0 to ${WHOLE}, not ${share}.`,
      );
    if (!/^[\x20-\x7e]{1,128}$/.test(offence))
      throw new RangeError('The offense must have 1 to 128 printable ASCII characters.');
    const account = this.#accounts.get(nodeId);
    if (account === undefined || account.slashedFor.includes(offence)) return 0n;
    account.slashedFor.push(offence);
    if (account.slashedFor.length > MAX_SLASHES) account.slashedFor.shift();
    let taken = shareOf(account.bonded, share);
    account.bonded -= taken;
    account.unbonding = account.unbonding.map(({ due, amount }) => {
      const part = shareOf(amount, share);
      taken += part;
      return { due, amount: amount - part };
    });
    this.#note(nodeId, account, 'slashed', taken, offence);
    return taken;
  }

  /**
   * Starts an epoch: activates bonded stake, pays out matured withdrawals and closes empty accounts.
   * @returns The payouts.
   * @throws RangeError if `epoch` is before the current epoch.
   */
  beginEpoch(epoch: Epoch): readonly { readonly nodeId: NodeId; readonly amount: bigint }[] {
    if (epoch < this.#epoch) throw new RangeError(`Epoch ${epoch} is before the current epoch, ${this.#epoch}.`);
    this.#epoch = epoch;
    const paid: { nodeId: NodeId; amount: bigint }[] = [];
    for (const [nodeId, account] of [...this.#accounts].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const due = account.unbonding.filter((part) => part.due <= epoch).reduce((sum, part) => sum + part.amount, 0n);
      if (account.active !== account.bonded) this.#dirty.add(nodeId);
      account.active = account.bonded;
      account.unbonding = account.unbonding.filter((part) => part.due > epoch);
      if (due > 0n) {
        paid.push({ nodeId, amount: due });
        this.#note(nodeId, account, 'paid-out', due);
      }
      if (account.bonded > 0n || account.unbonding.length > 0) continue;
      this.#accounts.delete(nodeId); // the account is empty
      this.#dirty.add(nodeId);
    }
    return paid;
  }

  /** Returns the stake that counts in this epoch, or 0 if it is below the minimum or the member is unknown. */
  activeStakeOf(nodeId: NodeId): bigint {
    const active = this.#accounts.get(nodeId)?.active ?? 0n;
    return active < this.#config.minimumStake ? 0n : active;
  }

  /** Returns the bonded stake, which becomes active in the next epoch. */
  bondedOf(nodeId: NodeId): bigint {
    return this.#accounts.get(nodeId)?.bonded ?? 0n;
  }

  unbondingOf(nodeId: NodeId): bigint {
    return this.#accounts.get(nodeId)?.unbonding.reduce((sum, { amount }) => sum + amount, 0n) ?? 0n;
  }

  /** Returns the total active stake in this epoch. */
  totalActive(): bigint {
    let total = 0n;
    for (const nodeId of this.#accounts.keys()) total += this.activeStakeOf(nodeId);
    return total;
  }

  /** Returns a member's retained history, oldest first. */
  historyOf(nodeId: NodeId): readonly StakeRecord[] {
    return this.#accounts.get(nodeId)?.history ?? [];
  }

  /** Returns the IDs of all account holders, sorted. */
  members(): readonly NodeId[] {
    return [...this.#accounts.keys()].sort();
  }

  #note(nodeId: NodeId, account: Account, change: StakeChange, amount: bigint, offence = ''): void {
    account.history.push({ epoch: this.#epoch, change, amount, offence });
    if (account.history.length > this.#config.historyPerMember) account.history.shift();
    this.#dirty.add(nodeId);
  }

  /** Returns the writes that persist all changes since the last call. */
  takeWrites(): StoreOp[] {
    const writes = [...this.#dirty].sort().map((nodeId): StoreOp => {
      const [key, account] = [`${PREFIX}${nodeId}`, this.#accounts.get(nodeId)];
      return account === undefined ? { op: 'delete', key } : { op: 'put', key, value: encodeAccount(account) };
    });
    if (this.#epoch !== this.#writtenEpoch)
      writes.unshift({ op: 'put', key: EPOCH_KEY, value: new ByteWriter(9).varint(this.#epoch).finish() });
    this.#writtenEpoch = this.#epoch;
    this.#dirty.clear();
    return writes;
  }

  /**
   * Loads the records written through `takeWrites`.
   * @throws RangeError if a record is corrupt.
   */
  restore(image: DurableImage): void {
    this.#accounts.clear();
    this.#dirty.clear();
    for (const [key, value] of image) {
      if (key < PREFIX || key >= AFTER) continue;
      if (key === EPOCH_KEY) {
        const reader = new ByteReader(value);
        this.#epoch = reader.varint();
        if (!reader.done()) throw new RangeError(`Record "${key}" is damaged.`);
        this.#writtenEpoch = this.#epoch;
        continue;
      }
      const account = decodeAccount(value, this.#config.historyPerMember);
      if (account === null || this.#accounts.size >= this.#config.maxMembers)
        throw new RangeError(`Record "${key}" is damaged, or the number of records exceeds maxMembers.`);
      this.#accounts.set(key.slice(PREFIX.length), account);
    }
  }

  clone(): StakeManager {
    const copy = new StakeManager(this.#config);
    for (const [nodeId, account] of this.#accounts) {
      const { unbonding, history, slashedFor } = account;
      const lists = { unbonding: [...unbonding], history: [...history], slashedFor: [...slashedFor] };
      copy.#accounts.set(nodeId, { ...account, ...lists });
    }
    for (const nodeId of this.#dirty) copy.#dirty.add(nodeId);
    copy.#epoch = this.#epoch;
    copy.#writtenEpoch = this.#writtenEpoch;
    return copy;
  }

  /** Adds the whole state to a fingerprint. */
  writeTo(state: StateWriter): void {
    state.varint(this.#epoch).set(this.#dirty);
    state.map(this.#accounts, (writer, account) => void writer.bytes(encodeAccount(account)));
  }
}

function encodeAccount({ bonded, active, unbonding, history, slashedFor }: Account): Uint8Array {
  const writer = new ByteWriter(128).u8(VERSION);
  writeAmount(writer, bonded);
  writeAmount(writer, active);
  writer.list(unbonding, (w, { due, amount }) => {
    writeAmount(w.varint(due), amount);
  });
  writer.list(history, (w, { epoch, change, amount, offence }) => {
    writeAmount(w.varint(epoch).u8(CHANGES.indexOf(change)), amount);
    w.string(offence);
  });
  return writer.list(slashedFor, (w, offence) => void w.string(offence)).finish();
}

function decodeAccount(bytes: Uint8Array, maxHistory: number): Account | null {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== VERSION) reader.fail();
  const [bonded, active] = [readAmount(reader), readAmount(reader)];
  const unbonding = reader.list(MAX_UNBONDING, (r) => ({ due: r.varint(), amount: readAmount(r) }));
  const history = reader.list(maxHistory, (r): StakeRecord => {
    const [epoch, change, amount] = [r.varint(), CHANGES[r.u8()], readAmount(r)];
    if (change === undefined) r.fail();
    return { epoch, change: change ?? 'slashed', amount, offence: r.string(MAX_OFFENCE) };
  });
  const slashedFor = reader.list(MAX_SLASHES, (r) => r.string(MAX_OFFENCE));
  return reader.done() ? { bonded, active, unbonding, history, slashedFor } : null;
}
