/** @file Agent processes for the federation test, and a record of what they did to their engines. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import { LABELS } from '../../../packages/services/federation/src/containers/engine/labels.ts';
import { startStandInEngine, type StandInEngine } from '../../../packages/services/federation/test/stand-in-engine.ts';
import { Proxy } from '../../chaos/network/proxy.ts';
import type { NodeHost } from '../harness/nodes.ts';

type Variables = Readonly<Record<string, string>>;

/** A request that changed an engine. */
export interface Act {
  readonly at: number;
  readonly agent: Agent;
  /** The token of the agent's latest claim or container, and so of the leadership under which it acted. */
  readonly token: number;
  readonly action: string;
  /** Whether it advances a deploy. A former leader may still roll its interrupted deploy back on its own engine. */
  readonly needsLeadership: boolean;
}

const DEPLOY_TOKEN = 'the-deploy-token-of-the-federation-test';
const DEPLOY_PAUSE_MS = 100;
const OWN_CLOCK = new URL('../../chaos/clock-offset.mjs', import.meta.url).href;

/** Starts a `hypersync federation` server that is killed when the test ends, and returns it once it listens. */
export async function startServer(
  host: NodeHost,
  args: readonly string[],
  env: Variables,
): Promise<{ readonly process: ChildProcess; readonly url: string }> {
  const server = host.start(['federation', ...args], env);
  onTestFinished(async ({ task }) => {
    server.child.kill('SIGKILL');
    await server.exited;
    if (task.result?.state === 'fail') process.stderr.write(server.output('stderr'));
  });
  const line = await server.firstLine();
  return { process: server.child, url: (JSON.parse(line) as { url: string }).url };
}

/**
 * An agent that receives deploys all the time, whatever its role. Each has an engine of its own, as on separate hosts.
 * On a shared engine, the fence would refuse a second leader and so hide a faulty election.
 */
export class Agent {
  readonly id: string;
  readonly engine: StandInEngine;
  /** The leader's address in the latest `not-leader` answer. */
  referral: string | null = null;
  url = '';
  readonly #host: NodeHost;
  #process: ChildProcess | undefined;
  #env: Variables = {};
  #partition: PromiseWithResolvers<void> | undefined;

  private constructor(host: NodeHost, id: string, engine: StandInEngine) {
    this.#host = host;
    this.id = id;
    this.engine = engine;
  }

  static async create(host: NodeHost, id: string): Promise<Agent> {
    const engine = await startStandInEngine();
    onTestFinished(() => engine.close());
    return new Agent(host, id, engine);
  }

  /** Returns an address that leads to `port` unless this agent is partitioned. */
  async route(port: number): Promise<string> {
    const way = { passable: async () => this.#partition?.promise, delayMs: () => 0 };
    const proxy = await Proxy.open(port, way, way);
    onTestFinished(() => proxy.close());
    return proxy.address;
  }

  /** Starts a process with the variables of the previous one, and these changes. */
  async start(changes: Variables = {}): Promise<void> {
    const env = { ...this.#env, ...changes };
    this.#env = env;
    const { process, url } = await startServer(this.#host, ['agent'], {
      BRH_NODE_ID: this.id,
      BRH_ENV: 'production',
      BRH_LISTEN: '127.0.0.1:0',
      BRH_DEPLOY_TOKEN: DEPLOY_TOKEN,
      BRH_HANDOVER_STARTUP_WAIT: '0',
      // A drain changes the engine after the leadership has ended, which would count as a second leader's act.
      BRH_HANDOVER_ON_DEMOTION: 'release',
      // After an interrupted deploy, the next one on that engine waits for the stop that may have been sent.
      BRH_HANDOVER_STOP_TIMEOUT: '1',
      DOCKER_HOST: this.engine.host,
      NODE_OPTIONS: `--import=${OWN_CLOCK}`,
      ...env,
    });
    [this.#process, this.url] = [process, url];
    void this.#deployUntilExit(process, url);
  }

  signal(signal: NodeJS.Signals): void {
    this.#process!.kill(signal);
  }

  /** Sends a signal, and returns the exit code. */
  async end(signal: NodeJS.Signals): Promise<number | null> {
    const exited = once(this.#process!, 'exit') as Promise<[number | null]>;
    this.signal(signal);
    return (await exited)[0];
  }

  /** Pauses the process in the middle of a deploy: its container has been created, and its next step is to start it. */
  pauseDuringDeploy(): Promise<void> {
    return new Promise((resolve) => {
      this.engine.intercept = (request) => {
        if (request !== 'POST /containers/create') return;
        this.engine.intercept = () => {};
        this.signal('SIGSTOP');
        resolve();
      };
    });
  }

  partition(): void {
    this.#partition = Promise.withResolvers();
  }

  heal(): void {
    this.#partition?.resolve();
    this.#partition = undefined;
  }

  async #deployUntilExit(process: ChildProcess, url: string): Promise<void> {
    const request = {
      method: 'POST',
      headers: { authorization: `Bearer ${DEPLOY_TOKEN}` },
      body: '{"image":"shop:1"}',
    };
    while (process.exitCode === null && process.signalCode === null) {
      try {
        const answer = (await (await fetch(`${url}/deploy`, request)).json()) as Record<string, string | null>;
        this.referral = answer['status'] === 'not-leader' ? (answer['leaderAddress'] ?? null) : null;
      } catch {
        // The process has ended during the request.
      }
      await sleep(DEPLOY_PAUSE_MS);
    }
  }
}

/** Returns every change to any engine, in the order of arrival. All engines run in this process, on one clock. */
export function actsOf(agents: readonly Agent[]): Act[] {
  const acts = agents.flatMap((agent) => {
    let token = 0;
    return agent.engine.calls.map(({ at, action, labels, target }) => {
      if (action === 'create' || action === 'create-volume') token = Number(labels[LABELS.token]);
      const startsNew = action === 'start' && target.includes('.next-');
      const needsLeadership = startsNew || ['pull', 'create', 'create-volume'].includes(action);
      return { at, agent, token, action, needsLeadership };
    });
  });
  return acts.sort((a, b) => a.at - b.at);
}

/** Describes each act that came after one of a newer leadership, or under a token that another agent had used. */
export function overlapsIn(acts: readonly Act[]): string[] {
  let newest: Act | undefined;
  return acts.flatMap((act) => {
    if (!act.needsLeadership) return [];
    if (newest === undefined || act.token > newest.token) newest = act;
    if (act.token === newest.token && act.agent === newest.agent) return [];
    return `${act.agent.id} did ${act.action} with token ${act.token} after ${newest.agent.id} with ${newest.token}`;
  });
}
