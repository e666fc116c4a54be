import { decodeEpoch, encodeEpoch, type Epoch } from '../../../packages/runtime/host/src/epoch/epoch.ts';
import { storageIdIn } from '../../../packages/runtime/host/src/epoch/identity.ts';
import { commitsLocally } from '../../../packages/runtime/host/src/epoch-kinds/kind-of.ts';
import { quorumOf } from '../../../packages/runtime/host/src/epoch/quorum.ts';
import type { Site } from '../site.ts';

/** How long an old copy has to meet its peers before its readiness counts. */
export const MEETING_MS = 3000;

/** A host that may serve another history than the cluster's, without being able to know that. */
interface Stray {
  /** It is a member again once it is ready in this epoch of the cluster or a later one. */
  readonly epoch: number;
  readonly notBefore: number;
}

const textOf = (epoch: Epoch): string => Buffer.from(encodeEpoch(epoch)).toString();

/** Knows which epochs and hosts really belong to the cluster, and which faults the manual's fault model allows. */
export class Membership {
  readonly #site: Site;
  readonly #traitor: string | null;
  readonly #epochs = new Map<number, Epoch>();
  /** For each stop sign and each epoch's record, the texts that were seen and the hosts that have each. */
  readonly #holders = new Map<string, Map<string, Set<string>>>();
  readonly #strays = new Map<string, Stray>();
  /** The members that have not been ready since they were added or lost data. */
  readonly #withoutData = new Set<string>();
  /** The epochs that operators have asked for, and that may still begin. */
  #requested: Epoch[] = [];
  #clusterId: string | null = null;
  #haveAllBeenReady = false;
  /** The latest epoch that any member has entered. */
  latest: Epoch;
  /** How often the cluster has been rebuilt. */
  rebuilds = 0;
  /** Whether more was lost than the cluster tolerates, so that a forced recovery or a rebuild is in order. */
  isDisaster = false;
  /** The members that have been made to differ, and have not been repaired yet. */
  readonly differing = new Set<string>();
  onEpoch: (next: Epoch, previous: Epoch) => void = () => {};
  /** Called when a member is ready for the first time since it was added or lost data. */
  onReady: (name: string) => void = () => {};

  constructor(site: Site, first: Epoch, traitor: string | null) {
    this.#site = site;
    this.#traitor = traitor;
    this.latest = first;
    for (const name of this.members) this.#withoutData.add(name);
  }

  get members(): readonly string[] {
    return this.latest.members.map(({ id }) => id);
  }

  /** The members without the traitor. */
  get honest(): readonly string[] {
    return this.members.filter((name) => !this.isTraitor(name));
  }

