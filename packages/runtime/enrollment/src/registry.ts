import { X509Certificate } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { codes, errorFrom, HyperSyncError, isHyperSyncError, type Clock } from '@hypersync/base';
import type { KeyRecord } from '@hypersync/base/key-records';
import { formatAddress, loopbackHost, parseAddress, splitAddress, withDeadline } from '@hypersync/network';
import { caChangeOf } from './ca-change.ts';
import type { ClusterAccess, FullView } from './cluster-access.ts';
import type { IssuerFolder, IssuerState, Use } from './folder.ts';
import { keepSettingsOf } from './host-settings.ts';
import { findInvitation, revokeListed } from './invitations.ts';
import { authorityId, isHostRevoked, listOtherRecords, listIssued, recordKey, revokeKeys } from './issued.ts';
import type { Member } from './protocol.ts';
import { isSuperseded, takeOver } from './succession.ts';
import { canWait, unrecordedKeys } from './unrecorded.ts';

interface RegistryDeps {
  readonly folder: IssuerFolder;
  readonly cluster: ClusterAccess;
  readonly clock: Clock;
  readonly log: (event: string, message: string) => void;
}

/** A host that becomes a member, with the records that the same epoch adds. */
export interface Admission {
  readonly member: Member;
  readonly keys: readonly KeyRecord[];
  readonly onProgress: (message: string) => void;
}

/**
 * How long a request waits for its keys to be recorded. It must answer before its caller gives up after 45 s. The sync
 * continues afterwards.
 */
const SYNC_WAIT_MS = 20_000;

/**
 * The issuer's copy of the members and their keys. The cluster is the authority, and the copy never goes back to an
 * older epoch.
 */
export class Registry {
  readonly #deps: RegistryDeps;
  #state: IssuerState;
  /** The query to the cluster that is in progress, and the query that starts after it. */
  #asking: Promise<unknown> = Promise.resolve();
  #next: Promise<FullView> | null = null;
  /** The last change of the cluster that was queued. Changes are queued because a cluster makes one at a time. */
  #changing: Promise<unknown> = Promise.resolve();

  constructor(deps: RegistryDeps) {
    this.#deps = deps;
    this.#state = deps.folder.readState();
  }

  get state(): IssuerState {
    return this.#state;
  }

  get isFounded(): boolean {
    return this.#state.founders.length >= this.#state.expect;
  }

  /** Returns the members that have answered, at the addresses at which the issuer reaches them. */
  contactsIn({ members, up }: FullView): readonly Member[] {
    return this.contactsOf(up.flatMap((name) => members.filter(({ id }) => id === name)));
  }

  /** Returns members at the addresses at which the issuer reaches them. The local member is reached over loopback. */
  contactsOf(members: readonly Member[]): readonly Member[] {
    return members.map((member) => {
      const port = member.id === this.#state.localMember ? splitAddress(member.address)?.port : undefined;
      return port === undefined ? member : { ...member, address: formatAddress({ host: loopbackHost(), port }) };
    });
  }

  memberWithKey(publicKey: string): Member | undefined {
    return this.#state.members.find((member) => member.publicKey === publicKey);
  }

  /** @throws HS-2905 if no member has this signing key. */
  requireMember(publicKey: string): Member {
    const member = this.memberWithKey(publicKey);
    if (member !== undefined) return member;
    throw new HyperSyncError(codes.enrollmentRefused, 'This host is not a member of the cluster.', {
      hint: 'If it was removed or replaced, run sudo hypersync leave --force. It can then join with a new invitation.',
    });
  }

