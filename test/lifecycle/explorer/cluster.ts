/** @file The states of a cluster of hosts, the steps between them, and what must hold in each. */
import { hash } from 'node:crypto';
import { describeNonMember } from '../../../packages/runtime/network/src/peer/non-member.ts';
import type { Epoch } from '../../../packages/runtime/host/src/epoch/epoch.ts';
import { quorumOf } from '../../../packages/runtime/host/src/epoch/quorum.ts';
import { identifyEpoch } from '../../../packages/runtime/host/src/lifecycle/admission.ts';
import { foundingVoteOf } from '../../../packages/runtime/host/src/lifecycle/founding.ts';
import { clusterIdOf, isMemberOf } from '../../../packages/runtime/host/src/lifecycle/knowledge.ts';
import {
  apply,
  firstStart,
  genesisOf,
  isVoting,
  keyOf,
  messagesFor,
  restart,
  setLink,
  work,
  type Configuration,
  type Host,
} from './host.ts';

/** A `configure` keeps the members, and a `remove` drops the victim. An `old-disk` is a copy from the first epoch. */
export type Disturbance = 'crash' | 'lose-disk' | 'lose-host' | 'old-disk' | 'configure' | 'remove';

export interface Scenario {
  readonly mechanism: string;
  readonly size: number;
  /** Each of these happens at most once, at any time and in any order. */
  readonly disturbances: readonly Disturbance[];
  /** The hosts to which they can happen. The hosts differ only in their names, so one stands for all in one fault. */
  readonly victims: string;
  /** Whether messages between two hosts that are no victims arrive at once. That bounds the larger scenarios. */
  readonly hasFastLinks?: true;
  /** Whether the exploration includes the founding, with at most this many rounds of ballots. */
  readonly foundingRounds?: number;
}

/** A host that has been reached, with the results of the steps that have been tried on it. */
interface Known {
  readonly id: number;
  readonly host: Host;
  readonly results: Map<string, Known>;
  /** For each peer, a number that stands for the messages on their way to it. */
  readonly outgoing: Map<string, number>;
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
  readonly take: () => State;
}

const NAMES = 'abcd';
const GONE = 'connect ECONNREFUSED';

export class Cluster {
  readonly initial: State;
  readonly #scenario: Scenario;
  readonly #configuration: Configuration;
  readonly #known = new Map<string, Known>();
  readonly #numbers = new Map<string, number>();
  readonly #epochNumbers = new WeakMap<readonly Epoch[], number>();

