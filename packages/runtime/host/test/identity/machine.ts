/** @file Runs the lifecycle's state machine of one node, without a runner. */
import type { Epoch } from '../../src/epoch/epoch.ts';
import { NO_CLUSTER_FILE, type RememberedCluster } from '../../src/datadir/cluster-file.ts';
import type { Effect } from '../../src/lifecycle/effects.ts';
import { initialState, type Link, type LoadedEpoch } from '../../src/lifecycle/state.ts';
import { step, type LifecycleEvent, type LifecycleMessage } from '../../src/lifecycle/step.ts';
import { TICK_MS } from '../../src/lifecycle/timeouts.ts';

const [HALF, THIRD] = [2, 3].map((denominator) => ({ numerator: 1, denominator }));
const DESCRIPTORS = {
  raft: { guarantee: 'total-order', capabilities: {}, faults: { model: 'crash', safety: HALF, liveness: HALF } },
  pbft: { guarantee: 'total-order', capabilities: {}, faults: { model: 'byzantine', safety: THIRD, liveness: THIRD } },
};
const descriptorOf = (mechanism: string) => DESCRIPTORS[mechanism as keyof typeof DESCRIPTORS] as never;

export const CLUSTER_ID = 'c'.repeat(32);
export const OWN = 'a'.repeat(32);

export function epochOf(number: number, ids: string, more: Partial<Epoch> = {}): Epoch {
  const members = ids.split('').map((id) => ({ id, address: '', weight: 1, publicKey: '' }));
  return { number, mechanism: 'pbft', config: {}, members, featureVersion: 4, clusterId: CLUSTER_ID, ...more };
}

interface Options {
  /** The names in the node's configuration that have never been members. */
  readonly newcomers?: readonly string[];
  readonly clusterFile?: RememberedCluster;
}

/** Starts node "a" in an epoch, connected to all other members. */
export function memberIn(epoch: Epoch, { newcomers = [], clusterFile }: Options = {}) {
  const others = epoch.members.map(({ id }) => id).filter((id) => id !== 'a');
  const identity = { clusterFile: NO_CLUSTER_FILE, rejoins: true, listensFirst: false };
  const configuredPeers = [...others, ...newcomers];
  const stored = { storageId: OWN, clusterId: CLUSTER_ID, foundingVote: null, lostIn: 0, replacedIdIn: null };
  const node = {
    state: initialState(
      {
        self: 'a',
        process: OWN,
        configured: epoch,
        configuredPeers,
        joins: false,
        identity,
        descriptorOf,
        defaultsOf: () => ({}),
      },
      { identity: stored, cluster: clusterFile ?? null, exclusion: null },
      { epoch: 0, storageIds: {} },
    ),
    now: 0,
    links: new Map<string, Link>(others.map((id) => [id, { id, connected: true, problem: null }])),
    effects: [] as Effect[],
    apply(event: LifecycleEvent) {
      const facts = { ...node.state.facts, now: node.now, links: [...node.links.values()], isRunning: true };
      const { next, effects } = step(node.state, event, facts, () => new Uint8Array(16).fill(0xee));
      node.state = next;
      node.effects.push(...effects);
    },
    enter(record: Epoch) {
      const digests = { recordDigest: `r${record.number}`, digest: `d${record.number}`, hasCheckpoint: false };
      const loaded: LoadedEpoch = {
        record,
        descriptor: descriptorOf(record.mechanism),
        logEpoch: record.number,
        hasRecords: true,
        hasBeenMember: (id) => id === 'removed' || others.includes(id),
        ...digests,
      };
      if (node.state.phase.kind !== 'starting') {
        node.apply({
          kind: 'offered',
          entry: { genesis: { epoch: record, transferred: { kind: 'nothing' } }, offer: null },
        });
        node.apply({ kind: 'stored' });
      }
      node.apply({ kind: 'loaded', epoch: record });
      node.apply({ kind: 'entered', epoch: loaded });
    },
    hears: (from: string, message: LifecycleMessage) => node.apply({ kind: 'message', from, message }),
    isAhead: (from: string, digest = 'later') => node.hears(from, { t: 'at', epoch: 9, digest, runs: true }),
    /** Connects a peer, or disconnects it with a problem. */
    link(id: string, problem: string | null) {
      const link = { id, connected: problem === null, problem };
      node.links.set(id, link);
      node.apply({ kind: 'link-changed', link });
    },
    /** Returns whether the node accepts the call of a node that it does not list. */
    isCalledBy(id: string, listedIn: number, clusterId: string | null = CLUSTER_ID) {
      node.apply({ kind: 'called', call: { id, address: '', listedIn, clusterId, isDuplicate: false } });
      const isAccepted = node.state.peers.get(id)?.callerAddress === '';
      if (isAccepted) node.link(id, null);
      return isAccepted;
    },
    passes(seconds: number) {
      for (const end = node.now + 1000 * seconds; node.now < end; node.apply({ kind: 'tick' })) node.now += TICK_MS;
    },
    downloads: () => node.effects.flatMap((effect) => (effect.kind === 'download' ? effect.digest : [])),
  };
  node.enter(epoch);
  return node;
}
