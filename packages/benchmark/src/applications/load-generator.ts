/**
 * @file The load generator of the `applications` group. It is forked with the kind of client, and runs one `Order` at a
 * time.
 */
import { clientOf, type Contestant } from '../cluster/contestants.ts';
import { etcdConnection } from '../cluster/load-targets.ts';
import { requireSockets } from '../cluster/sockets.ts';
import { RoundTimer } from '../cluster/timing.ts';
import { EtcdClient } from './etcd-client.ts';
import { KubernetesMix } from './kubernetes.ts';
import { renewals } from './leases.ts';
import { LibraryClient } from './library-client.ts';
import { fill, pagedLists, wholeLists } from './lists.ts';
import type { Completed, Order } from './orders.ts';
import { SCENARIOS, type RowId, type Sizes } from './plan.ts';
import { RestClient } from './rest-client.ts';
import { currentRevision, type StoreClient } from './store-client.ts';
import { swaps } from './transactions.ts';
import { FanOut } from './watches.ts';
import type { Workload } from './workload.ts';

/** A round that takes this much longer than it should has lost a reply or an event. */
const OVERTIME_MS = 60_000;

type Target = ReturnType<Contestant['target']>;

const kind = process.argv[2] as Contestant['kind'];

/** The clients of one member. */
class Member {
  readonly address: string;
  readonly #folder: string | null;
  readonly #clients: StoreClient[] = [];
  #shared: StoreClient | undefined;

  constructor([address, folder]: Target) {
    this.address = address;
    this.#folder = folder;
  }

  get shared(): StoreClient {
    return (this.#shared ??= this.connect());
  }

  connect(): StoreClient {
    if (kind === 'etcd') return this.connectEtcd();
    if (kind === 'rest') return this.#keep(new RestClient(this.address));
    return this.#keep(new LibraryClient(clientOf([this.address], this.#folder!)));
  }

  connectEtcd(): EtcdClient {
    return this.#keep(new EtcdClient(etcdConnection(this.address, this.#folder)));
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }

  #keep<Client extends StoreClient>(client: Client): Client {
    this.#clients.push(client);
    return client;
  }
}

async function open(row: RowId, sizes: Sizes, member: Member): Promise<Workload> {
  const collection = { prefix: SCENARIOS[row].prefix ?? 'ordered/', keys: sizes.keys };
  switch (row) {
    case 'paged-list':
      return pagedLists(member.shared, collection);
    case 'whole-list':
    case 'scattered-list':
      return wholeLists(member.shared, collection);
    case 'watches': {
      const receiver = member.connect();
      return FanOut.open(member.shared, sizes.watches, () => receiver);
    }
    case 'watch-connections': {
      const fanOut = await FanOut.open(member.shared, sizes.connections, () => member.connect());
      requireSockets(member.address, sizes.connections);
      return fanOut;
    }
    case 'transactions':
      return swaps(member.connectEtcd());
    case 'leases':
      return renewals(member.connectEtcd());
    case 'kubernetes':
      return KubernetesMix.open(() => member.connectEtcd(), sizes.pods);
  }
}

async function runRound(workload: Workload, ms: number): Promise<Completed> {
  const overdue = Promise.withResolvers<never>();
  const alarm = setTimeout(() => overdue.reject(new Error('A reply or an event has not arrived.')), ms + OVERTIME_MS);
  const timer = new RoundTimer(ms);
  const writes = await Promise.race([workload.run(timer), overdue.promise]);
  clearTimeout(alarm);
  return { ...timer.result(), writes };
}

const members = new Map<string, Member>();
let workload: Workload | undefined;

async function perform(order: Order, target: Target): Promise<unknown> {
  const member = members.get(target[0]) ?? new Member(target);
  members.set(member.address, member);
  switch (order.action) {
    case 'fill':
      return fill(member.shared, order.collection);
    case 'open':
      workload = await open(order.row, order.sizes, member);
      return null;
    case 'run':
      return runRound(workload!, order.ms);
    case 'close':
      await workload?.finish?.();
      for (const used of members.values()) used.close();
      return members.clear();
    case 'revision':
      return currentRevision(member.shared);
  }
}

// A failed check is an unhandled rejection, which prints it and ends this process, and with it the run.
process.on(
  'message',
  (message: [Order, Target]) => void perform(...message).then((answer) => process.send!({ answer })),
);
process.on('disconnect', () => process.exit());
