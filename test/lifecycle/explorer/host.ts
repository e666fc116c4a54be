/**
 * @file One host of the explorer: the product's state machine, with a model of its runner, disk and connections. A host
 * is plain data, so that equal ones can be recognized.
 */
import { NO_CLUSTER_FILE, type RememberedCluster } from '../../../packages/runtime/host/src/datadir/cluster-file.ts';
import type { Epoch, Genesis } from '../../../packages/runtime/host/src/epoch/epoch.ts';
import { withIdentity } from '../../../packages/runtime/host/src/epoch/identity.ts';
import type { Effect } from '../../../packages/runtime/host/src/lifecycle/effects.ts';
import { followsClusterFile, isMemberOf } from '../../../packages/runtime/host/src/lifecycle/knowledge.ts';
import { callersOf, handshakeOf } from '../../../packages/runtime/host/src/lifecycle/meeting.ts';
import {
  initialState,
  votes,
  type Lifecycle,
  type Link,
  type Memory,
  type Setup,
} from '../../../packages/runtime/host/src/lifecycle/state.ts';
import { step, type LifecycleEvent, type LifecycleMessage } from '../../../packages/runtime/host/src/lifecycle/step.ts';
import { mayBootstrap } from '../../../packages/runtime/host/src/lifecycle/switching.ts';

interface Disk extends Pick<Memory, 'identity' | 'exclusion'>, Pick<Lifecycle, 'seen'> {
  readonly latest: Epoch | null;
}

/** The work that the runner has queued. Each task is one write, or one result. */
type Task = 'save' | { readonly store: Epoch } | { readonly event: LifecycleEvent };

export interface Host {
  readonly name: string;
  /** How many processes and random IDs it has had. */
  readonly ids: number;
  readonly disk: Disk;
  readonly file: RememberedCluster | null;
  readonly node: Lifecycle;
  readonly links: readonly Link[];
  readonly tasks: readonly Task[];
  /** The latest message of each type that it has sent on each connection, in the order in which they arrive. */
  readonly sent: Readonly<Record<string, Partial<Record<LifecycleMessage['t'], LifecycleMessage>>>>;
  readonly isRetired: boolean;
  /** The epoch that it asks its peers to decide. */
  readonly proposal: Epoch | null;
  /** What only the oracle knows: the last epoch in which it has voted, and the last of which it has lost votes. */
  readonly votedIn: number;
  readonly forgotten: number;
}

type Draft = { -readonly [Field in keyof Host]: Host[Field] };

/** A host's configuration file. */
export type Configuration = Pick<Setup, 'configured' | 'descriptorOf' | 'joins'>;

/** A tick lets so much time pass that everything which waits is due. */
const LONG_MS = 1e7;
const MESSAGE_ORDER = ['handshake', 'identity', 'at', 'data-lost'] as const;

export const FOREIGN = { number: 9, clusterId: 'f'.repeat(32) };

export const genesisOf = (epoch: Epoch): Genesis => ({ epoch, transferred: { kind: 'nothing' } });

function newId(host: Draft): Uint8Array {
  return Uint8Array.from(
    { length: 16 },
    (_, i) => [host.name.codePointAt(0)!, i === 1 ? ++host.ids : 0][Math.min(i, 1)]!,
  );
}

function blankDisk(host: Draft): Disk {
  const storageId = Buffer.from(newId(host)).toString('hex');
  const identity = { storageId, clusterId: null, foundingVote: null, lostIn: 0, replacedIdIn: null };
  return { identity, exclusion: null, seen: { epoch: 0, storageIds: {} }, latest: null };
}

export function firstStart(name: string, configuration: Configuration): Host {
  const host = { name, ids: 0, file: null, votedIn: 0, forgotten: 0 } as Draft;
  host.disk = blankDisk(host);
  return start(host, configuration);
}

export type Fault = 'crash' | 'lose-disk' | 'lose-host' | { readonly oldDisk: Disk };