  constructor(scenario: Scenario, descriptorOf: Configuration['descriptorOf']) {
    const names = NAMES.slice(0, scenario.size).split('');
    const members = names.map((id) => ({ id, address: '', weight: 1, publicKey: '' }));
    const configured = { number: 1, mechanism: scenario.mechanism, config: {}, members, featureVersion: 4 };
    this.#scenario = scenario;
    this.#configuration = { configured, descriptorOf };
    const hosts = names.map((name) => this.#intern(firstStart(name, this.#configuration)));
    const blank = { hosts, epochs: [configured], used: 0 };
    this.initial = scenario.foundingRounds === undefined ? this.#settle(blank) : blank;
  }

  keyOf({ hosts, epochs, used }: State): string {
    if (!this.#epochNumbers.has(epochs)) this.#epochNumbers.set(epochs, this.#numberOf(JSON.stringify(epochs)));
    return [used, this.#epochNumbers.get(epochs), ...hosts.map(({ id }) => id)].join();
  }

  /** Whether all members of the latest epoch vote in it, and no other host serves. */
  isWell({ hosts, epochs }: State): boolean {
    const latest = epochs.at(-1)!;
    return hosts.every(({ host: { name, node } }) =>
      isMemberOf(latest, name)
        ? node.phase.kind === 'voting' && node.epoch!.record.number === latest.number
        : node.phase.kind !== 'voting',
    );
  }

  isBeyondBounds({ hosts }: State): boolean {
    const { foundingRounds } = this.#scenario;
    return (
      foundingRounds !== undefined &&
      hosts.some(({ host }) => foundingVoteOf(host.node).promised.round > foundingRounds)
    );
  }

  /** Throws if a state breaks a promise. A host checks by itself that it never votes as its former self. */
  check({ hosts, epochs }: State): void {
    const ids = new Set(hosts.flatMap(({ host }) => (isVoting(host) ? clusterIdOf(host.node) : [])));
    if (ids.size > 1) throw new Error('members vote with different cluster IDs');
    for (const { host } of hosts)
      if (host.disk.exclusion !== null && isMemberOf(epochs.at(-1)!, host.name))
        throw new Error(`${host.name} is a member, but has stored that it is ${host.disk.exclusion.kind}`);
  }

  /** Returns the steps that are possible in a state. */
  *moves(state: State): Generator<Move> {
    const { hasFastLinks } = this.#scenario;
    for (const move of this.#singleMoves(state))
      yield hasFastLinks === true ? { ...move, take: () => this.#deliverFast(move.take()) } : move;
  }

  #deliverFast(before: State): State {
    const others = before.hosts.flatMap(({ host }, i) => (this.#scenario.victims.includes(host.name) ? [] : i));
    let state = before;
    for (const i of others)
      for (const j of others) if (isConnected(state.hosts[i]!, state.hosts[j]!)) state = this.#deliver(state, i, j);
    return state === before ? state : this.#deliverFast(state);
  }

  #deliver(state: State, i: number, j: number): State {
    const [known, peer] = [state.hosts[i]!, state.hosts[j]!];
    const [to, from] = [known.host.name, peer.host.name];
    const hear = (host: Host): Host =>
      apply(host, ...messagesFor(peer.host, to).map((message) => ({ kind: 'message', from, message }) as const));
    return this.#with(state, i, this.#change(known, `${from} ${this.#outgoing(peer, to)}`, hear));
  }

  *#singleMoves(state: State): Generator<Move> {
    for (const [i, known] of state.hosts.entries()) {
      const { name, tasks, node, proposal } = known.host;
      const local = (what: string, input: string, change: (host: Host) => Host): Move => ({
        name: `${name} ${what}`,
        isDisturbance: false,
        take: () => this.#with(state, i, this.#change(known, input, change)),
      });
      if (tasks.length > 0) yield local('does its next task', 'work', work);
      for (const [j, peer] of state.hosts.entries()) {
        if (i === j) continue;
        const from = peer.host.name;
        if (isConnected(known, peer))
          yield { name: `${name} hears from ${from}`, isDisturbance: false, take: () => this.#deliver(state, i, j) };
        else if (lists(known, peer))
          yield { name: `${name} calls ${from}`, isDisturbance: false, take: () => this.#call(state, i, j) };
      }
      const next = isVoting(known.host) ? state.epochs[node.epoch!.record.number] : undefined;
      if (next !== undefined)
        yield local(`decides epoch ${next.number}`, JSON.stringify(next), (host) =>
          apply(host, { kind: 'offered', entry: { genesis: genesisOf(next), offer: null } }),
        );
      if (proposal?.number === state.epochs.length + 1 && this.#hasQuorum(state))
        yield {
          name: `the members accept the readmission by ${name}`,
          isDisturbance: false,
          take: () => ({ ...state, epochs: [...state.epochs, proposal] }),
        };
      yield local('waits', 'tick', (host) => apply(host, { kind: 'tick' }));
    }
    for (const [bit, disturbance] of this.#scenario.disturbances.entries())
      if ((state.used & (1 << bit)) === 0)
        yield* this.#disturb({ ...state, used: state.used | (1 << bit) }, disturbance);
  }

  *#disturb(state: State, what: Disturbance): Generator<Move> {
    const latest = state.epochs.at(-1)!;
    for (const [i, { host }] of state.hosts.entries()) {
      if (!this.#scenario.victims.includes(host.name) || !isMemberOf(latest, host.name)) continue;
      const move = (take: () => State): Move => ({ name: `${what} ${host.name}`, isDisturbance: true, take });
      if (what === 'configure' || what === 'remove') {
        const members = latest.members.filter(({ id }) => what === 'configure' || id !== host.name);
        const asked = state.hosts.find(
          (one) => isVoting(one.host) && one.host.node.epoch!.record.number === latest.number,
        );
        const next = { ...latest, number: latest.number + 1, members };
        if (!this.#hasQuorum(state) || !this.#survives(state, next)) continue;
        yield move(() => ({ ...state, epochs: [...state.epochs, identifyEpoch(asked!.host.node, latest, next)] }));
      } else if (what === 'crash' || this.#survives(state, latest, host.name)) {
        // A copy of the present epoch is for the log marks to detect, which are not part of the state machine.
        if (what === 'old-disk' && (host.file?.epoch ?? 0) <= 1) continue;
        yield move(() => this.#restart(state, i, what));
      }
    }
  }

  #restart(state: State, i: number, what: Exclude<Disturbance, 'configure' | 'remove'>): State {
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
    const caller = state.hosts[i]!;
    const [from, to] = [caller.host.name, state.hosts[j]!.host.name];
    const record = caller.host.node.epoch?.record;
    const listedIn = record !== undefined && isMemberOf(record, to) ? record.number : 0;
    const call = { id: from, address: '', listedIn, clusterId: clusterIdOf(caller.host.node), isConnected: false };
    let callee = state.hosts[j]!;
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
    const hosts = state.hosts.with(i, this.#change(caller, `link ${to} ${problem}`, relink(to)));
    return {
      ...state,
      hosts: hosts.with(j, problem === null ? this.#change(callee, `link ${from} null`, relink(from)) : callee),
    };
  }

  #hasQuorum({ hosts, epochs }: State): boolean {
    const latest = epochs.at(-1)!;
    const voters = hosts.filter(({ host }) => isVoting(host) && host.node.epoch!.record.number === latest.number);
    return this.#isQuorum(latest, voters);
  }

  /** Whether the members that keep their data are a quorum, as the fault model demands. */
  #survives({ hosts }: State, epoch: Epoch, victim?: string): boolean {
    return this.#isQuorum(
      epoch,
      hosts.filter(({ host }) => host.name !== victim && host.votedIn > host.forgotten),
    );
  }

  #isQuorum(epoch: Epoch, hosts: readonly Known[]): boolean {
    const quorum = quorumOf(this.#configuration.descriptorOf(epoch.mechanism), epoch);
    return quorum.isMetBy(hosts.map(({ host }) => host.name));
  }

  /** Founds the cluster in one fixed order of steps. Time passes only when nothing else can happen. */
  #settle(blank: State): State {
    for (let state = blank; ;) {
      const key = this.keyOf(state);
      const moves = [...this.moves(state)].filter(({ isDisturbance }) => !isDisturbance);
      const inOrder = moves.sort((a, b) => Number(a.name.endsWith('waits')) - Number(b.name.endsWith('waits')));
      const next = inOrder
        .values()
        .map(({ take }) => take())
        .find((one) => this.keyOf(one) !== key);
      if (next === undefined) return state;
      state = next;
    }
  }

  #with(state: State, i: number, known: Known): State {
    return state.hosts[i] === known ? state : { ...state, hosts: state.hosts.with(i, known) };
  }

  /** Only a victim's disk is slow, because only a crash shows when a write was done. */
  #change(known: Known, input: string, change: (host: Host) => Host): Known {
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
      this.#known.set(key, { id: this.#known.size, host, results: new Map(), outgoing: new Map() });
    return this.#known.get(key)!;
  }

  #outgoing({ host, outgoing }: Known, to: string): number {
    if (!outgoing.has(to)) outgoing.set(to, this.#numberOf(JSON.stringify(messagesFor(host, to))));
    return outgoing.get(to)!;
  }

  #numberOf(text: string): number {
    if (!this.#numbers.has(text)) this.#numbers.set(text, this.#numbers.size);
    return this.#numbers.get(text)!;
  }
}

const lists = ({ host }: Known, peer: Known): boolean => host.links.some(({ id }) => id === peer.host.name);

function isConnected(one: Known, other: Known): boolean {
  const has = ({ host }: Known, peer: Known): boolean =>
    host.links.some(({ id, connected }) => connected && id === peer.host.name);
  return has(one, other) && has(other, one);
}
