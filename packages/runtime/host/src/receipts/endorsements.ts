import { bytesEqual } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { NodeId } from '@hypersync/interface';
import {
  decodeChain,
  encodeChain,
  endorsementOf,
  exceedsOneThird,
  type Endorsement,
  type MemberRecord,
} from '@hypersync/interface/receipt';
import { isSignedBy } from '@hypersync/kv-model/attestation';
import { withDeadline } from '@hypersync/network';
import type { NodeStorage } from '../datadir/node-storage.ts';
import type { Genesis } from '../epoch/epoch.ts';
import { lastPeriods, periodsSince, votingWeightsOf, type EpochPeriod } from '../epoch/epoch-history.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { runningMember, type SigningNode } from './signers.ts';

const TOPIC = 'endorsements';
/** The most changes of members whose signatures are kept. A verifier with an older record needs a newer one. */
const KEPT = 64;
/** How long a leaving member, or a receipt of a new epoch, waits for the signatures to be passed on. */
const EXCHANGE_MS = 2000;

const onExchangeFailed = bestEffortErrorHandler('Exchanging the endorsements of epochs');

interface Link extends Endorsement {
  readonly signatures: Map<string, Uint8Array>;
}

/** What a member knows about the records of its cluster during one epoch. */
interface Records {
  readonly member: EpochMember;
  readonly current: MemberRecord;
  /** The records before the current one, oldest first. */
  readonly earlier: readonly MemberRecord[];
  /** The records that need an endorsement: each that has other keys than the one before, and the current one. */
  readonly links: readonly Link[];
  /** Null while it is outdated. */
  chain: readonly Endorsement[] | null;
  exchanged: Promise<unknown>;
}

function recordOf(cluster: string, period: EpochPeriod): MemberRecord {
  return { cluster, firstEpoch: period.firstEpoch, members: votingWeightsOf(period) };
}

const keysOf = ({ members }: MemberRecord): string => members.map(({ publicKey }) => publicKey).join();

const covers = ({ signatures }: Endorsement, { members }: MemberRecord): boolean =>
  exceedsOneThird(members, ({ publicKey }) => signatures.has(publicKey));

/**
 * Collects the signatures with which the members of earlier epochs vouch for later members and weights. With them, a
 * verifier that trusts one record can follow the cluster through its changes.
 *
 * Members get different sets of signatures, so those cannot be part of a genesis. Each member stores what it has, and
 * exchanges it with every peer that it meets. A member that leaves passes on its signature before it goes.
 */
export class Endorsements {
  readonly #node: SigningNode;
  readonly #storage: Pick<NodeStorage, 'readEndorsements' | 'writeEndorsements'>;
  /** The last link from each peer, which may be for an epoch that this node has yet to enter. */
  readonly #early = new Map<NodeId, Endorsement>();
  #records: Records | null = null;
  #stored: Promise<unknown> = Promise.resolve();

