/** @file Takes a host from its invitation to membership. */
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { ClusterDescription } from '@hypersync/base/enrollment';
import type { KeyRecord } from '@hypersync/base/key-records';
import type { Caller, IssuerDeps } from './deps.ts';
import {
  checkUnique,
  memberToReplace,
  predecessorOf,
  requireOpenPorts,
  requireTrust,
  requireTrustOfUnnamed,
} from './eligibility.ts';
import type { Use } from './folder.ts';
import { readHostSettings, shareableSettings } from './host-settings.ts';
import { checkOpen, checkTicket, findInvitation } from './invitations.ts';
import { authorityId, digestOf, listIssued, revokeKeys } from './issued.ts';
import type {
  AdmitRequest,
  EnrollRequest,
  HostSettings,
  Member,
  Place,
  PlaceAnswer,
  MembershipStatus,
  Ticket,
} from './protocol.ts';
import { requireOwnKey } from './renewals.ts';
import { readPublicKey } from './signer.ts';

/**
 * The state of the host that is joining. Hosts join one at a time, because a new node accepts only the members that its
 * configuration lists.
 */
type Turn = { readonly publicKey: string } & (
  | { readonly kind: 'starting'; readonly since: number }
  | { readonly kind: 'adding'; message: string }
  | { readonly kind: 'failed'; readonly error: HyperSyncError }
);

type Terms = Omit<Place, 'mechanism' | 'certificate' | 'authorities'>;

/** How long a host may take to start its node before the next host gets the turn. */
const TURN_MS = 90_000;
/** A certificate's lifetime until its host is a member, so that an abandoned attempt leaves no lasting credential. */
const PROVISIONAL_LIFETIME_MS = 86_400_000;

/** Handles the requests with which a host founds or joins a cluster: describe, enroll, place, admit and withdraw. */
export class Admissions {
  readonly #deps: IssuerDeps;
  #turn: Turn | null = null;

  constructor(deps: IssuerDeps) {
    this.#deps = deps;
  }

  get isIdle(): boolean {
    return this.#turnHolder() === null;
  }

