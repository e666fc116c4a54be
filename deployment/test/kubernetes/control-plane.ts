import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';

const PATIENCE_MS = 180_000;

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

/** etcd, kube-apiserver and kube-controller-manager on loopback, with their files and logs in one folder. */
export class ControlPlane {
  address = '';
  readonly certificate: string;
  /** The administrator's bearer token. */
  readonly token = randomUUID();
  readonly #folder: string;
  readonly #servers = new Map<string, ChildProcess>();
  readonly #stopped = new AbortController();
  #storage: readonly string[] = [];

  constructor(folder: string) {
    this.#folder = folder;
    this.certificate = join(folder, 'apiserver.crt');
  }

  async start(): Promise<void> {
    const etcd = `http://127.0.0.1:${await freePort()}`;
    this.#serve('etcd', [
      `--listen-client-urls=${etcd}`,
      `--advertise-client-urls=${etcd}`,
      `--listen-peer-urls=http://127.0.0.1:${await freePort()}`,
    ]);
    await this.startApiOn([`--etcd-servers=${etcd}`]);
    this.#serve('kube-controller-manager', [
      '--kubeconfig=kubeconfig',
      '--secure-port=0',
      '--leader-elect=false',
      '--controllers=statefulset,endpointslice,serviceaccount,disruption,resourcequota',
    ]);
  }

  /** Starts kube-apiserver for the first time. `storage` has the flags that say where its etcd API is. */
  async startApiOn(storage: readonly string[]): Promise<void> {
    this.address = `https://127.0.0.1:${await freePort()}`;
    this.#storage = storage;
    this.#writeCredentials();
    await this.startApi();
  }

  async startApi(): Promise<void> {
    this.#serve('kube-apiserver', [
      ...this.#storage,
      `--secure-port=${new URL(this.address).port}`,
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      '--endpoint-reconciler-type=none',
      '--cert-dir=.',
      '--authorization-mode=RBAC',
      '--token-auth-file=tokens.csv',
      `--service-account-issuer=${this.address}`,
      '--service-account-key-file=accounts.key',
      '--service-account-signing-key-file=accounts.key',
    ]);
    await eventually(() => this.run(['kubectl', 'get', '--raw=/readyz']));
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
    const env = { PATH: process.env['PATH'], HOME: this.#folder, KUBECONFIG: join(this.#folder, 'kubeconfig') };
    const running = promisify(execFile)(program, args, { env, timeout: PATIENCE_MS, signal: this.#stopped.signal });
    running.child.stdin?.end(input);
    return (await running).stdout;
  }

  #serve(program: string, args: readonly string[]): void {
    const log = openSync(join(this.#folder, `${program}.log`), 'a');
    this.#servers.set(program, spawn(program, args, { cwd: this.#folder, stdio: ['ignore', log, log] }));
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
