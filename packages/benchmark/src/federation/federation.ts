import { fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ForgeClient, Seals, type Heartbeat } from '@hypersync/federation';
import { askProcess } from '../ask-process.ts';
import { median, type BenchmarkRow } from '../result.ts';
import type { ForgeUsage } from './forge-process.ts';

const AGENTS = 1000;
const POLL_MS = 10_000;
/** At the default intervals, every sixth contact of an agent is a heartbeat, and every eighteenth adds a report. */
const POLLS_PER_HEARTBEAT = 6;
const POLLS_PER_REPORT = 18;
const BURST_ROUNDS = 5;

interface Agent {
  readonly client: ForgeClient;
  readonly heartbeat: Heartbeat;
}

type Usage = () => Promise<ForgeUsage>;

/**
 * Measures one forge process with 1,000 simulated federation agents, each with its own connection. Any failed request
 * aborts.
 */
export async function federationRows(): Promise<readonly BenchmarkRow[]> {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-bench-federation-'));
  const secret = randomUUID();
  const child = fork(join(import.meta.dirname, 'forge-process.ts'), [folder], { env: { DOMINION_SEAL: secret } });
  const exited = once(child, 'exit');
  const usage: Usage = async () => (await askProcess(child, {})) as ForgeUsage;
  const agents: Agent[] = [];
  try {
    const { url } = await usage();
    for (let i = 0; i < AGENTS; i++) agents.push(agentOf(i, url, secret));
    const joinMs = await timed(() => Promise.all(agents.map(elect)));
    const steady = await steadyRows(agents, usage);
    const bursts: number[] = [];
    for (let round = 0; round < BURST_ROUNDS; round++) {
      bursts.push(await timed(() => Promise.all(agents.map(({ client, heartbeat }) => client.heartbeat(heartbeat)))));
    }
    return [
      row('1,000 agents join and report at once', 'ms', joinMs),
      ...steady,
      row('heartbeats, 1,000 in flight', 'per s', (1000 * AGENTS) / median(bursts)),
      row("the forge's peak memory", 'MiB', (await usage()).peakMiB),
    ];
  } finally {
    for (const { client } of agents) client.close();
    child.kill();
    await exited;
    rmSync(folder, { recursive: true });
  }
}

/** Stops the leader, then runs one poll interval in which each other agent makes its next contact. */
async function steadyRows(agents: readonly Agent[], usage: Usage): Promise<BenchmarkRow[]> {
  const [leader, successor] = agents.toReversed() as [Agent, Agent];
  // Each better agent that joined made the leader step down, which the forge learns from that leader's next heartbeat.
  for (const agent of agents) await elect(agent);
  await leader.client.leave(leader.heartbeat);
  const [before, start] = [await usage(), performance.now()];
  let informed = 0;
  const latencies = await Promise.all(
    agents.slice(0, -1).map(async (agent, i) => {
      await sleep((i * POLL_MS) / AGENTS);
      return timed(async () => {
        if ((await contact(agent, i)) === successor.heartbeat.nodeId) informed++;
      });
    }),
  );
  const load = ((await usage()).cpuMs - before.cpuMs) / (performance.now() - start);
  const p99 = latencies.toSorted((a, b) => a - b)[Math.floor(0.99 * latencies.length)]!;
  return [
    row('contact at the default intervals, median', 'ms', median(latencies)),
    row('contact at the default intervals, p99', 'ms', p99, { words: 'under 1 s', met: p99 < 1000 }),
    row("the forge's CPU at the default intervals", '% of a core', 100 * load),
    row('know the new leader after one poll', 'agents', informed, { words: 'all 999', met: informed === AGENTS - 1 }),
  ];
}

/** Makes an agent's contact number `count`, and returns the leader that it learns. */
async function contact(agent: Agent, count: number): Promise<string | null> {
  const { client, heartbeat } = agent;
  if (count % POLLS_PER_REPORT === 0) return elect(agent);
  if (count % POLLS_PER_HEARTBEAT === 0) return (await client.heartbeat(heartbeat)).leader.leader;
  return (await client.leader(heartbeat)).leader;
}

async function elect({ client, heartbeat }: Agent): Promise<string | null> {
  const { peers } = await client.heartbeat(heartbeat);
  return (await client.report({ ...heartbeat, leader: peers[0]!.nodeId })).leader.leader;
}

function agentOf(index: number, address: string, secret: string): Agent {
  return {
    client: new ForgeClient({ address, seals: new Seals([secret]), timeoutMs: 60_000 }),
    heartbeat: {
      environment: 'bench',
      nodeId: `agent-${index}`,
      instanceId: randomUUID(),
      method: 'highest-epoch',
      epoch: index,
      priority: 0,
      preferred: false,
      address: `http://agent-${index}.test:8000`,
      staleAfterMs: 300_000,
      contactIntervalMs: POLL_MS,
      leadingTerm: null,
    },
  };
}

async function timed(action: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await action();
  return performance.now() - start;
}

function row(what: string, unit: string, ours: number, budget: BenchmarkRow['budget'] = null): BenchmarkRow {
  return { group: 'federation', what, unit, ours, peer: null, budget };
}
