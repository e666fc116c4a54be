/** @file The states of a cluster of hosts, the steps between them, and what must hold in each. */
import { hash } from 'node:crypto';
import { describeNonMember } from '../../../packages/runtime/network/src/peer/non-member.ts';
import type { Epoch } from '../../../packages/runtime/host/src/epoch/epoch.ts';
import type { IdentityReport } from '../../../packages/runtime/host/src/epoch/identity.ts';
import { quorumOf } from '../../../packages/runtime/host/src/epoch/quorum.ts';
import { commitsLocally } from '../../../packages/runtime/host/src/epoch-kinds/kind-of.ts';
import { identifyEpoch } from '../../../packages/runtime/host/src/lifecycle/admission.ts';
import { foundingVoteOf } from '../../../packages/runtime/host/src/lifecycle/founding-vote.ts';
import { clusterIdOf, isMemberOf } from '../../../packages/runtime/host/src/lifecycle/knowledge.ts';
import { updatePeer } from '../../../packages/runtime/host/src/lifecycle/peer.ts';
import {
  apply,
  firstStart,
  FOREIGN,
  genesisOf,
  isVoting,
  keyOf,
  loseVotes,
  meetForeigner,
  messagesFor,
  restart,
  setLink,
  work,
  type Configuration,
  type Host,
} from './host.ts';

/**
 * A `configure` keeps the members, a `remove` drops the victim, and an `add` admits a blank host with the next name. An
 * `old-disk` is a copy from the first epoch. With `lose-votes`, the log marks find that the victim's log is too short.
 * A `foreign-call` or `foreign-refusal` comes from another cluster in a later epoch.
 */
export type Disturbance = Restart | Change | 'lose-votes' | 'foreign-call' | 'foreign-refusal';

type Restart = 'crash' | 'lose-disk' | 'lose-host' | 'old-disk';
type Change = 'configure' | 'remove' | 'add';

export interface Scenario {
  readonly mechanism: string;
  readonly size: number;
  /** Each of these happens at most once, at any time and in any order. */
  readonly disturbances: readonly Disturbance[];
  /** The hosts to which they can happen. The hosts differ only in their names, so one stands for all in one fault. */
  readonly victims: string;
  /** Whether messages between two hosts that are no victims arrive at once. That bounds the larger scenarios. */
  readonly hasFastLinks?: true;
  /** The hosts whose messages to and from a victim arrive at once too. */
  readonly fastHosts?: string;
  /** Whether the exploration includes the founding, with at most this many rounds of ballots. */
  readonly foundingRounds?: number;
}

/** A host that has been reached, with the results of the steps that have been tried on it. */
interface Known {
  readonly id: number;
  readonly host: Host;
  readonly results: Map<string | number, Known>;
  /** For each peer, a number that stands for the messages on their way to it. */
  readonly outgoing: number[];
  /** A bit for each peer that it lists, and for each to which it is connected. */
  readonly listed: number;
  readonly connected: number;
  /** The epoch in which it votes; 0 if none. */
  readonly votesIn: number;
  readonly clusterId: string | null;
  readonly round: number;
}

export interface State {
  readonly hosts: readonly Known[];
  /** The epochs that have been decided. The mechanism is modelled as an oracle that needs a quorum. */
  readonly epochs: readonly Epoch[];
  /** A bit for each disturbance that has happened. */
  readonly used: number;
}

export interface Move {
  readonly name: string;
  readonly isDisturbance: boolean;
  readonly take: (state: State) => State | null;
}

const NAMES = 'abcdez';
const GONE = 'connect ECONNREFUSED';

const memberNamed = (id: string) => ({ id, address: '', weight: 1, publicKey: '' });

