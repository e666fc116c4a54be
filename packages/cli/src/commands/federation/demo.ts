import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { fetchAgentStatus, Seals, startForge } from '@hypersync/federation';
import { formatAddress, loopbackHost } from '@hypersync/network';
import { aborted, type Context } from '../../context.ts';
import { DemoAgent } from './demo-agent.ts';

export interface DemoFlags {
  readonly keep?: boolean;
}

/** The federation agents and their start times, the highest first. */
const EPOCHS = { 'node-a': 300, 'node-b': 200, 'node-c': 100 };

/** The intervals are short, so that the failover takes seconds instead of minutes. */
const SETTINGS = {
  BRH_ENV: 'demo',
  BRH_HEARTBEAT_INTERVAL: '0.25',
  BRH_CONSENSUS_INTERVAL: '0.5',
  BRH_LEADER_POLL_INTERVAL: '0.1',
  BRH_STALE_THRESHOLD: '1.5',
  BRH_HANDOVER_ENABLED: 'false',
};

const POLL_MS = 50;
const STEP_TIMEOUT_MS = 60_000;

type Step = 'started' | 'elected' | 'refused' | 'killed' | 'failed-over' | 'waiting' | 'finished';

/** Runs a forge and three agent processes, kills the leader and shows the failover. Then it removes everything. */
export async function demo(context: Context, { keep = false }: DemoFlags): Promise<number> {
  const { environment } = context;
  const [seal, token] = [randomBytes(32).toString('hex'), randomBytes(32).toString('hex')];
  const host = loopbackHost();
  await using opened = new AsyncDisposableStack();
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-federation-demo-'));
  opened.defer(() => rmSync(folder, { recursive: true, force: true }));
  const forge = await startForge({ host, port: 0, dataDir: join(folder, 'forge'), seals: new Seals([seal]) });
  opened.defer(() => forge.close());
  const shared = { ...SETTINGS, FORGE_DOMINION_ROOT: forge.url, DOMINION_SEAL: seal, BRH_DEPLOY_TOKEN: token };
  const agents = Object.entries(EPOCHS).map(([nodeId, epoch]) => {
    const variables = { ...shared, BRH_EPOCH: String(epoch), BRH_LISTEN: formatAddress({ host, port: 0 }) };
    return opened.adopt(new DemoAgent(environment, nodeId, folder, variables), (agent) => agent.kill());
  });
  try {
    await new Script(context, forge.url, token).run(agents, keep);
  } catch (thrown) {
    if (!environment.interrupted.aborted) throw thrown;
  }
  return 0;
}

/** The steps of the demo. Each is printed once it has been observed. */
class Script {
  readonly #context: Context;
  readonly #forge: string;
  readonly #token: string;
  readonly #startedAt = performance.now();
  #leader: string | null = null;
  #term = 0;

  constructor(context: Context, forge: string, token: string) {
    this.#context = context;
    this.#forge = forge;
    this.#token = token;
  }

  async run(agents: readonly DemoAgent[], keep: boolean): Promise<void> {
    const epochs = Object.entries(EPOCHS).map(([nodeId, epoch]) => `"${nodeId}" (epoch ${epoch})`);
    this.#print('started', `The forge is at ${this.#forge}. Starting ${epochs.join(', ')}.`);
    await this.#awaitLeader(agents, 'election');
    this.#print(
      'elected',
      `All agents follow "${this.#leader}", which has the highest epoch. The term is ${this.#term}.`,
    );
    const [first, ...others] = agents;
    const witness = others.at(-1)!;
    this.#print('refused', `The witness "${witness.nodeId}" answers a deploy with ${await this.#deployAt(witness)}.`);
    await first!.kill();
    const killedAt = performance.now();
    this.#leader = null;
    this.#print('killed', `Killed "${first!.nodeId}". It is stale after ${SETTINGS.BRH_STALE_THRESHOLD} s of silence.`);
    await this.#awaitLeader(others, 'failover');
    const seconds = ((performance.now() - killedAt) / 1000).toFixed(1);
    this.#print('failed-over', `"${this.#leader}" took over after ${seconds} s. The term is ${this.#term}.`);
    if (keep) {
      this.#print('waiting', `Open ${this.#forge} in a browser. Press Ctrl-C to stop.`);
      await aborted(this.#context.environment.interrupted);
    }
    this.#print('finished', 'Stopping the agents and the forge, and deleting their files.');
  }

  /** Waits until the first of the agents leads and all others follow it. */
  async #awaitLeader(agents: readonly DemoAgent[], step: string): Promise<void> {
    const deadline = performance.now() + STEP_TIMEOUT_MS;
    while (performance.now() < deadline) {
      await sleep(POLL_MS, undefined, { signal: this.#context.environment.interrupted });
      for (const agent of agents) agent.assertRunning();
      if (agents.some(({ url }) => url === null)) continue;
      const statuses = await Promise.all(agents.map(({ url }) => fetchAgentStatus(url!)));
      const { nodeId, fencingToken } = statuses[0]!;
      if (fencingToken === null || statuses.some(({ leader }) => leader !== nodeId)) continue;
      [this.#leader, this.#term] = [nodeId, fencingToken];
      return;
    }
    throw new HyperSyncError(codes.federationDemoFailed, `The ${step} took more than ${STEP_TIMEOUT_MS / 1000} s.`);
  }

  async #deployAt({ url }: DemoAgent): Promise<string> {
    const answer = await fetch(`${url}/deploy`, {
      method: 'POST',
      headers: { authorization: `Bearer ${this.#token}`, 'content-type': 'application/json' },
      body: JSON.stringify({ image: 'example/web:1' }),
      signal: AbortSignal.any([this.#context.environment.interrupted, AbortSignal.timeout(STEP_TIMEOUT_MS)]),
    });
    const { status, leaderAddress } = (await answer.json()) as { status: string; leaderAddress: string | null };
    return `${status}, and refers to ${leaderAddress}`;
  }

  #print(step: Step, message: string): void {
    const elapsedMs = Math.round(performance.now() - this.#startedAt);
    const facts = { step, elapsedMs, forge: this.#forge, leader: this.#leader, term: this.#term, message };
    const time = `${(elapsedMs / 1000).toFixed(1).padStart(4)} s`;
    this.#context.report.item({ schemaVersion: 1, kind: 'federation-demo', ...facts }, `${time}  ${message}`);
  }
}
