/** @file Runs Debian's Patroni, each instance with its own PostgreSQL on loopback. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chownSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { BackgroundProcess, runToCompletion } from '../../harness/process.ts';
import type { TlsFiles } from './servers.ts';

const VERSIONS = '/usr/lib/postgresql';

function binDirectory(): string {
  const [newest = ''] = readdirSync(VERSIONS).sort((a, b) => Number(b) - Number(a));
  return join(VERSIONS, newest, 'bin');
}

/** PostgreSQL refuses to run as root. */
function account(): { readonly uid: number; readonly gid: number } | null {
  if (process.getuid?.() !== 0) return null;
  const id = (flag: string): number => Number(execFileSync('id', [flag, 'postgres'], { encoding: 'utf8' }));
  return { uid: id('-u'), gid: id('-g') };
}

export class Patroni implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(tmpdir(), 'hypersync-patroni-'));
  readonly #account = account();
  readonly #port: number;
  readonly #process: BackgroundProcess;

  /** @param endpoint The one `host:port` that it is told. It learns the others from the member list. */
  static async start(name: string, endpoint: string, tls: TlsFiles): Promise<Patroni> {
    return new Patroni(name, endpoint, tls, { port: await freePort(), apiPort: await freePort() });
  }

  private constructor(name: string, endpoint: string, tls: TlsFiles, ports: { port: number; apiPort: number }) {
    const folder = this.#folder;
    const copy = (file: keyof TlsFiles): string => this.#write(`${file}.pem`, readFileSync(tls[file], 'utf8'));
    const listening = (port: number) => ({ listen: `127.0.0.1:${port}`, connect_address: `127.0.0.1:${port}` });
    const settings = {
      scope: 'shop',
      name,
      restapi: listening(ports.apiPort),
      etcd3: { hosts: endpoint, protocol: 'https', cacert: copy('ca'), cert: copy('cert'), key: copy('key') },
      bootstrap: { dcs: { ttl: 10, loop_wait: 1, retry_timeout: 4 }, initdb: ['no-sync', { auth: 'trust' }] },
      postgresql: {
        ...listening(ports.port),
        bin_dir: binDirectory(),
        data_dir: join(folder, 'data'),
        pgpass: join(folder, 'pgpass'),
        authentication: { superuser: { username: 'postgres' }, replication: { username: 'postgres' } },
        basebackup: ['no-sync', { checkpoint: 'fast' }],
        parameters: { unix_socket_directories: folder, fsync: 'off', shared_buffers: '8MB' },
      },
      watchdog: { mode: 'off' },
    };
    this.#port = ports.port;
    this.#own(folder);
    const file = this.#write('patroni.yaml', JSON.stringify(settings));
    const env = { PATH: '/usr/bin:/bin', HOME: folder, LANG: 'C.UTF-8' };
    this.#process = new BackgroundProcess('patroni', [file], { cwd: folder, env, ...this.#account });
  }

  /** Repeats a statement until PostgreSQL runs it and prints `expected`. Fails with Patroni's log. */
  untilAnswers(statement: string, expected: string): Promise<void> {
    const flags = ['-XqAt', '-h', '127.0.0.1', '-p', String(this.#port), '-U', 'postgres', '-c', statement];
    const ask = async (): Promise<void> => {
      const { code, stdout, stderr } = await runToCompletion(join(binDirectory(), 'psql'), flags);
      assert.deepEqual([code, stdout.trim()], [0, expected], stderr);
    };
    return this.#process.untilReady(ask, { intervalMs: 300, timeoutMs: 120_000 });
  }

  /** Ends Patroni and its PostgreSQL as a failure of their host would, so that its lease has to expire. */
  async crash(): Promise<void> {
    if (this.#process.child.pid === undefined) return;
    this.#process.child.kill('SIGKILL');
    await this.#process.exited;
    const data = join(this.#folder, 'data');
    if (existsSync(join(data, 'postmaster.pid')))
      await runToCompletion(join(binDirectory(), 'pg_ctl'), ['stop', '-m', 'immediate', '-D', data], {
        cwd: this.#folder,
        ...this.#account,
      });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.crash();
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }

  #write(name: string, content: string): string {
    const path = join(this.#folder, name);
    writeFileSync(path, content, { mode: 0o600 });
    this.#own(path);
    return path;
  }

  #own(path: string): void {
    if (this.#account !== null) chownSync(path, this.#account.uid, this.#account.gid);
  }
}