  /** Notes whether a member is on the issuer's host. */
  locate(member: string, isLocal: boolean): void {
    if (isLocal || this.#state.localMember === member) this.update({ localMember: isLocal ? member : null });
  }

  /** Stores a change before it takes effect. */
  update(change: Partial<IssuerState>): void {
    const next = { ...this.#state, ...change };
    if (isDeepStrictEqual(next, this.#state)) return;
    this.#deps.folder.writeState(next);
    this.#state = next;
  }

  /**
   * Asks the cluster for its members and keys. Concurrent callers share a query, but only one that starts after their
   * calls.
   * @throws If no member answers, or only members that know less than the issuer.
   */
  refresh(): Promise<FullView> {
    if (this.#next === null) {
      this.#next = this.#asking.then(() => this.#ask());
      this.#asking = Promise.allSettled([this.#next]);
    }
    return this.#next;
  }

  /** Like {@link refresh}, but keeps the last known members and returns null if the cluster is down or not founded. */
  async refreshIfPossible(): Promise<FullView | null> {
    try {
      return this.isFounded ? await this.refresh() : null;
    } catch (thrown) {
      if (isHyperSyncError(thrown)) return null;
      throw thrown;
    }
  }

  /**
   * Like {@link refresh}, but requires a quorum, for a decision that must not rest on the view of a member that lags.
   */
  async refreshFromQuorum(): Promise<FullView> {
    const view = await this.refresh();
    if (view.hasQuorum) return view;
    throw new HyperSyncError(codes.connectionLost, 'The members that answer the issuer have no quorum.', {
      hint: 'Run sudo hypersync status on a member, take the steps that it prints, and repeat this command.',
    });
  }

  /**
   * Merges the copy and the cluster's record in both directions, and retires a CA that no member needs any more.
   * @param further Records for the cluster that the copy does not have.
   * @returns The view afterwards, or null if the members have stopped answering.
   */
  sync(further: readonly KeyRecord[] = []): Promise<FullView | null> {
    return this.#change(async (view) => {
      const keys = this.#recordsDue(view, further);
      if (keys.length > 0) await this.#deps.cluster.record?.(this.contactsIn(view), view, keys);
      return keys.length > 0;
    });
  }

  /**
   * Syncs if a recent view shows that records are missing. A failure is only logged, because the issuer tries again by
   * itself. The wait is bounded, so that a slow cluster does not make the caller's request time out.
   */
  syncIfPossible(view: FullView | null): Promise<void> {
    return withDeadline(this.#syncOrLog(view), SYNC_WAIT_MS, () => undefined);
  }

  async #syncOrLog(view: FullView | null): Promise<void> {
    try {
      if (view?.hasQuorum === true && this.#recordsDue(view).length > 0) await this.sync();
    } catch (thrown) {
      // An unexpected error is logged too, because the caller may have stopped waiting.
      const { message } = errorFrom(thrown);
      this.#deps.log('issuer.unrecorded', `The cluster has not recorded the issuer's keys yet. ${message}`);
      if (!isHyperSyncError(thrown)) throw thrown;
    }
  }

  /**
   * Makes a host a member, and records its keys in the same epoch.
   * @param check Throws if the host may no longer join.
   */
  async add({ member, keys, onProgress }: Admission, check: () => void): Promise<void> {
    await this.#change(async (view) => {
      if (this.memberWithKey(member.publicKey) !== undefined) return false;
      check();
      const members = [...view.members.filter(({ id }) => id !== member.id), member];
      const all = [...keys, ...this.#unrecorded({ ...view, members })];
      await this.#deps.cluster.add({ ...view, members: this.contactsOf(view.members) }, member, onProgress, all);
      this.#applyView({ ...view, members, epoch: view.epoch + 1 });
      return true;
    });
  }

  /**
   * Makes one change of the cluster after the earlier changes.
   * @param make Resolves to whether it has changed the cluster.
   */
  #change(make: (view: FullView) => Promise<boolean>): Promise<FullView | null> {
    const made = this.#changing.then(async () => {
      const view = await this.refreshFromQuorum();
      return (await make(view)) ? this.refreshIfPossible() : view;
    });
    this.#changing = Promise.allSettled([made]);
    return made;
  }

  /** Retires the old CA if no member needs it, and returns the records that the cluster should get now. */
  #recordsDue(view: FullView, further: readonly KeyRecord[] = []): readonly KeyRecord[] {
    const { phase, unrenewed } = caChangeOf(this.#deps.folder);
    if (phase === 'members' && unrenewed.length === 0) this.#deps.folder.retirePrevious();
    const keys = this.#unrecorded(view, further);
    return further.length === 0 && canWait(keys, view) ? [] : keys;
  }

  #unrecorded(view: FullView, further: readonly KeyRecord[] = []): readonly KeyRecord[] {
    const { folder, clock } = this.#deps;
    const mayJoin = ({ isPending, invitation }: Use): boolean => {
      const stored = findInvitation(folder, invitation);
      return isPending && stored !== null && !stored.isRevoked && clock.now() <= stored.expires;
    };
    const joining = this.#state.uses.filter(mayJoin).map(({ member }) => member.publicKey);
    // A record of release 0.4.0 names no CA. While there is only one CA, the record must belong to that CA.
    const onlyCa = folder.isReplacing ? '' : authorityId(new X509Certificate(folder.readAuthority().certificate));
    const issued = listIssued(folder).map((key) => ({ ...key, authority: key.authority || onlyCa }));
    return unrecordedKeys([...issued, ...listOtherRecords(folder), ...further], view, joining, clock.now());
  }

  async #ask(): Promise<FullView> {
    this.#next = null;
    const keys = listIssued(this.#deps.folder);
    const trusted = this.#state.members.filter(({ publicKey }) => !isHostRevoked(keys, publicKey));
    const view = {
      hasQuorum: true,
      keys: [],
      isFull: false,
      revoked: [],
      ...(await this.#deps.cluster.view(this.contactsOf(trusted))),
    };
    const { members: known, epoch = 0 } = this.#state;
    if (view.epoch < epoch)
      throw new HyperSyncError(
        codes.connectionLost,
        `The members that answer the issuer have not reached epoch ${epoch}.`,
        {
          hint: 'Run sudo hypersync status on a member. If all hosts were put back to an earlier state, run sudo hypersync issuer start.',
        },
      );
    const addressOf = ({ id, address }: Member): string =>
      address || (known.find((one) => one.id === id)?.address ?? '');
    const completed = { ...view, members: view.members.map((member) => ({ ...member, address: addressOf(member) })) };
    this.#applyView(completed);
    return completed;
  }

  #applyView({ epoch, mechanism, members, keys, revoked }: FullView): void {
    const { folder } = this.#deps;
    for (const key of keys) recordKey(folder, key);
    const digests = new Set([...revoked, ...listOtherRecords(folder)].map(({ sha256 }) => sha256));
    revokeKeys(folder, ({ sha256 }) => digests.has(sha256));
    revokeListed(folder, digests);
    keepSettingsOf(
      folder,
      members.map(({ id }) => id),
    );
    this.#followAddress(members);

    const { trusting, renewed } = this.#state;
    const isSameHost = (name: string): boolean =>
      members.some(({ id, publicKey }) => id === name && this.memberWithKey(publicKey) !== undefined);
    this.update({
      epoch,
      mechanism,
      members,
      uses: this.#usesGiven(members, keys ?? []),
      trusting: trusting.filter(isSameHost),
      renewed: renewed.filter(isSameHost),
    });
  }

  /** Adds the uses of invitations that the cluster has recorded, which an old copy of the issuer lacks. */
  #usesGiven(members: readonly Member[], keys: readonly KeyRecord[]): readonly Use[] {
    const uses = new Map(this.#state.uses.map((use) => [use.member.publicKey, use]));
    for (const { name: id, signingKey: publicKey, invitation } of keys) {
      if (publicKey === undefined || invitation === undefined) continue;
      if (findInvitation(this.#deps.folder, invitation) === null) continue;
      uses.set(publicKey, {
        invitation,
        member: { id, address: '', publicKey },
        ...uses.get(publicKey),
        isPending: false,
      });
    }
    const hasJoined = ({ member }: Use): boolean => members.some(({ publicKey }) => publicKey === member.publicKey);
    return [...uses.values()].map((use) => (hasJoined(use) ? { ...use, isPending: false } : use));
  }

  /** Updates the issuer's address if it shares its host name with the local member, and that member has moved. */
  #followAddress(members: readonly Member[]): void {
    const { folder } = this.#deps;
    const before = this.#state.members.find(({ id }) => id === this.#state.localMember);
    const after = members.find(({ publicKey }) => publicKey === before?.publicKey);
    const [from, to] = [before, after].map((member) => splitAddress(member?.address ?? '')?.host);
    if (to === undefined || to === from) return;
    const settings = folder.readSettings();
    const { host, port } = parseAddress(settings.address);
    if (host !== from || isSuperseded(folder)) return;
    folder.writeSettings({ ...settings, address: formatAddress({ host: to, port }) });
    takeOver(folder, this.#deps.clock.now());
  }
}