export class Cluster {
  readonly initial: State;
  /** All steps. `take` returns null if its step is not possible in a state, or changes nothing. */
  readonly moves: readonly Move[];
  readonly #scenario: Scenario;
  readonly #configuration: Configuration;
  /** The pairs of hosts between which messages arrive at once. */
  readonly #fastLinks: readonly (readonly [number, number])[];
  readonly #known = new Map<string, Known>();
  readonly #numbers = new Map<string, number>();
  readonly #epochNumbers = new WeakMap<readonly Epoch[], number>();
  readonly #calls = new Map<number, readonly [caller: Known, callee: Known]>();

  constructor(scenario: Scenario, descriptorOf: Configuration['descriptorOf']) {
    const { size, disturbances, victims, hasFastLinks, fastHosts = '' } = scenario;
    const members = NAMES.slice(0, size).split('').map(memberNamed);
    const configured = { number: 1, mechanism: scenario.mechanism, config: {}, members, featureVersion: 5 };
    this.#scenario = scenario;
    this.#configuration = { configured, descriptorOf, joins: false };
    const all = Array.from({ length: size + disturbances.filter((one) => one === 'add').length }, (_, i) => i);
    const links = all.flatMap((i) => all.filter((j) => j !== i).map((j) => [i, j] as const));
    const touches = (link: readonly number[], names: string): boolean => link.some((i) => names.includes(NAMES[i]!));
    this.#fastLinks = links.filter((link) => (touches(link, victims) ? touches(link, fastHosts) : hasFastLinks));
    this.moves = [...all.flatMap((i) => this.#movesOf(i, all)), ...this.#disturbances()];
    const hosts = members.map(({ id }) => this.#intern(firstStart(id, this.#configuration)));
    const blank = { hosts, epochs: [configured], used: 0 };
    this.initial = scenario.foundingRounds === undefined ? this.#settle(blank) : blank;
  }

  keyOf({ hosts, epochs, used }: State): string {
    const number = this.#numberOfEpochs(epochs);
    const codes = [used, number >>> 16, number];
    for (const { id } of hosts) codes.push(id >>> 16, id);
    return String.fromCharCode(...codes);
  }

  /** Whether all members of the latest epoch vote in it and know the cluster's ID, and no other host serves. */
  isWell({ hosts, epochs }: State): boolean {
    const latest = epochs.at(-1)!;
    return hosts.every(({ host: { name, node }, clusterId }) =>
      isMemberOf(latest, name)
        ? node.phase.kind === 'voting' && node.epoch!.record.number === latest.number && clusterId !== null
        : node.phase.kind !== 'voting',
    );
  }

  isBeyondBounds({ hosts }: State): boolean {
    const { foundingRounds = Number.POSITIVE_INFINITY } = this.#scenario;
    return hosts.some(({ round }) => round > foundingRounds);
  }

  /** Throws if a state breaks a promise. A host checks by itself that it never votes as its former self. */
  check({ hosts, epochs }: State): void {
    // A founder that needs no quorum votes before it knows the ID.
    const voters = hosts.filter(
      ({ host, votesIn, clusterId }) =>
        votesIn > 0 && (clusterId !== null || !commitsLocally(host.node.epoch!.descriptor)),
    );
    if (voters.some(({ clusterId }) => clusterId !== voters[0]!.clusterId))
      throw new Error('members vote with different cluster IDs');
    for (const { host, votesIn } of hosts) {
      if (host.disk.exclusion !== null && isMemberOf(epochs.at(-1)!, host.name))
        throw new Error(`${host.name} is a member, but has stored that it is ${host.disk.exclusion.kind}`);
      if (votesIn === 0 || host.node.phase.kind !== 'voting') continue;
      if (host.file?.epoch !== votesIn) throw new Error(`${host.name} serves ahead of its cluster file`);
      if (votesIn <= (host.disk.exclusion?.epoch ?? 0)) throw new Error(`${host.name} serves after its removal`);
    }
  }

  #move(name: string, isDisturbance: boolean, step: Move['take']): Move {
    const take = (state: State): State | null => {
      const next = step(state);
      return next === null || next === state ? null : this.#deliverFast(next);
    };
    return { name, isDisturbance, take };
  }

  #movesOf(i: number, all: readonly number[]): readonly Move[] {
    const name = NAMES[i]!;
    const move = (what: string, step: (state: State, known: Known) => State | null): Move =>
      this.#move(`${name} ${what}`, false, (state) => (i < state.hosts.length ? step(state, state.hosts[i]!) : null));
    const withPeer = (j: number): readonly Move[] => [
      move(`hears from ${NAMES[j]}`, (state) => this.#deliver(state, i, j)),
      move(`calls ${NAMES[j]}`, (state, { listed }) =>
        j < state.hosts.length && has(listed, j) && !isConnected(state, i, j) ? this.#call(state, i, j) : null,
      ),
    ];
    return [
      move('does its next task', (state, { host }) =>
        host.tasks.length > 0 ? this.#local(state, i, 'work', work) : null,
      ),
      ...all.filter((j) => j !== i).flatMap(withPeer),
      move('decides the next epoch', (state, { votesIn }) => {
        const next = votesIn > 0 ? state.epochs[votesIn] : undefined;
        if (next === undefined) return null;
        const offer = { kind: 'offered', entry: { genesis: genesisOf(next), offer: null } } as const;
        return this.#local(state, i, this.#numberOfEpochs(state.epochs), (host) => apply(host, offer));
      }),
      move('has its readmission accepted', (state, { host: { proposal } }) =>
        proposal?.number === state.epochs.length + 1 && this.#hasQuorum(state)
          ? { ...state, epochs: [...state.epochs, proposal] }
          : null,
      ),
      move('waits', (state) => this.#local(state, i, 'tick', tick)),
    ];
  }

  #deliverFast(before: State): State {
    let state = before;
    for (const [i, j] of this.#fastLinks) state = this.#deliver(state, i, j);
    return state === before ? state : this.#deliverFast(state);
  }

  #deliver(state: State, i: number, j: number): State {
    if (!isConnected(state, i, j)) return state;
    const [peer, to, from] = [state.hosts[j]!, NAMES[i]!, NAMES[j]!];
    peer.outgoing[i] ??= this.#numberOf(JSON.stringify([from, messagesFor(peer.host, to)]));
    return this.#local(state, i, peer.outgoing[i], (host) =>
      apply(host, ...messagesFor(peer.host, to).map((message) => ({ kind: 'message', from, message }) as const)),
    );
  }

  #disturbances(): readonly Move[] {
    const { disturbances, victims } = this.#scenario;
    return disturbances.flatMap((what, bit) =>
      (what === 'add' || what === 'configure' ? [''] : victims.split('')).map((victim) =>
        this.#move(`${what} ${victim}`.trim(), true, (state) =>
          has(state.used, bit) ? null : this.#disturb({ ...state, used: state.used | (1 << bit) }, what, victim),
        ),
      ),
    );
  }

  #disturb(state: State, what: Disturbance, victim: string): State | null {
    const latest = state.epochs.at(-1)!;
    const i = NAMES.indexOf(victim);
    if (what === 'crash') return i < state.hosts.length ? this.#restart(state, i, what) : null;
    if (victim !== '' && !isMemberOf(latest, victim)) return null;
    if (what === 'configure' || what === 'remove' || what === 'add') return this.#changeEpoch(state, what, victim);
    if (what === 'foreign-call') return this.#local(state, i, what, meetForeigner);
    if (what === 'foreign-refusal') return this.#refuseFromAbroad(state, i);
    if (!this.#survives(state, latest, victim)) return null;
    const { host, votesIn } = state.hosts[i]!;
    if (what === 'lose-votes') return votesIn > 0 ? this.#local(state, i, what, loseVotes) : null;
    return what === 'old-disk' && (host.file?.epoch ?? 0) <= 1 ? null : this.#restart(state, i, what);
  }

  #changeEpoch(state: State, what: Change, victim: string): State | null {
    const latest = state.epochs.at(-1)!;
    const staying = { ...latest, number: latest.number + 1, members: latest.members.filter(({ id }) => id !== victim) };
    if (!this.#hasQuorum(state) || !this.#survives(state, staying)) return null;
    const { node } = state.hosts.find(({ votesIn }) => votesIn === latest.number)!.host;
    if (what !== 'add') return { ...state, epochs: [...state.epochs, identifyEpoch(node, latest, staying)] };

    const name = NAMES[state.hosts.length]!;
    const members = [...latest.members, memberNamed(name)];
    const configured = { ...this.#configuration.configured, members };
    const joiner = firstStart(name, { ...this.#configuration, configured, joins: true });
    // The member that is asked has had the new host's report during the preflight.
    const asked = { ...node };
    updatePeer(asked, name, { report: { storageId: joiner.disk.identity.storageId } as IdentityReport });
    const epochs = [...state.epochs, identifyEpoch(asked, latest, { ...staying, members })];
    return { ...state, hosts: [...state.hosts, this.#intern(joiner)], epochs };
  }

  /** For one call, a host of another cluster has the address of the first member. */
  #refuseFromAbroad(state: State, i: number): State {
    const name = NAMES[i]!;
    const refusal = `HS-2205: ${describeNonMember('a', name, FOREIGN.number, FOREIGN.clusterId)}`;
    const cut = this.#local(state, 0, `lost ${name}`, (host) => setLink(host, name, GONE));
    return this.#local(cut, i, refusal, (host) => setLink(host, 'a', refusal));
  }

  #restart(state: State, i: number, what: Restart): State {
    const fault = what === 'old-disk' ? { oldDisk: this.initial.hosts[i]!.host.disk } : what;
    const { name } = state.hosts[i]!.host;
    const hosts = state.hosts.map((known, j) =>
      i === j
        ? this.#change(known, what, (host) => restart(host, fault))
        : this.#change(known, `lost ${name}`, (host) => setLink(host, name, GONE)),
    );
    return { ...state, hosts };
  }

  #call(state: State, i: number, j: number): State {
    const key = state.hosts[i]!.id * 2 ** 24 + state.hosts[j]!.id;
    if (!this.#calls.has(key)) this.#calls.set(key, this.#answer(state.hosts[i]!, state.hosts[j]!));
    const [caller, callee] = this.#calls.get(key)!;
    return withHost(withHost(state, i, caller), j, callee);
  }

  #answer(caller: Known, called: Known): readonly [Known, Known] {
    const [from, to] = [caller.host.name, called.host.name];
    const record = caller.host.node.epoch?.record;
    const listedIn = record !== undefined && isMemberOf(record, to) ? record.number : 0;
    const call = { id: from, address: '', listedIn, clusterId: clusterIdOf(caller.host.node), isDuplicate: false };
    let callee = called;
    if (!lists(callee, caller))
      callee = this.#change(callee, JSON.stringify(call), (host) => apply(host, { kind: 'called', call }));
    const { node } = callee.host;
    const refusal = describeNonMember(to, from, node.epoch?.record.number, clusterIdOf(node) ?? undefined);
    const problem = lists(callee, caller) ? null : `HS-2205: ${refusal}`;
    // A connection that only one end still has is closed first.
    const relink = (id: string) => (host: Host) =>
      setLink(
        host.links.some((link) => link.id === id && link.connected) ? setLink(host, id, GONE) : host,
        id,
        problem,
      );
    return [
      this.#change(caller, `link ${to} ${problem}`, relink(to)),
      problem === null ? this.#change(callee, `link ${from} null`, relink(from)) : callee,
    ];
  }

  #hasQuorum({ hosts, epochs }: State): boolean {
    const latest = epochs.at(-1)!;
    return this.#isQuorum(
      latest,
      hosts.filter(({ votesIn }) => votesIn === latest.number),
    );
  }

  /** Whether the members that keep their data are a quorum, as the fault model demands. */
  #survives({ hosts }: State, epoch: Epoch, victim?: string): boolean {
    return this.#isQuorum(
      epoch,
      hosts.filter(({ host }) => host.name !== victim && host.votedIn > host.forgotten),
    );
  }

  /** Under a mechanism that needs no quorum, a majority ends an epoch. */
  #isQuorum(epoch: Epoch, hosts: readonly Known[]): boolean {
    const descriptor = this.#configuration.descriptorOf(epoch.mechanism);
    const names = hosts.map(({ host }) => host.name).filter((name) => isMemberOf(epoch, name));
    if (commitsLocally(descriptor)) return 2 * names.length > epoch.members.length;
    return quorumOf(descriptor, epoch).isMetBy(names);
  }

  /** Founds the cluster in one fixed order of steps. Time passes only when nothing else can happen. */
  #settle(blank: State): State {
    const moves = this.moves.filter(({ isDisturbance }) => !isDisturbance);
    moves.sort((a, b) => Number(a.name.endsWith('waits')) - Number(b.name.endsWith('waits')));
    for (let state = blank; ;) {
      const key = this.keyOf(state);
      const next = moves
        .values()
        .map(({ take }) => take(state))
        .find((one) => one !== null && this.keyOf(one) !== key);
      if (next == null) return state;
      state = next;
    }
  }

  #local(state: State, i: number, input: string | number, change: (host: Host) => Host): State {
    return withHost(state, i, this.#change(state.hosts[i]!, input, change));
  }

  /** Only a victim's disk is slow, because only a crash shows when a write was done. */
  #change(known: Known, input: string | number, change: (host: Host) => Host): Known {
    let result = known.results.get(input);
    if (result === undefined) {
      let host = change(known.host);
      if (!this.#scenario.victims.includes(host.name)) while (host.tasks.length > 0) host = work(host);
      known.results.set(input, (result = this.#intern(host)));
    }
    return result;
  }

  #intern(host: Host): Known {
    const key = hash('sha1', keyOf(host), 'base64');
    if (!this.#known.has(key))
      this.#known.set(key, {
        id: this.#known.size,
        host,
        results: new Map(),
        outgoing: [],
        listed: bitsOf(host.links),
        connected: bitsOf(host.links.filter(({ connected }) => connected)),
        votesIn: isVoting(host) ? host.node.epoch!.record.number : 0,
        clusterId: clusterIdOf(host.node),
        round: foundingVoteOf(host.node).promised.round,
      });
    return this.#known.get(key)!;
  }

  #numberOfEpochs(epochs: readonly Epoch[]): number {
    if (!this.#epochNumbers.has(epochs)) this.#epochNumbers.set(epochs, this.#numberOf(JSON.stringify(epochs)));
    return this.#epochNumbers.get(epochs)!;
  }

  #numberOf(text: string): number {
    if (!this.#numbers.has(text)) this.#numbers.set(text, this.#numbers.size);
    return this.#numbers.get(text)!;
  }
}

const tick = (host: Host): Host => apply(host, { kind: 'tick' });
const has = (bits: number, i: number): boolean => (bits & (1 << i)) !== 0;
const bitsOf = (links: Host['links']): number => links.reduce((bits, { id }) => bits | (1 << NAMES.indexOf(id)), 0);
const lists = ({ listed }: Known, peer: Known): boolean => has(listed, NAMES.indexOf(peer.host.name));

function isConnected({ hosts }: State, i: number, j: number): boolean {
  return Math.max(i, j) < hosts.length && has(hosts[i]!.connected, j) && has(hosts[j]!.connected, i);
}

function withHost(state: State, i: number, known: Known): State {
  if (state.hosts[i] === known) return state;
  const hosts = state.hosts.slice();
  hosts[i] = known;
  return { hosts, epochs: state.epochs, used: state.used };
}
