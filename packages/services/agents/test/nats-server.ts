/** @file Starts real NATS servers on loopback. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export { nkeys } from '@nats-io/transport-node';

export class NatsServer {
  url = '';
  log = '';
  readonly #folder = mkdtempSync(join(tmpdir(), 'hypersync-nats-'));
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;

  private constructor(settings: string) {
    const file = join(this.#folder, 'nats.conf');
    writeFileSync(file, `listen: "127.0.0.1:-1"\njetstream { store_dir: "${this.#folder}" }\n${settings}\n`);
    // Debian installs the server in /usr/sbin.
    const env = { PATH: `${process.env['PATH']}:/usr/sbin` };
    this.#child = spawn('nats-server', ['-c', file], { env, stdio: ['ignore', 'ignore', 'pipe'] });
    this.#closed = once(this.#child, 'close');
  }

  /** Starts a server with JetStream on a free port. `settings` are further lines of its configuration. */
  static async start(settings = ''): Promise<NatsServer> {
    const server = new NatsServer(settings);
    await new Promise<void>((resolve, reject) => {
      server.#closed.then(() => reject(new Error(`nats-server ended: ${server.log}`)), reject);
      server.#child.stderr!.on('data', (text: Buffer) => {
        server.log += text.toString();
        const address = /client connections on (127\.0\.0\.1:\d+)[^]*Server is ready/.exec(server.log)?.[1];
        if (address === undefined) return;
        server.url = `nats://${address}`;
        resolve();
      });
    });
    return server;
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#closed;
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