/** Crashes a host and starts it again. It is down for as long as the explorer gives it no step. */
export function restart(before: Host, fault: Fault): Host {
  const host: Draft = { ...before };
  if (fault !== 'crash') {
    host.disk = typeof fault === 'string' ? blankDisk(host) : fault.oldDisk;
    host.forgotten = host.votedIn;
  }
  if (fault === 'lose-host') host.file = null;
  return start(host, before.node.setup);
}

export function loseVotes(host: Host): Host {
  return apply({ ...host, forgotten: host.votedIn }, { kind: 'votes-lost' });
}

/** Lets a member of another cluster call, which has the same names and a later epoch. It stays connected. */
export function meetForeigner(before: Host): Host {
  const { setup } = before.node;
  const foreigner = { name: 'z', ids: 0, file: null, votedIn: 0, forgotten: 0 } as Draft;
  const members = [...setup.configured.members, { ...setup.configured.members[0]!, id: 'z' }];
  foreigner.disk = { ...blankDisk(foreigner), latest: { ...setup.configured, ...FOREIGN, members } };
  const messages = messagesFor(setLink(start(foreigner, setup), before.name, null), before.name);
  const call = { id: 'z', address: '', listedIn: FOREIGN.number, clusterId: FOREIGN.clusterId, isDuplicate: false };
  const host = setLink(apply(before, { kind: 'called', call }), 'z', null);
  return apply(host, ...messages.map((message) => ({ kind: 'message', from: 'z', message }) as const));
}

function start(host: Draft, { configured, descriptorOf, joins }: Configuration): Host {
  const { name: self, disk, file } = host;
  const clusterFile = { ...NO_CLUSTER_FILE, found: file, isWritable: true };
  const identity = { clusterFile, rejoins: true, listensFirst: false };
  const process = Buffer.from(newId(host)).toString('hex');
  const setup = {
    self,
    process,
    configured,
    configuredPeers: [],
    joins,
    identity,
    descriptorOf,
    defaultsOf: () => ({}),
  };
  const node = initialState(setup, { identity: disk.identity, cluster: file, exclusion: null }, disk.seen);
  Object.assign(host, { node, links: [], tasks: [], sent: {}, isRetired: false, proposal: null });
  dispatch(host, { kind: 'opened', stored: disk.latest && genesisOf(disk.latest), exclusion: disk.exclusion });
  const epoch = disk.latest ?? (mayBootstrap(host.node) ? configured : null);
  host.disk = { ...disk, latest: epoch };
  if (epoch !== null) dispatch(host, { kind: 'loaded', epoch });
  while (host.tasks.length > 0) runTask(host);
  dispatch(host, epoch === null ? { kind: 'started-without-epoch' } : entered(host, epoch));
  return host;
}

function entered({ node }: Host, record: Epoch): LifecycleEvent {
  const digest = JSON.stringify(record);
  const descriptor = node.setup.descriptorOf(record.mechanism);
  const hasBeenMember = (id: string): boolean => [node.setup.configured, record].some((one) => isMemberOf(one, id));
  const loaded = { record, descriptor, recordDigest: digest, digest, logEpoch: record.number };
  return { kind: 'entered', epoch: { ...loaded, hasCheckpoint: false, hasRecords: false, hasBeenMember } };
}

/** Returns the host after some events. Its queued work is left to `work`. */
export function apply(before: Host, ...events: readonly LifecycleEvent[]): Host {
  const host: Draft = { ...before };
  for (const event of events) dispatch(host, event);
  return host;
}

export function work(before: Host): Host {
  const host: Draft = { ...before };
  runTask(host);
  return host;
}

/** Connects the host to a peer that it lists, or disconnects it with a problem. */
export function setLink(before: Host, id: string, problem: string | null): Host {
  const link = { id, connected: problem === null, problem };
  if (!before.links.some((one) => one.id === id && one.problem !== problem)) return before;
  const { [id]: _lost, ...sent } = before.sent;
  const links = before.links.map((one) => (one.id === id ? link : one));
  return apply({ ...before, links, sent }, { kind: 'link-changed', link });
}

