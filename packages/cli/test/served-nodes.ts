import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock, systemRandom } from '@hypersync/base';
import type { Host } from '@hypersync/host';
import { freePort } from '@hypersync/network';
import { expect, onTestFinished } from 'vitest';
import { programWith, type Finished } from './program.ts';

export type Variables = Readonly<Record<string, string>>;

export interface ServedNode {
  /** Resolves to the line that the node prints once it runs. */
  readonly started: Promise<string>;
  readonly ended: Promise<Finished>;
  readonly log: () => string;
  readonly hangUp: () => void;
  readonly stop: () => Promise<number>;
}

/** A directory in which a test runs commands and nodes in this process. Both end with the test. */
export class Workspace {
  readonly folder = mkdtempSync(join(tmpdir(), 'hypersync-nodes-'));
  readonly #host: Promise<Host>;
  readonly #nodes: ServedNode[] = [];

  constructor(host: Promise<Host>) {
    this.#host = host;
    onTestFinished(async () => {
      await Promise.all(this.#nodes.map((node) => node.stop()));
      rmSync(this.folder, { recursive: true });
    });
  }

  /** Runs a command line without quoting, such as `propose color blue`, or a list of arguments. */
  run(env: Variables, line: string | readonly string[], interrupted = new AbortController().signal): Promise<Finished> {
    const args = typeof line === 'string' ? line.replace(/^hypersync /, '').split(' ') : line;
    return programWith({ ...this.#machine(env), interrupted }, this.#host, ...args);
  }

  /** Runs a command that must succeed. */
  async succeed(env: Variables, line: string): Promise<Finished> {
    const finished = await this.run(env, line);
    expect(finished.code, `${line}: ${finished.err}`).toBe(0);
    return finished;
  }

  /** Runs `certs` for these nodes, moves their services to free ports, and returns what it printed. */
  async certify(ids: readonly string[], mechanism: string, api = '--open-api'): Promise<string> {
    const nodes = [];
    for (const id of ids) nodes.push(`${id}=127.0.0.1:${await freePort()}`);
    const { out } = await this.succeed(
      {},
      `certs --nodes ${nodes.join(',')} --mechanism ${mechanism} ${api} --out cluster`,
    );
    for (const id of ids) {
      const path = this.on(id)['CONSENSUS_CONFIG']!;
      const text = readFileSync(path, 'utf8')
        .replace(/client_address:.*/, `client_address: 127.0.0.1:${await freePort()}`)
        .replace(/api_address:.*/, `api_address: 127.0.0.1:${await freePort()}`);
      writeFileSync(path, text);
    }
    return out;
  }

  /** The environment on the host of a node that `certify` made. */
  on(id: string): Variables {
    return { CONSENSUS_CONFIG: join(this.folder, 'cluster', id, 'node.yaml') };
  }

  serve(env: Variables): ServedNode {
    const interrupted = new AbortController();
    const started = Promise.withResolvers<string>();
    let log = '';
    let hangUp = (): void => {};
    const ended = programWith(
      {
        ...this.#machine(env),
        interrupted: interrupted.signal,
        stdout: { write: (text) => started.resolve(text) },
        stderr: { write: (text) => void (log += text) },
        onHangUp: (listener) => ((hangUp = listener), () => {}),
      },
      this.#host,
      'serve',
    );
    void ended.then(() => started.resolve(`The node ended: ${log}`));
    const stop = async (): Promise<number> => {
      interrupted.abort();
      return (await ended).code;
    };
    const node = { started: started.promise, ended, log: () => log, hangUp: () => hangUp(), stop };
    this.#nodes.push(node);
    return node;
  }

  #machine(env: Variables) {
    return { env, cwd: this.folder, ownRoot: this.folder, clock: systemClock, random: systemRandom };
  }
}
