/** @file Starts real NATS servers on loopback. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BackgroundProcess } from '../../../../test/harness/process.ts';

export { nkeys } from '@nats-io/transport-node';

export class NatsServer {
  url = '';
  readonly #folder = mkdtempSync(join(tmpdir(), 'hypersync-nats-'));
  readonly #process: BackgroundProcess;

  private constructor(settings: string, port: number) {
    const file = join(this.#folder, 'nats.conf');
    writeFileSync(file, `listen: "127.0.0.1:${port}"\njetstream { store_dir: "${this.#folder}" }\n${settings}\n`);
    // Debian installs the server in /usr/sbin.
    const env = { PATH: `${process.env['PATH']}:/usr/sbin` };
    this.#process = new BackgroundProcess('nats-server', ['-c', file], { env, stdio: ['ignore', 'ignore', 'pipe'] });
  }

  /**
   * Starts a server with JetStream and an empty store, by default on a free port. `settings` are further lines of its
   * configuration.
   */
  static async start(settings = '', port = -1): Promise<NatsServer> {
    const server = new NatsServer(settings, port);
    await server.#process.until('Server is ready');
    const address = /client connections on (127\.0\.0\.1:\d+)/.exec(server.#process.output())![1]!;
    server.url = `nats://${address}`;
    return server;
  }

  async kill(): Promise<void> {
    await this.#process.stop('SIGKILL');
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
