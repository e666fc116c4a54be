/** @file What a test needs of a member, whether that is simulated or a process. */
import { request, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '@hypersync/client';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect } from 'vitest';
import type { Finished } from '../../packages/cli/test/program.ts';
import type { Run } from '../e2e/harness/vendor.ts';

const PATIENCE_MS = 60_000;
const POLL_MS = 100;

/** A cluster's members. A test may take the first three without a check. */
export type Members<One extends Member = Member> = readonly [One, One, One, ...One[]];

/** Repeats assertions until they hold. Unlike `expect.poll`, it waits in virtual time during a simulation. */
export async function eventually<T>(check: () => T | Promise<T>): Promise<T> {
  const deadline = performance.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await check();
    } catch (thrown) {
      if (performance.now() >= deadline) throw thrown;
    }
    await sleep(POLL_MS);
  }
}

/** Converts the result of a command in this process to that of a process. */
export function runOf({ code, out: stdout, err: stderr }: Finished): Run {
  try {
    return { code, stdout, stderr, json: JSON.parse(stdout) };
  } catch {
    return { code, stdout, stderr, json: null };
  }
}

const wordsOf = (args: readonly string[]): readonly string[] => (args.length === 1 ? args[0]!.split(' ') : args);

/** A node as applications and operators reach it. If it refuses a request, each interface throws with a `code`. */
export abstract class Member {
  abstract readonly id: string;
  /** The client library, which speaks gRPC. */
  abstract readonly client: Client;
  /** The URL of the REST API. */
  abstract readonly api: string;

  protected abstract execute(args: readonly string[]): Promise<Run>;

  /** Runs a command on the member's host. A single argument is a command line without quoting. */
  run(...args: string[]): Promise<Run> {
    return this.execute(wordsOf(args));
  }

  /** Runs a command that must succeed, and returns its JSON, which must match its schema. */
  async cli(...args: string[]): Promise<Run['json']> {
    const { code, json: result, stdout, stderr } = await this.execute([...wordsOf(args), '--output', 'json']);
    if (code !== 0) throw Object.assign(new Error(stdout + stderr), { code: result?.error?.code });
    checkOutput(result);
    return result;
  }

  /** Sends a request that must succeed, and returns its JSON. */
  async rest(method: string, path: string, body?: unknown): Promise<Run['json']> {
    const response = await this.send(method, path, body);
    const result: Run['json'] = await json(response);
    if (response.statusCode! >= 300) throw Object.assign(new Error(JSON.stringify(result)), { code: result.code });
    return result;
  }

  /** Sends a request. It does not use `fetch`, whose timers would outlive a simulation. */
  send(method: string, path: string, body?: unknown): Promise<IncomingMessage> {
    const headers = body === undefined ? {} : { 'content-type': 'application/json' };
    return new Promise((resolve, reject) => {
      request(`${this.api}${path}`, { method, headers, agent: false }, resolve)
        .on('error', reject)
        .end(JSON.stringify(body));
    });
  }

  async keys(prefix = ''): Promise<string[]> {
    return (await this.client.kv.list({ prefix })).entries.map(({ key }) => key.text());
  }

  /** Waits until the member is ready and connected to all others. */
  async untilConnected(): Promise<void> {
    await eventually(async () => {
      const { members, health } = await this.rest('GET', '/v1/cluster');
      expect(members).not.toContainEqual(expect.objectContaining({ connected: false }));
      expect(health.reason).toBeNull();
    });
  }
}