export function messagesFor({ sent }: Host, to: string): readonly LifecycleMessage[] {
  return MESSAGE_ORDER.flatMap((type) => sent[to]?.[type] ?? []);
}

export const isVoting = (host: Host): boolean => votes(host.node) && !host.isRetired;

function runTask(host: Draft): void {
  const [task, ...rest] = host.tasks;
  host.tasks = rest;
  if (task === 'save') {
    const { memory } = host.node;
    host.disk = { ...host.disk, identity: memory.identity, exclusion: memory.exclusion };
    host.file = memory.cluster;
    dispatch(host, { kind: 'saved', memory, hasFailed: false });
  } else if ('store' in task!) {
    host.disk = { ...host.disk, latest: task.store };
    dispatch(host, { kind: 'stored' });
    dispatch(host, { kind: 'loaded', epoch: task.store });
    host.tasks = ['save', { event: entered(host, task.store) }, ...host.tasks];
  } else dispatch(host, task!.event);
}

function dispatch(host: Draft, event: LifecycleEvent): void {
  if (event.kind === 'entered') Object.assign(host, { isRetired: false, proposal: null });
  const now = event.kind === 'tick' ? LONG_MS : 0;
  const facts = { ...host.node.facts, now, links: host.links, isRunning: !host.isRetired, isUnused: false };
  const { next, effects } = step(host.node, event, facts, () => newId(host));
  host.node = withoutTime(next, now);
  const followUps = effects.flatMap((effect) => carryOut(host, effect) ?? []);
  for (const followUp of followUps) dispatch(host, followUp);
  if (event.kind === 'entered') dispatch(host, { kind: 'mechanism-changed' });
  if (!isVoting(host)) return;
  const { number } = host.node.epoch!.record;
  if (number <= host.forgotten) throw new Error(`${host.name} votes in epoch ${number} as its former self`);
  host.votedIn = Math.max(host.votedIn, number);
}

function carryOut(host: Draft, effect: Effect): LifecycleEvent | undefined {
  const enqueue = (task: Task): undefined => void (host.tasks = [...host.tasks, task]);
  switch (effect.kind) {
    case 'send':
      return send(host, effect.to, effect.message as LifecycleMessage);
    case 'connect':
      return connect(host);
    case 'set-seen':
      return void (host.disk = { ...host.disk, seen: effect.seen });
    case 'save':
      return enqueue('save');
    case 'enter':
      return enqueue({ store: effect.entry.genesis.epoch });
    case 'sign':
      return { kind: 'signed', storageId: effect.storageId, signature: '' };
    case 'inspect-log':
      return enqueue({ event: { kind: 'inspected', result: 'dispensable' } });
    case 'download':
      return enqueue({ event: { kind: 'downloaded', genesis: genesisOf(JSON.parse(effect.digest) as Epoch) } });
    case 'retire':
      host.isRetired = true;
      return { kind: 'mechanism-changed' };
    case 'readmit': {
      const { clusterId, storageIds } = effect.readmission;
      const { record } = host.node.epoch!;
      host.proposal = withIdentity({ ...record, number: record.number + 1 }, { ...record, clusterId }, storageIds);
      return undefined;
    }
    case 'correct':
    case 'verify':
      throw new Error(`The explorer has no model of the effect ${effect.kind}.`);
    case 'greet':
    case 'set-identity':
    case 'cancel-download':
    case 'deliver-early':
    case 'report':
    case 'log':
      return undefined;
  }
}

function send(host: Draft, to: string, message: LifecycleMessage): undefined {
  if (host.links.some(({ id, connected }) => id === to && connected))
    host.sent = { ...host.sent, [to]: { ...host.sent[to], handshake: handshakeOf(host.node), [message.t]: message } };
  return undefined;
}

