import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { codes, isHyperSyncError, toUtf8 } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { median, type BenchmarkRow } from '../result.ts';
import { clientOf, ours } from './contestants.ts';
import { installCheckout } from './installation.ts';

const MEMBER_INDEXES = [0, 1, 2];
const ROUNDS = 8;
const ROUND_MS = 3000;
/** Load before each measurement, because a change of the settings starts the mechanism afresh. */
const WARM_UP_MS = 1500;
const CHANGES = 20;
const KEYS = 256;
const VALUE = new Uint8Array(256);
const group = 'security';

type Change = (settings: object) => Promise<void>;

/**
 * Measures the cost of auditing writes, and the time until a policy is in force, on three Raft processes with mutual
 * TLS and synced disks.
 */
export async function securityRows(): Promise<readonly BenchmarkRow[]> {
  const { root, folder } = await installCheckout();
  const { start, target, api, leader } = await ours(root, join(folder, 'security'));
  const processes = await Promise.all(MEMBER_INDEXES.map((memberIndex) => start(memberIndex)));
  const clients = MEMBER_INDEXES.map((memberIndex) => target([memberIndex])).map(([address, keys]) =>
    clientOf([address], keys),
  );
  const change: Change = (settings) => changeSecuritySettings(api(0), settings);
  const atLeader = async (): Promise<Client> => clients[await leader()]!;
  try {
    await leader();
    return [
      await auditRow(change, atLeader, 256),
      await auditRow(change, atLeader, 16),
      await policyRow(change, clients),
    ];
  } finally {
    for (const client of clients) client.close();
    for (const child of processes) child.kill('SIGKILL');
  }
}

export async function changeSecuritySettings(api: string, settings: object): Promise<void> {
  const request = { method: 'POST', headers: { 'content-type': 'application/json', connection: 'close' } };
  const response = await fetch(`${api}/v1/cluster/security`, { ...request, body: JSON.stringify({ settings }) });
  if (!response.ok) throw new Error(`The settings were not changed: ${await response.text()}`);
}

async function auditRow(change: Change, atLeader: () => Promise<Client>, inFlight: number): Promise<BenchmarkRow> {
  const rates = { on: [] as number[], off: [] as number[] };
  for (let round = 0; round < ROUNDS; round++) {
    for (const audit of round % 2 === 0 ? (['on', 'off'] as const) : (['off', 'on'] as const)) {
      // `retentionDays` does not affect the rate. It changes so that every measurement starts in a new epoch.
      await change({ audit: { writes: audit === 'on' ? [''] : [], retentionDays: 1 + round } });
      const client = await atLeader();
      await writeRate(client, inFlight, WARM_UP_MS);
      rates[audit].push(await writeRate(client, inFlight, ROUND_MS));
    }
  }
  const ratio = median(rates.on.map((rate, round) => rate / rates.off[round]!));
  return {
    group,
    what: `puts with every write audited, ${inFlight} in flight`,
    unit: 'writes/s',
    ours: median(rates.on),
    peer: { name: 'not audited', value: median(rates.off), ratio },
    budget: { words: 'at least 0.85', met: ratio >= 0.85 },
  };
}

async function writeRate(client: Client, inFlight: number, durationMs: number): Promise<number> {
  const began = performance.now();
  let written = 0;
  const write = async (): Promise<void> => {
    while (performance.now() - began < durationMs)
      await client.execute({ type: 'put', key: toUtf8(`tenants/acme/orders/${written++ % KEYS}`), value: VALUE });
  };
  await Promise.all(Array.from({ length: inFlight }, write));
  return (1000 * written) / (performance.now() - began);
}

/** Measures from the request until every member denies a sequential read, which needs no other member. */
async function policyRow(change: Change, clients: readonly Client[]): Promise<BenchmarkRow> {
  const delays: number[] = [];
  for (let i = 0; i < CHANGES; i++) {
    const prefix = `closed-${i}/`;
    const policy = `version: 1\nunlisted: credential-role\nrules: [{ name: closed, effect: deny, actions: ["keys:read"], prefixes: [${prefix}] }]`;
    await setTimeout(WARM_UP_MS);
    const began = performance.now();
    const denied = Promise.all(clients.map((client) => untilDenied(client, prefix)));
    await Promise.all([change({ policy }), denied.then(() => delays.push(performance.now() - began))]);
  }
  const worst = Math.max(...delays);
  return {
    group,
    what: `policy in force on every member, worst of ${CHANGES}, median ${median(delays).toFixed(0)} ms`,
    unit: 'ms',
    ours: worst,
    peer: null,
    budget: { words: 'at most 1000 ms', met: worst <= 1000 },
  };
}

async function untilDenied(client: Client, key: string): Promise<void> {
  for (;;) {
    try {
      await client.read(key, { level: 'sequential' });
    } catch (thrown) {
      if (isHyperSyncError(thrown) && thrown.code === codes.clientForbidden) return;
      throw thrown;
    }
    await setTimeout(5);
  }
}
