/** @file The operation with which each mechanism is measured. */
import { randomBytes, randomInt, randomUUID } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import type { Client } from '@hypersync/client';
import { usageOf, type MechanismSource } from '@hypersync/manifest';
import { FEW_KEYS, VALUE_BYTES } from '../cluster/client-process.ts';
import { keyAt } from '../cluster/data/keys.ts';
import { MECHANISM_IDS, MECHANISMS } from '../cluster/systems.ts';
import type { RunningCluster } from './running-cluster.ts';

export const OPERATION_KINDS = ['Ordered put', 'Quorum put', 'Local put', 'Local publication', 'Agreement'] as const;

/** The operation that a mechanism is measured with, and the check that it replicates. */
export interface Operation {
  readonly kind: (typeof OPERATION_KINDS)[number];
  /** The operations in flight under full load. */
  readonly depth: number;
  /** The operations after which the memory of a node with little data is measured. */
  readonly lightCount: number;
  readonly run: () => Promise<unknown>;
  /** Waits until one more operation has reached every member, and throws if it does not. */
  readonly check: () => Promise<unknown>;
}

const WRITES = { depth: 64, lightCount: 2000 };
const VALUE = randomBytes(VALUE_BYTES);
const SPREAD_LIMIT_MS = 60_000;
const POLL_MS = 50;

/** Chooses the operation that suits a mechanism's guarantee, and binds it to a running cluster. */
export async function operationOf(cluster: RunningCluster, mechanism: MechanismSource): Promise<Operation> {
  const clients = cluster.store.processes.map((_, memberIndex) => cluster.client(memberIndex));
  if (mechanism.guarantee === 'approximate') return agreement(clients, Number(mechanism.defaults['dimension']));
  if (!usageOf(mechanism).operations.includes('put')) return publication(clients);
  const hasStableLeader = MECHANISM_IDS.some((id) => id === mechanism.id && MECHANISMS[id].leadership === 'stable');
  return put(cluster.client(hasStableLeader ? await cluster.store.leader() : 0), clients, mechanism);
}

function put({ kv }: Client, clients: readonly Client[], { guarantee }: MechanismSource): Operation {
  const unordered = guarantee === 'register' ? 'Quorum put' : 'Local put';
  return {
    ...WRITES,
    kind: guarantee === 'total-order' ? 'Ordered put' : unordered,
    run: () => kv.put(keyAt(randomInt(FEW_KEYS)), VALUE),
    async check() {
      const key = randomUUID();
      await kv.put(key, VALUE);
      return untilAll(clients, async (client) => (await client.kv.get(key)) !== undefined);
    },
  };
}

async function untilAll(clients: readonly Client[], isDone: (client: Client) => Promise<boolean>): Promise<void> {
  const deadline = performance.now() + SPREAD_LIMIT_MS;
  while ((await Promise.all(clients.map(isDone))).includes(false)) {
    if (performance.now() > deadline) throw new Error('An operation has not reached every member.');
    await setTimeout(POLL_MS);
  }
}

function publication(clients: readonly Client[]): Operation {
  const { gossip } = clients[0]!;
  return {
    ...WRITES,
    kind: 'Local publication',
    run: () => gossip.publish(VALUE),
    async check() {
      const [text, signal] = [randomUUID(), AbortSignal.timeout(SPREAD_LIMIT_MS)];
      const subscriptions = clients.map((client) => client.gossip.subscribe({ from: 'now', signal }));
      await Promise.all(subscriptions.map((pages) => pages.next()));
      await gossip.publish(text);
      const arrivals = subscriptions.map(async (pages) => {
        for await (const { events } of pages)
          if (events.some(({ value }) => Buffer.from(text).equals(value.bytes))) return;
        throw new Error('An event has not reached every member.');
      });
      return Promise.all(arrivals);
    },
  };
}

async function agreement(clients: readonly Client[], dimension: number): Promise<Operation> {
  const randomPoint = (): number[] => Array.from({ length: dimension }, () => Math.random() / 10);
  // The first agreement of a new cluster can outlast a proposal's deadline, so it uses readings, which have no
  // deadline.
  await Promise.all(clients.map((client) => client.agreement.submit(randomPoint())));
  await untilAll(clients, async (client) => (await client.agreement.result()).status === 'agreed');

  let count = 1;
  const run = async (): Promise<void> => {
    await Promise.all(clients.map((client) => client.submit(randomPoint())));
    count++;
  };
  const check = async (): Promise<void> => {
    await run();
    for (const client of clients) {
      const { status, round } = await client.agreement.result();
      if (status !== 'agreed' || round < count)
        throw new Error(`A member has finished ${round} of ${count} agreements.`);
    }
  };
  return { kind: 'Agreement', depth: 1, lightCount: 10, run, check };
}