function connect(host: Draft): LifecycleEvent {
  const { node, name } = host;
  const { members } = node.epoch?.record ?? node.setup.configured;
  const wanted = [...callersOf(node), ...members, ...(followsClusterFile(node) ? node.memory.cluster!.members : [])];
  const peers = [...new Set(wanted.map(({ id }) => id))].filter((id) => id !== name).sort();
  const unconnected = { connected: false, problem: 'not connected' };
  host.links = peers.map((id) => host.links.find((link) => link.id === id) ?? { id, ...unconnected });
  host.sent = Object.fromEntries(Object.entries(host.sent).filter(([id]) => peers.includes(id)));
  return { kind: 'linked', peers };
}

/** Moves the clock back to 0, makes all that is past equally old, and drops what only limits a rate. */
function withoutTime(node: Lifecycle, now: number): Lifecycle {
  const shift = <T extends number | null>(time: T): T =>
    (time === null ? time : time < now ? -LONG_MS : time - now) as T;
  const peers = [...node.peers].sort(([a], [b]) => (a < b ? -1 : 1));
  const { founding, download } = node;
  return {
    ...node,
    facts: { ...node.facts, now: 0, links: [], isRunning: false },
    peers: new Map(
      peers.map(([id, peer]) => [
        id,
        {
          ...peer,
          aheadSince: shift(peer.aheadSince),
          refusalDueAt: shift(peer.refusalDueAt),
          duplicateUntil: shift(peer.duplicateUntil),
          request: peer.request && {
            ...peer.request,
            since: peer.request.state === 'settling' ? shift(peer.request.since) : -LONG_MS,
          },
          budget: { fullAt: -LONG_MS, storageId: '' },
          earlyHandshakes: peer.earlyHandshakes.filter(
            ({ epoch }) => epoch > (votes(node) ? node.epoch!.record.number : 0),
          ),
          // No host has a clone, so an earlier process never speaks again.
          processes: peer.processes.slice(-1),
          sentReport: null,
          announcedAt: -LONG_MS,
        },
      ]),
    ),
    founding: founding.isDone
      ? { ...founding, beganAt: 0, votedAt: 0 }
      : { ...founding, beganAt: shift(founding.beganAt), votedAt: shift(founding.votedAt) },
    download: download && { ...download, retryAt: shift(download.retryAt), attempts: 0 },
    asksUntil: null,
    connectedAt: 0,
    alarmsSeenAt: new Map(),
    waiting: { message: null, dueAt: 0 },
  };
}

const texts = new Map<string, number>();
const numbers = new WeakMap<object, number>();

/** Returns a number that is the same for equal values. Hosts share most of their parts, so it is rarely computed. */
function numberOf(value: object | null): number {
  if (value === null) return -1;
  let number = numbers.get(value);
  if (number === undefined) {
    const text = JSON.stringify(value, (key, part: unknown) => (key === 'error' || key === 'descriptor' ? null : part));
    number = texts.get(text) ?? texts.size;
    texts.set(text, number);
    numbers.set(value, number);
  }
  return number;
}

/** Returns a text that is the same for two hosts exactly if they behave the same from now on. */
export function keyOf(host: Host): string {
  const { node, disk, file, links, tasks, sent, proposal, ...own } = host;
  const { setup, facts: _, phase, epoch, memory, saved, seen, peers, ...rest } = node;
  const parts = [disk, file, links, tasks, proposal, setup, phase, epoch?.record ?? null, memory, saved, seen];
  const unsaved = [
    memory.identity !== saved.identity,
    memory.cluster !== saved.cluster,
    memory.exclusion !== saved.exclusion,
  ];
  const messages = Object.keys(sent)
    .sort()
    .map((to) => [to, ...messagesFor(host, to).map((message) => Object.values(message))]);
  const known = [...peers].map(([id, peer]) => [id, ...Object.values({ ...peer, report: numberOf(peer.report) })]);
  return JSON.stringify([own, rest, parts.map(numberOf), unsaved, messages, known]);
}
