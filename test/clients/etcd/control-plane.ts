import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';

const PATIENCE_MS = 180_000;
/** Go's default collects garbage many times while these programs start. The clients end before they need to. */
const SERVER_GC = { GOGC: '400' };
const CLIENT_GC = { GOGC: 'off' };

/** Tries until `body` no longer throws. */
export async function eventually<T>(body: () => T | Promise<T>): Promise<T> {
  for (const end = Date.now() + PATIENCE_MS; ; await sleep(300)) {
    try {
      return await body();
    } catch (error) {
      if (Date.now() > end) throw error;
    }
  }
}

/** kube-apiserver on loopback, with its files and its log in one folder. */
export class ControlPlane {
  address = '';
  readonly certificate: string;
  /** The administrator's bearer token. */
  readonly token = randomUUID();
  readonly #folder: string;
  readonly #servers = new Map<string, ChildProcess>();
  readonly #stopped = new AbortController();

  constructor(folder: string) {
    this.#folder = folder;
    this.certificate = join(folder, 'apiserver.crt');
  }

  /** Starts kube-apiserver. `flags` must say where its etcd API is. */
  async startApiOn(flags: readonly string[]): Promise<void> {
    this.address = `https://127.0.0.1:${await freePort()}`;
    this.#writeCredentials();
    this.#serve('kube-apiserver', [
      ...flags,
      `--secure-port=${new URL(this.address).port}`,
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      '--endpoint-reconciler-type=none',
      '--cert-dir=.',
      '--token-auth-file=tokens.csv',
      `--service-account-issuer=${this.address}`,
      '--service-account-key-file=accounts.key',
      '--service-account-signing-key-file=accounts.key',
    ]);
    await eventually(() => this.#requireReady());
  }

  async killApi(): Promise<void> {
    const server = this.#servers.get('kube-apiserver')!;
    if (server.kill('SIGKILL')) await once(server, 'exit');
  }

  stop(): void {
    this.#stopped.abort();
    for (const server of this.#servers.values()) server.kill('SIGKILL');
  }

  /** As the administrator, and with nothing of the caller's environment that could lead to another cluster. */
  async run([program = '', ...args]: readonly string[], input?: string): Promise<string> {
    const home = { HOME: this.#folder, KUBECONFIG: join(this.#folder, 'kubeconfig') };
    const env = { PATH: process.env['PATH'], ...home, ...CLIENT_GC };
    const running = promisify(execFile)(program, args, { env, timeout: PATIENCE_MS, signal: this.#stopped.signal });
    running.child.stdin?.end(input);
    return (await running).stdout;
  }

  /** Polling with kubectl would start hundreds of processes. */
  async #requireReady(): Promise<void> {
    const headers = { authorization: `Bearer ${this.token}` };
    const signal = AbortSignal.timeout(PATIENCE_MS);
    const options = { headers, signal, ca: readFileSync(this.certificate), agent: false };
    const [response] = (await once(request(`${this.address}/readyz`, options).end(), 'response')) as [IncomingMessage];
    const body = await readText(response);
    if (response.statusCode !== 200) throw new Error(`/readyz had the status ${response.statusCode}: ${body}`);
  }

  #serve(program: string, args: readonly string[]): void {
    const log = openSync(join(this.#folder, `${program}.log`), 'a');
    const env = { ...process.env, ...SERVER_GC };
    this.#servers.set(program, spawn(program, args, { cwd: this.#folder, env, stdio: ['ignore', log, log] }));
    closeSync(log);
  }

  #writeCredentials(): void {
    const write = (name: string, text: string | Buffer): void =>
      writeFileSync(join(this.#folder, name), text, { mode: 0o600 });
    const { token } = this;
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    write('accounts.key', privateKey.export({ type: 'sec1', format: 'pem' }));
    write('tokens.csv', `${token},admin,admin,system:masters\n`);
    const kubeconfig = {
      clusters: [{ name: 'test', cluster: { server: this.address, 'certificate-authority': this.certificate } }],
      users: [{ name: 'test', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    };
    write('kubeconfig', JSON.stringify(kubeconfig));
  }
}