  constructor(node: SigningNode, storage: NodeStorage) {
    this.#node = node;
    this.#storage = storage;
    const answer = async (bytes: Uint8Array, from: NodeId): Promise<Uint8Array> => {
      this.#receive(from, bytes);
      return encodeChain(this.#records?.links ?? []);
    };
    node.peerCalls.serve(TOPIC, answer, { prospective: true });
  }

  /** Returns the record of a member's epoch. The cluster must have been founded. */
  recordOf(member: EpochMember): MemberRecord {
    return this.#recordsOf(member).current;
  }

  /** Returns the fewest endorsements that lead from every earlier record to that of a member's epoch, oldest first. */
  async chainOf(member: EpochMember): Promise<readonly Endorsement[]> {
    const records = this.#recordsOf(member);
    const last = records.earlier.at(-1);
    if (last !== undefined && !covers(records.links.at(-1)!, last)) await records.exchanged;
    return (records.chain ??= chainFor(records));
  }

  /** Signs and exchanges the records of an epoch that the node has entered, or with a peer that has connected. */
  update(peer?: NodeId): void {
    const member = runningMember(this.#node);
    if (member === null || member.genesis.epoch.number === 1) return;
    const isKnown = this.#records?.member === member;
    const records = this.#recordsOf(member);
    if (isKnown && peer !== undefined && records.links.length > 0) void this.#exchange(peer, records.links);
  }

  /** Passes on the signature of a member that is not part of the next epoch. */
  async leave({ deps, self, genesis }: EpochMember, next: Genesis): Promise<void> {
    const publicKey = genesis.epoch.members.find(({ id }) => id === self)?.publicKey ?? '';
    if (publicKey === '' || next.epoch.members.some(({ id }) => id === self)) return;
    const record = recordOf(this.#cluster, lastPeriods(next, 1)[0]!);
    const sent = deps.keys.sign(self, endorsementOf(record)).then((signature) => {
      const links = [...(this.#records?.links ?? []), { record, signatures: new Map([[publicKey, signature]]) }];
      return Promise.all(next.epoch.members.map(({ id }) => this.#exchange(id, links)));
    });
    await withDeadline(sent.catch(onExchangeFailed), EXCHANGE_MS, () => undefined);
  }

  /** Resolves when the signatures have been stored. */
  async stop(): Promise<void> {
    await this.#stored;
  }

  get #cluster(): string {
    return this.#node.clusterId ?? '';
  }

  #recordsOf(member: EpochMember): Records {
    const before = this.#records;
    const cluster = this.#cluster;
    if (before?.member === member && before.current.cluster === cluster) return before;
    const all = Array.from(periodsSince(member.genesis, 1), (period) => recordOf(cluster, period));
    const needsLink = (record: MemberRecord, i: number): boolean =>
      i > 0 && (i === all.length - 1 || keysOf(record) !== keysOf(all[i - 1]!));
    const links = all.filter(needsLink).slice(-KEPT);
    const records: Records = {
      member,
      current: all.at(-1)!,
      earlier: all.slice(0, -1),
      links: links.map((record) => ({ record, signatures: new Map() })),
      chain: null,
      exchanged: Promise.resolve(),
    };
    this.#records = records;
    if (links.length > 0)
      records.exchanged = withDeadline(this.#fill(records).catch(onExchangeFailed), EXCHANGE_MS, () => undefined);
    return records;
  }

  /** Gathers the signatures for new records: the stored ones, those that came early, the node's own and its peers'. */
  async #fill(records: Records): Promise<void> {
    const { self, deps, genesis, peers } = records.member;
    await this.#stored;
    const stored = decodeChain((await this.#storage.readEndorsements()) ?? new Uint8Array()) ?? [];
    this.#merge(records, [...stored, ...this.#early.values()]);
    const { publicKey } = genesis.epoch.members.find(({ id }) => id === self)!;
    const since = records.earlier.find((record) => record.members.some((one) => one.publicKey === publicKey));
    for (const { record, signatures } of records.links) {
      if (publicKey === '' || signatures.has(publicKey) || record.firstEpoch <= (since?.firstEpoch ?? Infinity))
        continue;
      const signature = await deps.keys.sign(self, endorsementOf(record));
      this.#merge(records, [{ record, signatures: new Map([[publicKey, signature]]) }]);
    }
    await Promise.all(peers.map((peer) => this.#exchange(peer, records.links)));
  }

  async #exchange(peer: NodeId, links: readonly Endorsement[]): Promise<void> {
    const answer = await this.#node.peerCalls.call(peer, TOPIC, encodeChain(links)).catch(onExchangeFailed);
    if (answer !== undefined) this.#receive(peer, answer);
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    const links = decodeChain(Uint8Array.from(bytes)) ?? [];
    if (links.length > 0) this.#early.set(from, links.at(-1)!);
    if (this.#records !== null && this.#node.ended === null) this.#merge(this.#records, links.slice(-KEPT - 1));
  }

  /** Adds the valid signatures of earlier members to the records that this node knows, and stores them. */
  #merge(records: Records, offered: readonly Endorsement[]): void {
    let signers: ReadonlySet<string> | undefined;
    let hasGrown = false;
    for (const { record, signatures } of offered) {
      const own = records.links.find((link) => link.record.firstEpoch === record.firstEpoch);
      const statement = endorsementOf(record);
      if (own === undefined || !bytesEqual(statement, endorsementOf(own.record))) continue;
      for (const [publicKey, signature] of signatures) {
        if (own.signatures.has(publicKey)) continue;
        signers ??= new Set(records.earlier.flatMap(({ members }) => members.map((one) => one.publicKey)));
        if (!signers.has(publicKey) || !isSignedBy(publicKey, statement, signature)) continue;
        own.signatures.set(publicKey, Uint8Array.from(signature));
        hasGrown = true;
      }
    }
    if (!hasGrown) return;
    records.chain = null;
    this.#stored = this.#stored.then(() => this.#store(records)).catch(onExchangeFailed);
  }

  /** Stores the links together with those in the file, which the node may not have read yet. */
  async #store(records: Records): Promise<void> {
    if (this.#records !== records) return;
    const stored = (await this.#storage.readEndorsements()) ?? new Uint8Array();
    this.#merge(records, decodeChain(stored) ?? []);
    const bytes = encodeChain(records.links);
    if (!bytesEqual(bytes, stored)) await this.#storage.writeEndorsements(bytes);
  }
}

/** Goes back through the records, and adds the next link for each that the links so far do not lead away from. */
function chainFor({ earlier, links }: Records): readonly Endorsement[] {
  const chain: Endorsement[] = [];
  for (const record of earlier.toReversed()) {
    if (chain[0] !== undefined && covers(chain[0], record)) continue;
    const next = links.find((link) => link.record.firstEpoch > record.firstEpoch)!;
    if (covers(next, record)) chain.unshift(next);
  }
  return chain;
}
