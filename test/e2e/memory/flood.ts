/** @file Floods a cluster whose members have little memory, and throws if it does not bear that. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { ClientThread, type ThreadClient } from './client-thread.ts';
import { startCluster, type LimitedNode } from './cluster.ts';
import { clientsOf, type ListenerClient } from './listeners.ts';

const LARGE = 1_000_000;
const SMALL = 256;
/** A load lasts at least this long, and until the modest client has been served on every listener. */
const LOAD_MS = 2500;
/** The modest client begins this long after the greedy one's first answer or refusal, when the queues are full. */
const HEAD_START_MS = 1250;
const STARVED_MS = 60_000;
const BACKOFF_MS = 1000;

/** The refusals of the listeners, and how their clients report a connection that the node has closed. */
const RETRYABLE = /HS-2212|HS-2305|etcdserver: too many requests|HS-2213|ECONNRESET|EPIPE/;

/** The calls of one load, which go on until it is over. */
class Traffic {
  isOver = false;
  answered = 0;
  refused = 0;
  lastRefusal = 'none';
  readonly failures = new Set<string>();
  readonly #acknowledged: string[];
  static #lastKey = 0;

  constructor(acknowledged: string[]) {
    this.#acknowledged = acknowledged;
  }

  async write(client: Pick<ListenerClient, 'put'>, bytes: number): Promise<void> {
    const key = `written/${++Traffic.#lastKey}`;
    await client.put(key, bytes);
    this.#acknowledged.push(key);
  }

  repeat(inFlight: number, call: () => Promise<unknown>): void {
    const loop = async (): Promise<void> => {
      while (!this.isOver) await this.retry(call);
    };
    for (let i = 0; i < inFlight; i++) void loop();
  }

  async retry(call: () => Promise<unknown>): Promise<void> {
    while (!this.isOver) {
      try {
        await call();
        this.answered++;
        return;
      } catch (thrown) {
        const reason = `${(thrown as { code?: string }).code} ${String(thrown)}`;
        if (RETRYABLE.test(reason)) [this.refused, this.lastRefusal] = [this.refused + 1, reason];
        else if (!this.isOver) this.failures.add(reason);
        await sleep(BACKOFF_MS);
      }
    }
  }
}

type Load = (client: ListenerClient, traffic: Traffic) => void;

/** What the greedy client does on each listener of the leader and of a follower. */
const LOADS = {
  'large-writes': (client, traffic) =>
    traffic.repeat(client.isMultiplexed ? 64 : 24, () => traffic.write(client, LARGE)),
  'small-writes': (client, traffic) =>
    traffic.repeat(client.isMultiplexed ? 2000 : 24, () => traffic.write(client, SMALL)),
  'large-reads'(client, traffic) {
    traffic.repeat(client.isMultiplexed ? 200 : 24, () => client.list('large/'));
    traffic.repeat(2, () => client.put('large/1', LARGE, true));
  },
  unread(client, traffic) {
    traffic.repeat(1, () => client.put('large/1', LARGE));
    for (let i = 0; i < 8; i++) client.neglect('large/', 50);
  },
  connections(client, traffic) {
    let left = client.isMultiplexed ? 150 : 50;
    traffic.repeat(1, async () => {
      for (let i = 0; i < 5 && left > 0; i++, left--) client.neglect('none/', 4);
      await sleep(100);
    });
  },
  'catch-up': (client, traffic) => traffic.repeat(8, () => traffic.write(client, LARGE)),
} satisfies Record<string, Load>;

export type LoadName = keyof typeof LOADS;
export const ALL_LOADS = Object.keys(LOADS) as LoadName[];

interface Cluster {
  readonly nodes: readonly LimitedNode[];
  readonly flooded: readonly LimitedNode[];
  readonly acknowledged: string[];
  readonly modestThread: ClientThread;
}

function requireAlive(nodes: readonly LimitedNode[], when: string): void {
  for (const { id, group, process } of nodes) {
    assert.equal(group.kills, 0, `${id} ran out of memory during ${when}.`);
    assert.ok(process?.isRunning !== false, `${id} ended during ${when}:\n${process?.output()}`);
  }
}

