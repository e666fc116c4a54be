/** @file Takes a host from its invitation to membership. */
import { codes, errorFrom, HyperSyncError, type Clock } from '@hypersync/base';
import type { ClusterDescription } from '@hypersync/base/enrollment';
import type { ClusterAccess, ClusterView, RequiredKeys } from './cluster-access.ts';
import type { IssuerFolder, Use } from './folder.ts';
import { checkOpen, checkTicket, findInvitation } from './invitations.ts';
import { apiAddressOf, probe } from './ports.ts';
import {
  ISSUER_NAME,
  type EnrollRequest,
  type Member,
  type Place,
  type PlaceAnswer,
  type Standing,
  type Ticket,
} from './protocol.ts';
import type { Registry } from './registry.ts';
import { listIssued, type Signer } from './signer.ts';

export interface IssuerDeps {
  readonly folder: IssuerFolder;
  readonly registry: Registry;
  readonly signer: Signer;
  readonly cluster: ClusterAccess;
  readonly clock: Clock;
  readonly log: (event: string, message: string) => void;
}

export interface Caller {
  readonly publicKey: string;
  /** Whether it is on the issuer's host. */
  readonly isLocal: boolean;
}

/** Hosts join one at a time, because a new node accepts only the members that its configuration lists. */
type Turn = { readonly publicKey: string } & (
  | { readonly kind: 'starting'; readonly since: number }
  | { readonly kind: 'adding'; message: string }
  | { readonly kind: 'failed'; readonly error: HyperSyncError }
);

type Terms = Pick<Place, 'members' | 'joins' | 'needsAuditKey'>;

/** How long a host may take to start its node before another one gets the turn. */
const TURN_MS = 90_000;
const PROVISIONAL_LIFETIME_MS = 86_400_000;

export class Admissions {
  readonly #deps: IssuerDeps;
  #turn: Turn | null = null;

  constructor(deps: IssuerDeps) {
    this.#deps = deps;
  }

  get isIdle(): boolean {
    return this.#turnHolder() === null;
  }

  async describe(ticket: Ticket): Promise<ClusterDescription> {
    const { folder, registry, cluster, clock } = this.#deps;
    // A host whose attempt was cut off asks again, and its own use must not count against it.
    const completed = (): readonly Use[] => registry.state.uses.filter(({ isPending }) => !isPending);
    checkTicket(folder, ticket, completed(), clock.now());
    const view = registry.isFounded ? await registry.refresh() : null;
    checkTicket(folder, ticket, completed(), clock.now());
    const peers = view === null ? registry.state.founders : view.members.filter(({ id }) => view.up.includes(id));
    if (view !== null) {
      await cluster.checkSize(registry.contacts, view.members.length + 1);
      await this.#checkRequiredKeys(view);
    }
    return {
      ...(await cluster.release(registry.contacts)),
      peers: peers.map(({ id, address }) => ({ id, address, isListening: view !== null })),
    };
  }