  get epochs(): readonly Epoch[] {
    return [...this.#epochs.values()];
  }

  /** Whether each member acknowledges writes by itself. */
  get needsNoQuorum(): boolean {
    return commitsLocally(this.#site.descriptorOf(this.latest.mechanism));
  }

  /** Whether every founder has been ready. */
  get isFounded(): boolean {
    return this.#clusterId !== null && !this.isDisaster && this.#haveAllBeenReady;
  }

  /** Whether a rebuilt cluster has no ID yet. Its founders may still find the former cluster, and return to that. */
  get isRebuilding(): boolean {
    return this.rebuilds > 0 && this.#clusterId === null;
  }

  isStray(name: string): boolean {
    return this.#strays.has(name);
  }

  isTraitor(name: string): boolean {
    return name === this.#traitor;
  }

  /** Whether the oracles judge a host as one that follows the protocol in this cluster. */
  isSound(name: string): boolean {
    return !this.isStray(name) && !this.isTraitor(name);
  }

  /** Whether an epoch's mechanism tolerates the traitor. The weight of a validator that exits does not count. */
  tolerates(epoch: Epoch): boolean {
    if (!epoch.members.some(({ id }) => this.isTraitor(id))) return true;
    const descriptor = this.#site.descriptorOf(epoch.mechanism);
    if (descriptor.faults.model === 'crash' || descriptor.guarantee !== 'total-order') return false;
    const { voters } = quorumOf(descriptor, epoch);
    const others = voters.filter(({ id }) => !this.isTraitor(id) && id !== epoch.config['standby']);
    const own = voters.find(({ id }) => this.isTraitor(id))!.weight;
    return 2 * own < others.reduce((sum, { weight }) => sum + weight, 0);
  }

  /** Whether an honest member has its data, the right state and no clone. */
  isIntact(name: string): boolean {
    if (this.differing.has(name) || this.isTraitor(name)) return false;
    return !this.#withoutData.has(name) && !this.#strays.has(name) && !this.#site.names.includes(cloneOf(name));
  }

  isRequested(name: string): boolean {
    return this.#requested.some(({ members }) => members.some(({ id }) => id === name));
  }

  /** Whether the promises cover a host's answers. An old copy that needs today's quorum for them is covered. */
  isTrusted(name: string): boolean {
    if (this.isTraitor(name)) return false;
    if (!this.#strays.has(name)) return true;
    return !this.needsNoQuorum && this.members.length > 1 && this.#isInCluster(name, this.latest.number);
  }

  /** Whether the members of an epoch that keep their data are enough to go on, if `victim` loses its own. */
  survives(epoch: Epoch, victim?: string): boolean {
    const descriptor = this.#site.descriptorOf(epoch.mechanism);
    const isKept = (id: string): boolean => id !== victim && (this.isIntact(id) || !this.members.includes(id));
    const kept = epoch.members.map(({ id }) => id).filter((id) => isKept(id) && id !== epoch.config['standby']);
    if (commitsLocally(descriptor)) return kept.some((id) => this.members.includes(id));
    return quorumOf(descriptor, epoch).isMetBy(kept);
  }

  /** Whether the fault model allows a member to lose its data now. */
  mayLose(name: string): boolean {
    if (this.isDisaster || !this.members.includes(name)) return false;
    // Without a quorum, an epoch can begin on one member. The oracles cannot follow a cluster that then forgets it.
    const hasLatest = (id: string): boolean =>
      id !== name && this.#site.world.host(id).directory.latest?.genesis.epoch.number === this.latest.number;
    if (this.needsNoQuorum && !this.members.some(hasLatest)) return false;
    const isNew = (epoch: Epoch): boolean => epoch.members.some(({ id }) => !this.members.includes(id));
    return (
      [this.latest, ...this.#requested].every((epoch) => this.survives(epoch, name)) && !this.#requested.some(isNew)
    );
  }

  request(epoch: Epoch): void {
    this.#requested.push(epoch);
  }

  withdraw(epoch: Epoch): void {
    this.#requested = this.#requested.filter((one) => one !== epoch);
  }

  lostData(name: string): void {
    this.#withoutData.add(name);
  }

  /** Call when a host starts from files that make it a member of an outdated epoch or of another cluster. */
  strays(name: string, epoch = this.latest.number): void {
    this.#strays.set(name, { epoch, notBefore: this.#site.now + MEETING_MS });
    this.#withoutData.add(name);
  }

  /** Call when a host has been wiped and can only join. */
  joins(name: string): void {
    this.#strays.delete(name);
    this.#withoutData.add(name);
  }

  /** Call when the operator has founded the cluster again on these hosts. All others belong to the former one. */
  rebuilt(first: Epoch, hosts: readonly string[]): void {
    this.#epochs.clear();
    this.#holders.clear();
    this.#requested = [];
    this.#clusterId = null;
    this.#haveAllBeenReady = false;
    this.rebuilds++;
    this.isDisaster = true;
    this.latest = first;
    for (const name of this.#site.names) {
      if (hosts.includes(name)) this.joins(name);
      else this.strays(name, 1);
    }
  }

  /** Call when a host has forced an epoch. All others may go on in an earlier one until they meet it. */
  recovered(epoch: Epoch, survivor: string): void {
    for (const name of this.#site.names) if (name !== survivor) this.strays(name, epoch.number);
    this.#strays.delete(survivor);
    this.#requested = [];
    this.latest = epoch;
  }

  /** Checks that an epoch which a host has entered has one record. */
  entered(name: string, epoch: Epoch): void {
    if (this.#strays.has(name)) return;
    const known = this.#epochs.get(epoch.number) ?? epoch;
    // A blank founder begins with the newest rules of its own code. It must apply no command under those.
    const hasOwnRules = epoch.number === 1 && known.application?.version !== epoch.application?.version;
    if (hasOwnRules && this.#withoutData.has(name)) return;
    this.holds(name, `the record of epoch ${epoch.number}`, encodeEpoch(epoch));
    if (textOf(known) !== textOf(epoch))
      this.#site.fail(
        'one-record',
        `${name} enters epoch ${epoch.number} with another record: ${differences(known, epoch)}`,
      );
    this.#epochs.set(epoch.number, known);
    const previous = this.latest;
    if (epoch.number <= previous.number) return;
    for (const { id } of epoch.members) if (!this.members.includes(id)) this.#withoutData.add(id);
    this.latest = epoch;
    this.#requested = this.#requested.filter(({ number }) => number > epoch.number);
    this.onEpoch(epoch, previous);
  }

  /** Call with each epoch record that a host has decided or entered. All hosts must have one for each `subject`. */
  holds(name: string, subject: string, record: Uint8Array): void {
    if (this.#strays.has(name)) return;
    const [texts, text] = [
      this.#holders.get(subject) ?? new Map<string, Set<string>>(),
      Buffer.from(record).toString(),
    ];
    this.#holders.set(subject, texts.set(text, (texts.get(text) ?? new Set<string>()).add(name)));
  }

  /** Returns a line for each of the records that contradict each other, with its holders and the fields that differ. */
  describeRivalRecords(): string {
    const rivals = [...this.#holders].filter(([, texts]) => texts.size > 1);
    const lines = rivals.flatMap(([subject, texts]) => {
      const epochs = [...texts.keys()].map((text) => decodeEpoch(Buffer.from(text), subject));
      return [...texts.values()].map((hosts, i) => {
        const fields = differingFields(epochs[i === 0 ? 1 : 0]!, epochs[i]!).map(([key, own]) => `${key} ${own}`);
        return `\n  ${subject} at ${[...hosts].sort().join(' ')}: ${fields.sort().join(', ')}`;
      });
    });
    return lines.join('');
  }

  /** Notices the members that have become ready. Call it often. */
  poll(): void {
    for (const name of this.#withoutData) {
      if (!this.members.includes(name) || !this.#site.isReady(name)) continue;
      const stray = this.#strays.get(name);
      if (stray !== undefined && (this.#site.now < stray.notBefore || !this.#hasReturned(name, stray))) continue;
      if (stray !== undefined && !this.#hasWitness(name)) this.#site.world.oracle.excuseWiped(name);
      this.#strays.delete(name);
      this.#withoutData.delete(name);
      this.onReady(name);
    }
    // A founder that needs no quorum is ready before it knows the ID.
    for (const name of this.members)
      if (this.isIntact(name)) this.#clusterId ??= this.#site.nodeOf(name)?.clusterId ?? null;
    if (!this.honest.every((name) => this.isIntact(name))) return;
    this.isDisaster = false;
    this.#haveAllBeenReady = true;
  }

  #hasReturned(name: string, { epoch }: Stray): boolean {
    const { peers } = this.#site.nodeOf(name)!;
    // A member without its data has forgotten the stray's former self, and so cannot object.
    const canObject = (id: string): boolean => this.members.includes(id) && !this.#withoutData.has(id);
    const accepts = (id: string): boolean =>
      this.#site.nodeOf(id)?.isMember === true &&
      this.#site.nodeOf(id)!.health.members.some((member) => member.id === name && member.state === 'up');
    const meetsMember = peers.some(({ id, connected }) => connected && canObject(id) && accepts(id));
    return (meetsMember || this.members.length === 1) && this.#isInCluster(name, epoch);
  }

  /** Whether a record names a member's data directory, or another host has met it with an earlier one. */
  #hasWitness(name: string): boolean {
    const { world, names } = this.#site;
    const { own } = world.host(name).directory.ids;
    const hasMetAnother = (peer: string): boolean => (world.host(peer).directory.ids.others[name] ?? own) !== own;
    return storageIdIn(this.latest, name) !== null || names.some(hasMetAnother);
  }

  #isInCluster(name: string, since: number): boolean {
    const node = this.#site.nodeOf(name);
    if (node?.isMember !== true || node.epoch.number < since) return false;
    const known = this.#epochs.get(node.epoch.number);
    const clusterId = this.latest.clusterId ?? this.#clusterId;
    return known !== undefined && textOf(known) === textOf(node.epoch) && node.clusterId === clusterId;
  }
}

/** Returns the name of the host that runs a node's clone. */
export const cloneOf = (name: string): string => `${name}2`;

function differences(one: Epoch, other: Epoch): string {
  return differingFields(one, other)
    .map(([key, now, before]) => `${key} is ${now} instead of ${before}`)
    .join(', ');
}

/** Returns the name of each field that differs, its value in `other` and its value in `one`. */
function differingFields(one: Epoch, other: Epoch): readonly (readonly string[])[] {
  const fieldsOf = ({ config, members, ...rest }: Epoch): Record<string, unknown> => ({
    ...rest,
    members: members.map(({ id }) => id),
    ...(one.mechanism === other.mechanism && config),
  });
  const [first, second] = [fieldsOf(one), fieldsOf(other)];
  return Object.keys({ ...first, ...second })
    .map((key) => [key, JSON.stringify(second[key] ?? null), JSON.stringify(first[key] ?? null)])
    .filter(([, now, before]) => now !== before);
}