  /** Tells the holder of an invitation which release to install, and where the members are. */
  async describe(ticket: Ticket): Promise<ClusterDescription> {
    const { folder, registry, cluster, clock } = this.#deps;
    // Only completed uses count, because a host whose attempt was interrupted asks again with the same invitation.
    const completed = (): readonly Use[] => registry.state.uses.filter(({ isPending }) => !isPending);
    checkTicket(folder, ticket, completed(), clock.now());
    const view = registry.isFounded ? await registry.refresh() : null;
    checkTicket(folder, ticket, completed(), clock.now());
    const replaced = memberToReplace(this.#deps, ticket.id, view);
    await requireTrustOfUnnamed(this.#deps, replaced);
    const replaces = replaced?.id;
    const peers = view?.members.filter(({ id }) => view.up.includes(id) && id !== replaces) ?? registry.state.founders;
    const contacts = view === null ? [] : registry.contactsIn(view).filter(({ id }) => id !== replaces);
    // The size is checked early only if all members are up. Otherwise the host may replace a member, which only its
    // enrollment shows.
    if (view?.members.length === peers.length) await cluster.checkSize(contacts, peers.length + 1);
    if (view !== null) await this.#deps.cluster.requiredKeys(this.#deps.registry.contactsIn(view));
    return {
      ...(await cluster.release(contacts)),
      peers: peers.map(({ id, address }) => ({ id, address, isListening: view !== null })),
      ...(replaces !== undefined && { replaces }),
    };
  }

  /** Binds one use of an invitation to the caller's signing key. The invitation is checked again after each wait. */
  async enroll({ invitation, name, address }: EnrollRequest, { publicKey, isLocal }: Caller): Promise<void> {
    const { folder, registry, cluster, clock, log } = this.#deps;
    if (this.#isFounderOrMember(publicKey)) return;
    const checkInvitation = (): void => checkTicket(folder, invitation, this.#usesOfOthers(publicKey), clock.now());
    checkInvitation();
    const view = registry.isFounded ? await registry.refresh() : null;
    if (this.#isFounderOrMember(publicKey)) return;
    checkInvitation();
    const member = { id: name, address, publicKey };
    const predecessor = predecessorOf(this.#deps, member, invitation.id, view)?.publicKey;
    const use = {
      invitation: invitation.id,
      member,
      isPending: true,
      ...(predecessor !== undefined && { predecessor }),
    };
    checkUnique(this.#deps, use);
    requireTrust(this.#deps, predecessor);
    if (view !== null && predecessor === undefined)
      await cluster.checkSize(registry.contactsIn(view), view.members.length + 1);
    if (!isLocal) await requireOpenPorts(address);
    checkInvitation();
    checkUnique(this.#deps, use);

    const { expect, founders } = registry.state;
    const isFounder = !registry.isFounded;
    const kept = this.#usesOfOthers(publicKey).filter((one) => findInvitation(folder, one.invitation) !== null);
    registry.update({
      uses: [...kept, { ...use, isPending: !isFounder }],
      ...(isFounder && { founders: [...founders, member] }),
      ...(isFounder && founders.length + 1 === expect && { members: [...founders, member] }),
    });
    registry.locate(name, isLocal);
    log('issuer.enrolled', `Node "${name}" at ${address} has used invitation ${invitation.id}.`);
  }

  /** Returns the members and a certificate with which the caller can start its node, or what it must wait for. */
  async place(tlsKey: string, caller: Caller): Promise<PlaceAnswer> {
    const { registry } = this.#deps;
    const { publicKey } = caller;
    const { expect, founders } = registry.state;
    const isFounder = founders.some((founder) => founder.publicKey === publicKey);
    if (isFounder && !registry.isFounded)
      return { place: null, isFounding: true, message: `${founders.length} of ${expect} founders have joined.` };
    if (!this.#isFounderOrMember(publicKey)) return this.#placeNewcomer(tlsKey, publicKey);

    await registry.refreshIfPossible();
    const member = registry.requireMember(publicKey);
    await requireOwnKey(this.#deps, member, { tlsKey }, caller);
    const terms = { members: isFounder ? founders : registry.state.members, joins: !isFounder, needsAuditKey: false };
    return this.#grant(member, tlsKey, { ...terms, isMember: true });
  }

  async #placeNewcomer(tlsKey: string, publicKey: string): Promise<PlaceAnswer> {
    const { folder, registry } = this.#deps;
    const mustWait = (): boolean => (this.#turnHolder() ?? publicKey) !== publicKey;
    const wait = {
      place: null,
      isFounding: false,
      message: 'Another host is joining, so this one waits for its turn.',
    };
    this.#requirePending(publicKey);
    if (mustWait()) return wait;
    const view = await registry.refreshFromQuorum();
    const required = await this.#deps.cluster.requiredKeys(this.#deps.registry.contactsIn(view));
    if (this.#isFounderOrMember(publicKey)) return { ...wait, message: '' };
    const use = this.#requirePending(publicKey);
    if (mustWait()) return wait;
    checkUnique(this.#deps, use);
    requireTrust(this.#deps, use.predecessor);
    const sha256 = digestOf(readPublicKey(tlsKey));
    if (listIssued(folder).some((key) => (key.sha256 === sha256) !== (key.signingKey === publicKey)))
      throw new HyperSyncError(codes.enrollmentRefused, 'A joining host needs one TLS key that nobody else has had.', {
        hint: 'Repeat the command, which then creates new keys.',
      });

    if (this.#turn?.kind !== 'adding') this.#turn = { kind: 'starting', publicKey, since: performance.now() };
    const { member, predecessor } = use;
    const running = view.up.filter((id) => id !== member.id);
    return this.#grant(member, tlsKey, {
      members: [...registry.state.members.filter(({ id }) => id !== member.id), member],
      joins: true,
      needsAuditKey: required.auditCheckpoints,
      isReplacement: predecessor !== undefined,
      settings: predecessor === undefined ? null : this.#settingsFor(use),
      peerSettings: predecessor !== undefined || required.multiSignatures ? shareableSettings(folder, running) : null,
    });
  }

  #grant(member: Member, tlsKey: string, terms: Terms): PlaceAnswer {
    const { folder, registry, signer } = this.#deps;
    const longestMs = terms.isMember === true ? Number.POSITIVE_INFINITY : PROVISIONAL_LIFETIME_MS;
    const certificate = signer.signMember(
      member,
      tlsKey,
      Math.min(folder.readSettings().certificateLifetimeMs, longestMs),
    );
    const place = { ...terms, mechanism: registry.state.mechanism, certificate, authorities: folder.readTrusted() };
    return { place, isFounding: false, message: '' };
  }

  /**
   * Returns the settings of the member that a host replaces. Its secrets are included only if the invitation names that
   * member.
   */
  #settingsFor({ invitation, member }: Use): HostSettings | null {
    const { folder } = this.#deps;
    const own = findInvitation(folder, invitation)?.replaces && readHostSettings(folder, member.id);
    return own ?? shareableSettings(folder, [member.id]);
  }

  /** Starts adding the caller, or reports the progress. A failure is reported once, and the next call tries again. */
  admit({ multisigKey }: AdmitRequest, publicKey: string): MembershipStatus {
    const turn = this.#turn?.publicKey === publicKey ? this.#turn : null;
    if (turn?.kind === 'adding') return { isMember: false, message: turn.message };
    if (this.#deps.registry.memberWithKey(publicKey) !== undefined) {
      if (turn !== null) this.#turn = null;
      return { isMember: true, message: '' };
    }
    if (turn?.kind === 'failed') {
      this.#turn = null;
      throw turn.error;
    }
    const use = this.#requirePending(publicKey);
    if (turn === null && this.#turnHolder() !== null) return { isMember: false, message: 'Another host is joining.' };
    const adding: Turn = { kind: 'adding', publicKey, message: '' };
    this.#turn = adding;
    void this.#add(use, multisigKey, (message) => void (adding.message = message));
    return { isMember: false, message: '' };
  }

  /**
   * Ends a host's attempt to join, frees its use of the invitation and revokes its keys.
   * @throws HS-2903 and others if the issuer cannot tell whether the caller is a member.
   */
  async withdraw(publicKey: string): Promise<MembershipStatus> {
    const { folder, registry, log } = this.#deps;
    const isPending = registry.state.uses.some((use) => use.isPending && use.member.publicKey === publicKey);
    const view = await (isPending ? registry.refresh() : registry.refreshIfPossible());
    if (registry.memberWithKey(publicKey) !== undefined) return { isMember: true, message: '' };
    if (this.#turn?.publicKey === publicKey && this.#turn.kind === 'adding')
      throw new HyperSyncError(codes.enrollmentRefused, 'The cluster is still adding this host.');

    if (this.#turn?.publicKey === publicKey) this.#turn = null;
    const { uses, founders } = registry.state;
    const isGivenBack = (use: Use): boolean =>
      use.member.publicKey === publicKey && (use.isPending || !registry.isFounded);
    if (isPending) revokeKeys(folder, ({ signingKey }) => signingKey === publicKey);
    for (const { member } of uses.filter(isGivenBack)) log('issuer.withdrawn', `Node "${member.id}" has not joined.`);
    registry.update({
      uses: uses.filter((use) => !isGivenBack(use)),
      ...(!registry.isFounded && { founders: founders.filter((founder) => founder.publicKey !== publicKey) }),
    });
    await registry.syncIfPossible(view);
    return { isMember: false, message: '' };
  }

  async #add(use: Use, multisigKey: string | undefined, onProgress: (message: string) => void): Promise<void> {
    const { folder, registry, log } = this.#deps;
    const { member, invitation } = use;
    try {
      const own = listIssued(folder).filter(({ signingKey }) => signingKey === member.publicKey);
      const keys = own.map((key) => ({ ...key, invitation, multisigKey }));
      await registry.add({ member, keys, onProgress }, () => {
        checkUnique(this.#deps, this.#requirePending(member.publicKey));
        requireTrust(this.#deps, use.predecessor);
        this.#requireCurrentCa(own);
      });
      this.#turn = null;
      log('issuer.admitted', `Node "${member.id}" has joined the cluster.`);
    } catch (thrown) {
      const error = errorFrom(thrown);
      this.#turn = { kind: 'failed', publicKey: member.publicKey, error };
      log('issuer.not-admitted', `Node "${member.id}" could not join. ${error.code}: ${error.message}`);
    }
  }

  /** The change of the CA may have ended, and retired the CA of a host's certificate, while its node started. */
  #requireCurrentCa(keys: readonly KeyRecord[]): void {
    const { folder, signer } = this.#deps;
    const trusted = [signer.certificate, ...folder.readPrevious()].map(authorityId);
    if (keys.every(({ authority }) => authority === '' || trusted.includes(authority))) return;
    throw new HyperSyncError(
      codes.enrollmentRefused,
      "The CA of this host's certificate was retired during the join.",
      {
        hint: "Run sudo hypersync invite on the issuer's host, and join with the new invitation.",
      },
    );
  }

  #turnHolder(): string | null {
    const turn = this.#turn;
    if (turn === null || turn.kind === 'failed') return null;
    return turn.kind === 'adding' || performance.now() - turn.since < TURN_MS ? turn.publicKey : null;
  }

  #isFounderOrMember(publicKey: string): boolean {
    const { registry } = this.#deps;
    const { founders, members } = registry.state;
    return (registry.isFounded ? members : founders).some((member) => member.publicKey === publicKey);
  }

  /**
   * Returns the uses of invitations, except a pending use by this key. A completed use counts, so a removed member
   * needs a new invitation.
   */
  #usesOfOthers(publicKey: string): readonly Use[] {
    return this.#deps.registry.state.uses.filter((use) => !use.isPending || use.member.publicKey !== publicKey);
  }

  #requirePending(publicKey: string): Use {
    const { folder, registry, clock } = this.#deps;
    const use = registry.state.uses.find((one) => one.isPending && one.member.publicKey === publicKey);
    if (use === undefined)
      throw new HyperSyncError(codes.enrollmentRefused, 'This host is neither a member nor invited.', {
        hint: 'Run sudo hypersync leave --force here, and join with a new invitation.',
      });
    checkOpen(folder, use.invitation, this.#usesOfOthers(publicKey), clock.now());
    return use;
  }
}