  async enroll({ invitation, name, address }: EnrollRequest, { publicKey, isLocal }: Caller): Promise<void> {
    const { folder, registry, clock, log } = this.#deps;
    if (this.#isFounderOrMember(publicKey)) return;
    const member = { id: name, address, publicKey };
    const check = (): void => {
      checkTicket(folder, invitation, this.#usesOfOthers(publicKey), clock.now());
      this.#checkUnique(member);
    };
    checkTicket(folder, invitation, this.#usesOfOthers(publicKey), clock.now());
    await registry.refreshIfPossible();
    check();
    if (!isLocal) await requireOpenPorts(address);
    check();

    const { expect, founders, localMember } = registry.state;
    const isFounder = !registry.isFounded;
    const kept = this.#usesOfOthers(publicKey).filter((use) => findInvitation(folder, use.invitation) !== null);
    registry.update({
      uses: [...kept, { invitation: invitation.id, member, isPending: !isFounder }],
      localMember: isLocal ? name : localMember,
      ...(isFounder && { founders: [...founders, member] }),
      ...(isFounder && founders.length + 1 === expect && { members: [...founders, member] }),
    });
    log('issuer.enrolled', `Node "${name}" at ${address} has used invitation ${invitation.id}.`);
  }

  async place(tlsKey: string, publicKey: string): Promise<PlaceAnswer> {
    const { folder, registry, signer } = this.#deps;
    const granted = (self: Member, terms: Terms, lifetimeMs: number): PlaceAnswer => {
      const certificate = signer.signMember(self, tlsKey, lifetimeMs);
      const place = { mechanism: registry.state.mechanism, ...terms, certificate };
      return { place: { ...place, authorities: folder.readTrusted() }, isFounding: false, message: '' };
    };
    const { expect, founders } = registry.state;
    const isFounder = founders.some((founder) => founder.publicKey === publicKey);
    if (isFounder && !registry.isFounded)
      return { place: null, isFounding: true, message: `${founders.length} of ${expect} founders have joined.` };
    if (!this.#isFounderOrMember(publicKey)) this.#requirePending(publicKey);

    const view = await registry.refreshIfPossible();
    const keys = view === null || this.#isFounderOrMember(publicKey) ? null : await this.#checkRequiredKeys(view);
    const needsAuditKey = keys?.auditCheckpoints ?? false;
    const { members } = registry.state;
    const member = registry.memberWithKey(publicKey);
    const { certificateLifetimeMs } = folder.readSettings();
    if (member !== undefined) {
      const terms = { members: isFounder ? founders : members, joins: !isFounder, needsAuditKey };
      return granted(member, terms, certificateLifetimeMs);
    }

    const newcomer = this.#requirePending(publicKey);
    const holder = this.#turnHolder();
    if (holder !== null && holder !== publicKey)
      return { place: null, isFounding: false, message: 'Another host is joining, so this one waits for its turn.' };
    this.#checkUnique(newcomer);
    if (this.#turn?.kind !== 'adding') this.#turn = { kind: 'starting', publicKey, since: performance.now() };
    const terms = { members: [...members, newcomer], joins: true, needsAuditKey };
    return granted(newcomer, terms, Math.min(certificateLifetimeMs, PROVISIONAL_LIFETIME_MS));
  }

  /** Starts adding the caller, or reports how that is going. After a reported failure, it tries anew. */
  admit(publicKey: string): Standing {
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
    const member = this.#requirePending(publicKey);
    if (turn === null && this.#turnHolder() !== null) return { isMember: false, message: 'Another host is joining.' };
    const adding: Turn = { kind: 'adding', publicKey, message: '' };
    this.#turn = adding;
    void this.#add(member, (message) => void (adding.message = message));
    return { isMember: false, message: '' };
  }

  /** @throws HS-2903 and others if the issuer cannot tell whether the caller is a member. */
  async withdraw(publicKey: string): Promise<Standing> {
    const { registry, log } = this.#deps;
    const isPending = registry.state.uses.some((use) => use.isPending && use.member.publicKey === publicKey);
    await (isPending ? registry.refresh() : registry.refreshIfPossible());
    if (registry.memberWithKey(publicKey) !== undefined) return { isMember: true, message: '' };
    if (this.#turn?.publicKey === publicKey && this.#turn.kind === 'adding')
      throw new HyperSyncError(codes.enrollmentRefused, 'The cluster is still adding this host.');

    if (this.#turn?.publicKey === publicKey) this.#turn = null;
    const { uses, founders } = registry.state;
    const isGivenBack = (use: Use): boolean =>
      use.member.publicKey === publicKey && (use.isPending || !registry.isFounded);
    for (const { member } of uses.filter(isGivenBack)) log('issuer.withdrawn', `Node "${member.id}" has not joined.`);
    registry.update({
      uses: uses.filter((use) => !isGivenBack(use)),
      ...(!registry.isFounded && { founders: founders.filter((founder) => founder.publicKey !== publicKey) }),
    });
    return { isMember: false, message: '' };
  }

  async #add(member: Member, onProgress: (message: string) => void): Promise<void> {
    const { registry, cluster, log } = this.#deps;
    try {
      const view = await registry.refresh();
      this.#checkUnique(member);
      if (registry.memberWithKey(member.publicKey) === undefined) {
        await cluster.add({ ...view, members: registry.contactsOf(view.members) }, member, onProgress);
        const { members, uses } = registry.state;
        registry.update({
          members: [...members.filter(({ id }) => id !== member.id), member],
          uses: uses.map((use) => (use.member.publicKey === member.publicKey ? { ...use, isPending: false } : use)),
        });
      }
      this.#turn = null;
      log('issuer.admitted', `Node "${member.id}" has joined the cluster.`);
    } catch (thrown) {
      const error = errorFrom(thrown);
      this.#turn = { kind: 'failed', publicKey: member.publicKey, error };
      log('issuer.not-admitted', `Node "${member.id}" could not join. ${error.code}: ${error.message}`);
    }
  }

  /**
   * Returns the keys that a new member needs.
   * @throws HS-2627 under multi-signatures. Their members files say whom to trust even if classical signatures are
   * forged, so the issuer, which is trusted through those, must not add to them.
   */
  async #checkRequiredKeys({ up }: ClusterView): Promise<RequiredKeys> {
    const { registry, cluster } = this.#deps;
    const keys = await cluster.requiredKeys(registry.contacts.filter(({ id }) => up.includes(id)));
    if (!keys.multiSignatures) return keys;
    throw new HyperSyncError(
      codes.securitySettingUnmet,
      'The cluster requires multi-signatures, and a joining host cannot add its key to the members file of each node.',
      {
        hint: 'Run sudo hypersync access set --multi-signatures off on a member, and repeat this command. Then set this host up with hypersync multisig keygen, add its line to every members file, and turn them on again.',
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

  /** Returns all uses but a pending one of this key. A member that was removed needs a new invitation. */
  #usesOfOthers(publicKey: string): readonly Use[] {
    return this.#deps.registry.state.uses.filter((use) => !use.isPending || use.member.publicKey !== publicKey);
  }

  #requirePending(publicKey: string): Member {
    const { folder, registry, clock } = this.#deps;
    const use = registry.state.uses.find((one) => one.isPending && one.member.publicKey === publicKey);
    if (use === undefined)
      throw new HyperSyncError(codes.enrollmentRefused, 'This host is neither a member nor invited.', {
        hint: 'Run sudo hypersync leave --force here, and join with a new invitation.',
      });
    checkOpen(folder, use.invitation, this.#usesOfOthers(publicKey), clock.now());
    return use.member;
  }

  #checkUnique({ id, address, publicKey }: Member): void {
    const { folder, registry, clock } = this.#deps;
    const { founders, members } = registry.state;
    const others = (registry.isFounded ? members : founders).filter((member) => member.publicKey !== publicKey);
    const refuse = (message: string): HyperSyncError => new HyperSyncError(codes.enrollmentRefused, message);
    if (others.some((other) => other.id === id)) throw refuse(`The cluster already has a member named "${id}".`);
    const rival = others.find((other) => other.address === address);
    if (rival !== undefined) throw refuse(`The address ${address} belongs to the member "${rival.id}".`);
    // A member's certificate also acts as a client of its name, with that client's sessions and rules.
    const isClient = listIssued(folder).some(
      ({ name, role, expires }) => name === id && role !== 'member' && expires > clock.now(),
    );
    if (isClient || id === ISSUER_NAME)
      throw new HyperSyncError(codes.enrollmentRefused, `The name "${id}" belongs to a client.`, {
        hint: 'Pass another --name.',
      });
  }
}

async function requireOpenPorts(peerAddress: string): Promise<void> {
  const addresses = [peerAddress, apiAddressOf(peerAddress)];
  const results = await Promise.all(addresses.map(probe));
  const problems = results.flatMap((result, i) => (result.kind === 'open' ? [] : [`${addresses[i]} (${result.why})`]));
  if (problems.length > 0)
    throw new HyperSyncError(codes.portClosed, `The cluster cannot connect to this host at ${problems.join(' or ')}.`);
}
