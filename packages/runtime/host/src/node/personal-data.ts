/**
 * @file What every node knows about personal data, also if it does not run the service. The service itself is in the
 * compliance package, which describes the store's keys and the requests between members.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import type { Descriptor, NodeId } from '@hypersync/interface';
import { PERSONAL_VALUES } from '@hypersync/kv-model';
import type { Epoch } from '../epoch/epoch.ts';
import { kindOf } from '../epoch-kinds/kind-of.ts';
import type { MigrationAssessment } from '../migration/compatibility.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';
import type { NodeStore } from './node-store.ts';

const TOPIC = 'personal data';
/** A request begins with its type, as `key-replica.ts` in the compliance package defines it. */
const REQUEST_TYPES = { exchange: 1, digests: 2 } as const;
const SUBJECT_HASH_BYTES = 16;
/** An exchange without a subject or keys. Only a member that counts toward a majority of the keys answers it. */
const PROBE = Uint8Array.of(REQUEST_TYPES.exchange, ...new Uint8Array(SUBJECT_HASH_BYTES));
/** The request that asks for the digests of a member's keys, which are zero if it has none. */
const DIGESTS = Uint8Array.of(REQUEST_TYPES.digests);
/** How long a change of members waits for a member that has just joined to copy the keys. */
const COPY_WAIT_MS = 5000;
const RETRY_MS = 100;

/** The personal data service, as its node uses it. */
export interface PersonalDataPort {
  readonly gauges: { readonly missingValues: number | null; readonly outdatedBackups: number | null };
  /** Handles a request of another member. */
  answer(request: Uint8Array): Promise<Uint8Array>;
}

interface PersonalDataHost {
  readonly id: NodeId;
  readonly isMember: boolean;
  readonly epoch: Epoch;
  readonly store: NodeStore;
  readonly peerCalls: PeerCalls;
}

/** Connects the personal data service to its node, and keeps migrations from losing personal data. */
export class NodePersonalData {
  readonly #node: PersonalDataHost;
  #service: PersonalDataPort | null = null;

  constructor(node: PersonalDataHost) {
    this.#node = node;
  }

  /** Null unless personal data is enabled on this node. */
  get service(): PersonalDataPort | null {
    return this.#service;
  }

  /** Lets the service answer other members and clients until the returned function is called. */
  attach(service: PersonalDataPort): () => void {
    const stopServing = this.#node.peerCalls.serve(TOPIC, (request) => service.answer(request));
    this.#service = service;
    return () => {
      stopServing();
      this.#service = null;
    };
  }

  /** Sends a request to the service of a member, which may be this one. */
  call(member: NodeId, request: Uint8Array): Promise<Uint8Array> {
    if (member === this.#node.id && this.#service !== null) return this.#service.answer(request);
    return this.#node.peerCalls.call(member, TOPIC, request);
  }

  /** Counts the personal values in this node's copy of the store. Returns null if it has no usable store. */
  async countValues(): Promise<number | null> {
    const { store } = this.#node;
    if (store.status === null) return null;
    const { count } = await store.readLocal({
      type: 'range',
      ...PERSONAL_VALUES,
      limit: 1,
      keysOnly: true,
      count: true,
    });
    return count ?? 0;
  }

  /**
   * Returns HS-2660, with the number of values that this node cannot read without the service. A node that is not a
   * member yet does not know the cluster's settings, and returns HS-2020.
   */
  async disabledError(): Promise<HyperSyncError> {
    const { id, isMember } = this.#node;
    if (!isMember)
      return new HyperSyncError(codes.nodeNotRunning, `Node "${id}" is waiting to be added to the cluster.`);
    const missingValues = (await this.countValues()) ?? 0;
    const message = `Personal data is not enabled on node "${id}".`;
    if (missingValues === 0) return new HyperSyncError(codes.personalDataDisabled, message);
    const held = `The cluster holds personal values that it cannot read without their data keys: ${missingValues}.`;
    return new HyperSyncError(codes.personalDataDisabled, `${message} ${held}`, { details: { missingValues } });
  }

  /**
   * Judges an epoch that this node coordinates. The members that stay check the keys in their preflight, but they can
   * do so only if they run the service.
   *
   * @param lost The departing members that are unreachable.
   */
  async assess(to: Epoch, next: Descriptor, lost: readonly NodeId[]): Promise<MigrationAssessment> {
    const current = this.#node.epoch.members.map(({ id }) => id);
    const staying = current.filter((id) => to.members.some((member) => member.id === id));
    const losesStore = !kindOf(next).hasLog && this.#node.store.isAvailable;
    if (!losesStore && staying.length === current.length) return { kind: 'direct' };
    const reachable = current.filter((id) => !lost.includes(id));
    const hasKeys = (await this.#answersOf(reachable, DIGESTS)).values().some((digests) => digests.some(Boolean));
    const mayHaveValues = this.#node.store.isAvailable && (hasKeys || lost.length > 0);
    const hasValues = mayHaveValues && (await this.countValues()) !== 0;
    if (losesStore && hasKeys && hasValues) {
      const reason = `The cluster holds personal data, which cannot be read or exported under "${next.id}". Choose a mechanism with total order, or erase the personal data first`;
      return { kind: 'refused', reason };
    }
    if (staying.length === current.length || !(hasKeys || hasValues)) return { kind: 'direct' };
    const joining = to.members.length - staying.length;
    const needed = Math.max(1, Math.floor(to.members.length / 2) + 1 - joining);
    const lacking = await this.#awaitHolders(staying, needed);
    if (staying.length - lacking.length >= needed) return { kind: 'direct' };
    const shortfall = `these members do not hold them: ${lacking.join(', ')}`;
    if (staying.length === reachable.length)
      return {
        kind: 'consent',
        losses: [`the data keys of personal data that only the removed members have, because ${shortfall}`],
      };
    const reason = `The change of members would leave the data keys of personal data without a majority, because ${shortfall}. Enable personal data on them, and wait until hypersync personal-data status there shows that they have all keys`;
    return { kind: 'refused', reason };
  }

  /** Waits briefly until enough of the members count toward a majority of the keys, and returns those that do not. */
  async #awaitHolders(members: readonly NodeId[], needed: number): Promise<readonly NodeId[]> {
    const deadline = performance.now() + COPY_WAIT_MS;
    for (;;) {
      const holders = await this.#answersOf(members, PROBE);
      if (holders.size >= needed || performance.now() >= deadline) return members.filter((id) => !holders.has(id));
      await sleep(RETRY_MS);
    }
  }

  /** Returns the answers of the members whose service handles the request. */
  async #answersOf(members: readonly NodeId[], request: Uint8Array): Promise<ReadonlyMap<NodeId, Uint8Array>> {
    const answers = new Map<NodeId, Uint8Array>();
    await Promise.allSettled(members.map(async (member) => answers.set(member, await this.call(member, request))));
    return answers;
  }
}
