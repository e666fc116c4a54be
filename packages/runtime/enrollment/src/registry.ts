import { isDeepStrictEqual } from 'node:util';
import { isHyperSyncError } from '@hypersync/base';
import { formatAddress, loopbackHost, splitAddress } from '@hypersync/network';
import type { ClusterAccess, ClusterView } from './cluster-access.ts';
import type { IssuerFolder, IssuerState } from './folder.ts';
import type { Member } from './protocol.ts';

/** The issuer's record of the members. The cluster decides who they are, and this follows it. */
export class Registry {
  readonly #folder: IssuerFolder;
  readonly #cluster: ClusterAccess;
  #state: IssuerState;
  /** The question to the cluster that is being answered, and the one that starts after it. */
  #asking: Promise<unknown> = Promise.resolve();
  #next: Promise<ClusterView> | null = null;

  constructor(folder: IssuerFolder, cluster: ClusterAccess) {
    this.#folder = folder;
    this.#cluster = cluster;
    this.#state = folder.readState();
  }

  get state(): IssuerState {
    return this.#state;
  }

  get isFounded(): boolean {
    return this.#state.founders.length >= this.#state.expect;
  }

  /** The members, at the addresses at which the issuer reaches them. */
  get contacts(): readonly Member[] {
    return this.contactsOf(this.#state.members);
  }

  contactsOf(members: readonly Member[]): readonly Member[] {
    return members.map((member) => {
      const port = member.id === this.#state.localMember ? splitAddress(member.address)?.port : undefined;
      return port === undefined ? member : { ...member, address: formatAddress({ host: loopbackHost(), port }) };
    });
  }

  memberWithKey(publicKey: string): Member | undefined {
    return this.#state.members.find((member) => member.publicKey === publicKey);
  }

  /** Stores a change before it takes effect. */
  update(change: Partial<IssuerState>): void {
    const next = { ...this.#state, ...change };
    if (isDeepStrictEqual(next, this.#state)) return;
    this.#folder.writeState(next);
    this.#state = next;
  }

  /**
   * Asks the cluster for its members. Concurrent callers share a question, but none gets an older answer.
   * @throws If no member answers.
   */
  refresh(): Promise<ClusterView> {
    if (this.#next === null) {
      this.#next = this.#asking.then(() => this.#ask());
      this.#asking = Promise.allSettled([this.#next]);
    }
    return this.#next;
  }

  /** Like {@link refresh}, but keeps the last known members and returns null if the cluster is down or not founded. */
  async refreshIfPossible(): Promise<ClusterView | null> {
    try {
      return this.isFounded ? await this.refresh() : null;
    } catch (thrown) {
      if (isHyperSyncError(thrown)) return null;
      throw thrown;
    }
  }

  async #ask(): Promise<ClusterView> {
    this.#next = null;
    const view = await this.#cluster.view(this.contacts);
    const { members: known, uses } = this.#state;
    const addressOf = ({ id, address }: Member): string =>
      address || (known.find((one) => one.id === id)?.address ?? '');
    const members = view.members.map((member) => ({ ...member, address: addressOf(member) }));
    const hasJoined = ({ publicKey }: Member): boolean => members.some((one) => one.publicKey === publicKey);
    this.update({
      mechanism: view.mechanism,
      members,
      uses: uses.map((use) => (hasJoined(use.member) ? { ...use, isPending: false } : use)),
    });
    return { ...view, members };
  }
}