/** Returns a line for the report. */
async function runLoad(name: LoadName, { nodes, flooded, acknowledged, modestThread }: Cluster): Promise<string> {
  using clients = new DisposableStack();
  const [greedy, modest] = [new Traffic(acknowledged), new Traffic(acknowledged)];
  clients.defer(() => [greedy, modest].forEach((traffic) => (traffic.isOver = true)));
  const unserved = new Set<string>();
  const visit = async (node: LimitedNode, client: ThreadClient): Promise<void> => {
    const place = `${client.name} of ${node.id}`;
    unserved.add(place);
    while (greedy.answered + greedy.refused === 0 && !greedy.isOver) await sleep(50);
    await sleep(HEAD_START_MS);
    const calls = [
      ...[SMALL, LARGE].map((bytes) => () => modest.write(client, bytes)),
      ...['none/', 'large/1'].map((prefix) => () => client.list(prefix)),
    ];
    await Promise.all(calls.map((call) => modest.retry(call)));
    unserved.delete(place);
  };
  for (const node of flooded)
    for (const client of await modestThread.clientsOf(node.as('modest'))) void visit(node, clients.use(client));
  for (const node of flooded)
    for (const client of clientsOf(node.as('greedy'))) LOADS[name](clients.use(client), greedy);

  const began = performance.now();
  let peaks = nodes.map(() => 0);
  while (unserved.size > 0 || performance.now() - began < LOAD_MS) {
    await sleep(50);
    peaks = nodes.map(({ group }, i) => Math.max(peaks[i]!, group.anonymousBytes >> 20));
    requireAlive(nodes, name);
    for (const failure of [...greedy.failures, ...modest.failures])
      assert.fail(`During ${name}: ${failure}\n${flooded[0]?.process?.output()}`);
    const starved = `The modest client starved at ${[...unserved].join()}. Its last refusal: ${modest.lastRefusal}`;
    assert.ok(performance.now() - began < STARVED_MS, starved);
  }
  const calls = `${greedy.answered} answered, ${greedy.refused} refused, ${modest.refused} of the modest client refused`;
  return `${name}: ${Math.round((performance.now() - began) / 1000)} s, ${calls}, peaks of ${peaks.join(', ')} MiB`;
}

/** Reads a full page on each of many connections, and leaves them open. */
async function readOnManyConnections(node: LimitedNode): Promise<void> {
  using clients = new DisposableStack();
  for (let i = 0; i < 25; i++) {
    const each = clientsOf(node.as('greedy')).map((client) => clients.use(client));
    await Promise.all(each.map((client) => client.list('large/')));
  }
}

async function keysAt(node: LimitedNode): Promise<Set<string>> {
  const keys = new Set<string>();
  for (let cursor: string | null = ''; cursor !== null;) {
    const text = await node.ask(`/v1/values?prefix=written/&keysOnly=true&limit=10000${cursor && `&cursor=${cursor}`}`);
    const page = JSON.parse(text) as { entries: { key: string }[]; next: string | null };
    for (const { key } of page.entries) keys.add(key);
    cursor = page.next;
  }
  return keys;
}

/** Waits until the node counts no more than the connections that ask it. */
async function untilFreed(node: LimitedNode): Promise<void> {
  const probe = async (): Promise<void> => {
    const used = (await node.ask('/metrics')).matchAll(/^hypersync_memory_used_bytes\S+ (\S+)/gm);
    const [requests, responses, connections = 0] = [...used].map(([, bytes]) => Number(bytes));
    assert.deepEqual({ requests, responses }, { requests: 0, responses: 0 });
    assert.ok(connections > 0 && connections < 500_000, `The connections still hold ${connections} bytes.`);
  };
  await node.process?.untilReady(probe, { intervalMs: 200, timeoutMs: STARVED_MS });
}

/** One member is down until the load `catch-up`. The report lists the leader's peak first, and that member's last. */
export async function flood(
  launcher: string,
  loads: readonly LoadName[],
  report: (line: string) => void,
): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const modestThread = cleanup.use(new ClientThread());
  const nodes = await startCluster(launcher, cleanup);
  // This also loads the code of each listener.
  for (const client of nodes.flatMap((node) => clientsOf(node.as('modest')))) {
    using _ = client;
    await client.put(`large/${client.isMultiplexed ? 1 : 2}`, LARGE);
  }
  const before = await nodes[0]!.leadership();
  nodes.sort((a, b) => Number(b.id === before.leader) - Number(a.id === before.leader));
  const cluster: Cluster = { nodes, flooded: nodes.slice(0, 2), acknowledged: [], modestThread };
  const absent = nodes[2]!;
  await absent.stop();
  report(`${before.leader} leads, and ${absent.id} is down`);

  for (const name of loads) {
    if (name === 'catch-up') await absent.start();
    report(await runLoad(name, cluster));
    for (const node of cluster.flooded) {
      await untilFreed(node);
      assert.deepEqual(await node.leadership(), before, `There was an election during ${name}.`);
    }
  }
  await readOnManyConnections(nodes[0]!);
  for (const node of nodes.filter(({ process }) => process !== null)) {
    await node.untilReady();
    const keys = await keysAt(node);
    assert.deepEqual(
      cluster.acknowledged.filter((key) => !keys.has(key)),
      [],
    );
    assert.deepEqual(await node.leadership(), before);
  }
  requireAlive(nodes, 'the last checks');
}
