import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock, systemRandom } from '@hypersync/base';
import type { AgentStatus } from '@hypersync/federation';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, onTestFinished } from 'vitest';
import { programWith, type Finished } from '../program.ts';
import type { Variables } from '../served-nodes.ts';

export const PATIENT = { timeout: 20_000, interval: 25 };

/** An agent or a forge that runs in this process. */
export interface Service {
  readonly url: string;
  /** The line that it printed when it had started. */
  readonly started: Readonly<Record<string, unknown>>;
  readonly log: () => string;
  readonly status: () => Promise<AgentStatus>;
  readonly hangUp: () => void;
  readonly stop: () => Promise<number>;
}

/** A directory in which a test runs federation commands. Their `DOCKER_HOST` is a socket in it that does not exist. */
export class FederationWorkspace {
  readonly folder = mkdtempSync(join(tmpdir(), 'hypersync-federation-'));
  readonly #stops: (() => Promise<number>)[] = [];

  constructor() {
    onTestFinished(async () => {
      for (const stop of this.#stops.toReversed()) await stop();
      rmSync(this.folder, { recursive: true });
    });
  }

  write(name: string, content: string | Uint8Array): string {
    writeFileSync(join(this.folder, name), content);
    return join(this.folder, name);
  }

  /** Runs a command line without quoting, such as `status --env dev`. */
  run(env: Variables, line: string): Promise<Finished> {
    return programWith(this.#machine(env), null, 'federation', ...line.split(' '));
  }

  /** Runs a command that must succeed, and returns its result after checking it against its schema. */
  async json(env: Variables, line: string): Promise<unknown> {
    const { code, out, err } = await this.run(env, `${line} --output json`);
    expect(code, err).toBe(0);
    const result: unknown = JSON.parse(out);
    checkOutput(result);
    return result;
  }

  /** Starts `agent` or `forge`, and waits for its first line. */
  async start(env: Variables, line: string): Promise<Service> {
    const interrupted = new AbortController();
    const printed = Promise.withResolvers<string>();
    let log = '';
    let hangUp = (): void => {};
    const streams = { stdout: { write: printed.resolve }, stderr: { write: (text: string) => void (log += text) } };
    const onHangUp = (listener: () => void) => ((hangUp = listener), () => {});
    const changes = { ...this.#machine(env), ...streams, interrupted: interrupted.signal, onHangUp };
    const [command = '', ...args] = line.split(' ');
    const ended = programWith(changes, null, 'federation', command, '--output', 'json', ...args);
    const stop = async (): Promise<number> => (interrupted.abort(), (await ended).code);
    this.#stops.push(stop);
    const started = JSON.parse(await printed.promise) as { url: string; kind: string };
    expect(started.kind, log).not.toBe('error');
    checkOutput(started);
    const status = async () => (await (await fetch(`${started.url}/status`)).json()) as AgentStatus;
    return { url: started.url, started, log: () => log, status, hangUp: () => hangUp(), stop };
  }

  #machine(variables: Variables) {
    const env = { DOCKER_HOST: `unix://${this.folder}/docker.sock`, ...variables };
    return { env, cwd: this.folder, clock: systemClock, random: systemRandom };
  }
}
