/**
 * @file The license of a cluster. It is not decided in the log, because the token is a credential, and logs, backups
 * and receipts are copied freely. The vendor's signature makes agreement unnecessary: each member stores the license
 * that prevails among those that it hears of, so this also works without a quorum and under every mechanism.
 */
import { codes, HyperSyncError, LIMITS, sha256Hex, toUtf8 } from '@hypersync/base';
import { shape, type NodeState } from '@hypersync/base/updater';
import type { License, LicenseAction } from '@hypersync/entitlement';
import type { NodeId } from '@hypersync/interface';
import type { FollowedLicense } from '../plugins/follow-license.ts';
import { prevails, refusalOf, replaces } from './rules.ts';

/** What a member stores in its data directory. */
export interface LicenseRecord {
  /** Counts the changes of the cluster's license. */
  readonly number: number;
  readonly token: string;
  /** Whether an operator has given this customer's license to the cluster, and not only to one host. */
  readonly isGiven: boolean;
  /** The digest of the token that the installation held, so that a change by hand is noticed after a restart. */
  readonly saved: string;
}

/** What a member offers to its peers. */
export type LicenseOffer = Omit<LicenseRecord, 'saved'>;

const OFFER = { number: shape.count, token: shape.textUpTo(LIMITS.licenseBytes), isGiven: shape.flag };
export const isLicenseOffer = shape.record<LicenseOffer>(OFFER);
export const isLicenseRecord = shape.record<LicenseRecord>({ ...OFFER, saved: shape.text });

/** What the license depends on in the cluster. */
export interface Membership {
  readonly members: readonly NodeId[];
  /** Whether these members include an honest one. It is absent if every member is trusted. */
  readonly canAuthorize?: (members: readonly NodeId[]) => boolean;
}

export interface ClusterLicenseDeps {
  readonly host: Omit<FollowedLicense, 'stop'>;
  /** Stores the record durably. */
  readonly save: (record: LicenseRecord) => Promise<void>;
  /** Returns the time in ms since the Unix epoch. */
  readonly wall: () => number;
}

const digestOf = (token: string | null): string => sha256Hex(toUtf8(token ?? ''));

/** One member's copy of the license of its cluster. */
export class ClusterLicense {
  readonly #deps: ClusterLicenseDeps;
  readonly #offers = new Map<NodeId, LicenseOffer>();
  /** The tokens that the updater was asked to save. Finding one in the installation is no change by hand. */
  readonly #asked = new Set<string | null>();
  #record: LicenseRecord | null;
  /** The saved token that was last compared with the record; undefined before the first comparison. */
  #compared: string | null | undefined;
  #savedSerial: string | null = null;
  #refused: { readonly token: string; readonly reason: string } | null = null;
  #changes: Promise<unknown> = Promise.resolve();

  constructor(deps: ClusterLicenseDeps, stored: LicenseRecord | null) {
    this.#deps = deps;
    this.#record = stored;
  }

