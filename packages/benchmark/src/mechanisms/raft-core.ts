import type { ConsensusMechanism, Effects, Input, MechanismPlugin } from '@hypersync/interface';
import { pluginOf } from '../plugins.ts';
import { median, type BenchmarkRow } from '../result.ts';
import { buildEtcdRaft } from './etcd-raft.ts';

const NODES = ['a', 'b', 'c'];
/** Take the median of several rounds, because the machine may be shared. */
const ROUNDS = 7;
const PROPOSALS = 50_000;
/** The number of proposals before the measurement, which lets V8 compile all the code. */
const WARM_UP = 200_000;
const VALUE = new Uint8Array(16);
const GOAL = 100_000;
/** The number of entries between snapshots. Without snapshots, the log would only grow. */
const COMPACT_EVERY = 5000;

type G = 'total-order';

/**
 * Compares the raft core with etcd's library: three nodes in one process, no disk or network, and each proposal applied
 * on all three before the next. Only ours serializes messages. etcd's library does not deduplicate retries, so ours is
 * measured with and without a session.
 */
export async function raftCoreRows(): Promise<readonly BenchmarkRow[]> {
  const plugin = (await pluginOf('raft')) as MechanismPlugin<G>;
  const [plain, withSessions] = [new Trio(plugin, 0), new Trio(plugin, 1)];
  const etcd = buildEtcdRaft();
  for (const trio of [plain, withSessions]) trio.propose(WARM_UP);
  const rounds = Array.from({ length: ROUNDS }, () => ({
    ours: perSecond(plain),
    inSession: perSecond(withSessions),
    theirs: etcd?.(PROPOSALS, WARM_UP, VALUE.length) ?? Number.NaN,
  }));
  const ours = median(rounds.map((round) => round.ours));
  const peer = {
    name: "etcd's library",
    value: median(rounds.map(({ theirs }) => theirs)),
    ratio: median(rounds.map((round) => round.ours / round.theirs)),
  };
  const row = { group: 'raft', unit: 'per CPU s' };
  const budget = { words: `at least ${GOAL}`, met: ours >= GOAL };
  const inSession = median(rounds.map((round) => round.inSession));
  return [
    { ...row, what: 'core, three nodes, no disk, batches of one', ours, peer: etcd === null ? null : peer, budget },
    {
      ...row,
      what: 'core with a session, which deduplicates retries',
      ours: inSession,
      peer: null,
      budget: null,
    },
  ];
}

/** Proposals per second of processor time. */
function perSecond(trio: Trio): number {
  const start = process.cpuUsage();
  trio.propose(PROPOSALS);
  const { user, system } = process.cpuUsage(start);
  return PROPOSALS / ((user + system) / 1e6);
}

interface ClusterMessage {
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array;
}

class Trio {
  readonly #nodes: readonly ConsensusMechanism<G>[];
  readonly #ids = new Map(NODES.map((id, index) => [id, index]));
  readonly #messages: ClusterMessage[] = [];
  #sent = 0;
  #now = 0;
  #ticket = 0;
  #applied = [0, 0, 0];
  #committed = 0;
  readonly #leader: number;
  readonly #session: number;

  /** @param session The session of all proposals. The mechanism interface uses 0 for proposals without a session. */
  constructor(plugin: MechanismPlugin<G>, session: number) {
    this.#session = session;
    const members = NODES.map((id) => ({ id, weight: 1 }));
    this.#nodes = NODES.map((self, index) =>
      plugin.create({ self, members, epoch: 1, seed: index + 1, now: 0, config: {}, applied: 0 }, new Map()),
    );
    while (!this.#nodes.some((node) => node.status().role === 'leader')) {
      this.#now += 50_000;
      for (const index of this.#nodes.keys()) this.#step(index, { t: 'time' });
      this.#settle();
    }
    this.#leader = this.#nodes.findIndex((node) => node.status().role === 'leader');
  }

  propose(count: number): void {
    const before = this.#committed;
    for (let i = 0; i < count; i++) {
      this.#now += 10; // At 100,000 proposals a second, heartbeats keep their real share of the work.
      const due = this.#nodes[this.#leader]!.nextDeadline();
      if (due !== null && due <= this.#now) this.#step(this.#leader, { t: 'time' });
      const op = { kind: 'append', value: VALUE } as const;
      const ticket = ++this.#ticket;
      this.#step(this.#leader, { t: 'propose', ticket, op, session: this.#session, sequence: ticket });
      this.#settle();
    }
    if (this.#committed - before !== count) throw new TypeError(`${this.#committed - before} of ${count} committed`);
  }

  #settle(): void {
    for (let next = 0; next < this.#sent; next++) {
      const { from, to, bytes } = this.#messages[next]!;
      this.#step(to, { t: 'message', from: NODES[from]!, bytes });
    }
    this.#sent = 0;
  }

  /** Steps a node and reports its writes as durable immediately. */
  #step(index: number, input: Input<G>): void {
    const node = this.#nodes[index]!;
    let effects = node.step(this.#now, [input]);
    this.#absorb(index, effects);
    while (effects.persist.length > 0) {
      effects = node.step(this.#now, [{ t: 'durable', token: effects.persist.at(-1)!.token }]);
      this.#absorb(index, effects);
    }
  }

  /** Uses plain loops and reuses message slots to keep the harness overhead low. */
  #absorb(index: number, { send, resolve, deliver }: Effects<G>): void {
    for (let i = 0; i < send.length; i++)
      this.#messages[this.#sent++] = { from: index, to: this.#ids.get(send[i]!.to)!, bytes: send[i]!.bytes };
    for (let i = 0; i < resolve.length; i++) if (resolve[i]!.outcome.kind === 'committed') this.#committed++;
    if (deliver.length === 0) return;
    const applied = (this.#applied[index] = deliver.at(-1)!.position.index);
    if (applied % COMPACT_EVERY === 0)
      this.#nodes[index]!.step(this.#now, [{ t: 'compact', index: applied, state: VALUE }]);
  }
}