  /** Why this member cannot use the license that prevails among its peers; null if nothing prevents that. */
  get problem(): string | null {
    const refused = this.#refused;
    if (refused === null || refused.token === this.#record?.token) return null;
    return this.#offers.values().some(({ token }) => token === refused.token) ? refused.reason : null;
  }

  /** Returns what to tell the peers. Members that distrust each other keep a license to themselves unless given it. */
  offer({ canAuthorize }: Membership): LicenseOffer | undefined {
    if (this.#record === null || this.#deps.host.limits().license === null) return undefined;
    const { number, token, isGiven } = this.#record;
    return isGiven || canAuthorize === undefined ? { number, token, isGiven } : undefined;
  }

  /** Returns the license that the updater should save, unless the installation has it or was changed by hand. */
  unsaved(): NodeState['license'] {
    const { host } = this.#deps;
    const [record, saved] = [this.#record, host.saved()];
    if (record === null || record.token === saved || record.saved !== digestOf(saved)) return undefined;
    const { license, nextRefusal } = host.limits();
    if (license === null || nextRefusal) return undefined;
    this.#asked.add(record.token);
    return { token: record.token, replaces: this.#savedSerial };
  }

  /** Takes over a license that the operator or the updater has saved on this host, which then reaches the peers. */
  followHost(): Promise<void> {
    return this.#inTurn(async () => {
      const { host } = this.#deps;
      const [record, saved] = [this.#record, host.saved()];
      if (saved === this.#compared) return;
      const [terms, held] = [saved === null ? null : host.termsOf(saved), record && host.termsOf(record.token)];
      this.#savedSerial = terms?.serial ?? null;
      const isKnown = record?.saved === digestOf(saved) || record?.token === saved || this.#asked.delete(saved);
      const isOlder = terms !== null && held !== null && replaces(held, terms);
      if (record !== null && (isKnown || isOlder) && (await this.#isValid(record.token))) await this.#hold(record);
      else if (saved !== null && (await this.#isValid(saved))) {
        const isGiven = record?.isGiven === true && terms?.customer === held?.customer;
        await this.#hold({ number: record === null ? 0 : record.number + Number(!isKnown), token: saved, isGiven });
      }
      this.#compared = saved;
    });
  }

  /** Weighs a peer's license against this member's. */
  receive(from: NodeId, offer: LicenseOffer | undefined, cluster: Membership): Promise<void> {
    if (offer === undefined || !cluster.members.includes(from)) {
      this.#offers.delete(from);
      return Promise.resolve();
    }
    this.#offers.set(from, offer);
    return this.#inTurn(async () => {
      const record = this.#record;
      const agreed = this.#agreedNumber(offer.token, cluster);
      const number = Math.max(record?.number ?? 0, agreed ?? 0);
      const isGiven = agreed !== null && offer.isGiven;
      if (record?.token === offer.token) {
        const next = { ...record, number, isGiven: record.isGiven || isGiven };
        return next.number === record.number && next.isGiven === record.isGiven ? undefined : this.#store(next);
      }
      if (!this.#yieldsTo(offer.token, agreed)) return;
      const refusal = await this.refusalOf(offer.token, cluster, 'replace');
      this.#refused = refusal && { token: offer.token, reason: shape.clip(`${refusal.message} ${refusal.hint}`) };
      if (refusal === null) await this.#hold({ number, token: offer.token, isGiven: offer.isGiven });
    });
  }

  /** Makes a checked token the cluster's license, so that it prevails over all that this member has heard of. */
  give(token: string, cluster: Membership): Promise<void> {
    return this.#inTurn(async () => {
      const rivals = [...this.#offers.values()].filter((offer) => offer.token !== token);
      const record = this.#record;
      const heard = rivals.map((offer) => this.#agreedNumber(offer.token, cluster) ?? 0);
      const isSettled = record?.token === token && record.isGiven && heard.every((one) => one < record.number);
      const number = isSettled ? record.number : Math.max(record?.number ?? 0, ...heard) + 1;
      await this.#hold({ number, token, isGiven: true });
    });
  }

  /** Returns why this member cannot take a token, or null if it can. */
  async refusalOf(token: string, { members }: Membership, action: LicenseAction): Promise<HyperSyncError | null> {
    const { host, wall } = this.#deps;
    const limits = await host.limitsWith(token);
    const { license } = limits;
    const used = [this.#record?.token, host.saved()].flatMap((one) => (one && host.termsOf(one)) || []);
    const later = license && used.find((one) => replaces(one, license));
    if (license && later) return superseded(license, later);
    return refusalOf(limits, { members: members.length, action, now: wall() });
  }

  /**
   * Returns the number with which the peers hold a token. Returns null unless they include an honest member, because a
   * faulty member could otherwise impose any license that it has.
   */
  #agreedNumber(token: string, { members, canAuthorize = () => true }: Membership): number | null {
    const holders = [...this.#offers]
      .filter(([id, offer]) => offer.token === token && members.includes(id))
      .sort(([, a], [, b]) => b.number - a.number);
    const last = holders.find((_, index) => canAuthorize(holders.slice(0, index + 1).map(([id]) => id)));
    return last?.[1].number ?? null;
  }

  #yieldsTo(token: string, number: number | null): boolean {
    const { host } = this.#deps;
    const record = this.#record;
    const [theirs, own] = [host.termsOf(token), record && host.termsOf(record.token)];
    // A token that this host cannot verify goes on to be refused, so that the operator learns the reason.
    if (theirs === null || record === null || own === null) return number !== null;
    if (number === null) return replaces(theirs, own);
    return prevails({ number, license: theirs }, { number: record.number, license: own });
  }

  async #isValid(token: string): Promise<boolean> {
    const { refusal, license } = await this.#deps.host.limitsWith(token);
    return refusal === null && license !== null;
  }

  async #hold({ number, token, isGiven }: LicenseOffer): Promise<void> {
    const saved = this.#deps.host.saved();
    await this.#store({ number, token, isGiven, saved: digestOf(saved) });
    await this.#deps.host.prefer(token, saved);
  }

  async #store(record: LicenseRecord): Promise<void> {
    if (JSON.stringify(record) !== JSON.stringify(this.#record)) await this.#deps.save(record);
    this.#record = record;
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.#changes.then(change);
    // The caller gets the error through `done`. The next change only needs to wait for this one.
    this.#changes = done.catch(() => {});
    return done;
  }
}

function superseded(license: License, later: License): HyperSyncError {
  const message = `The cluster already has license ${later.serial}, which replaces ${license.serial}.`;
  return new HyperSyncError(codes.licenseSuperseded, message, { hint: 'Use the newest file from your vendor.' });
}
