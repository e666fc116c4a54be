import { connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import type { Credentials } from '@hypersync/network';
import type { Prng } from '@hypersync/consensus-kit';
import { memberTlsOptions } from '../../packages/runtime/network/src/tls/credentials.ts';
import { encodeFrame } from '../../packages/runtime/network/src/peer/frame.ts';
import { dial, type Dialled } from '../../packages/runtime/network/src/grpc/dialer.ts';

const METHOD = '/hypersync.network.v1.Peers/Exchange';
const FRAME_BYTES = 64 * 1024;
const WAVES = 200;
const WAVE_MS = 50;

export interface Target {
  readonly id: string;
  /** `host:port` for peers. */
  readonly address: string;
}

/** Floods a node in waves, until stopped or until all waves are sent. */
export class Attacker {
  readonly #sockets = new Set<Socket>();
  readonly #streams = new Set<Dialled>();
  readonly #running: Promise<void>;
  #over = false;

  private constructor(wave: (attacker: Attacker) => void) {
    this.#running = this.#run(wave);
  }

  /** An attacker with a member's certificate. It sends malformed frames and random payloads, and never reads. */
  static member(as: string, credentials: Credentials, target: Target, random: Prng): Attacker {
    const introduction = {
      'hypersync-from': as,
      'hypersync-to': target.id,
      'hypersync-cluster': 'hypersync',
      'hypersync-lane': 'bulk',
    };
    const tls = memberTlsOptions(as, credentials);
    const options = { address: target.address, tls, path: METHOD, frameBytes: FRAME_BYTES, mismatch: () => undefined };
    return new Attacker((attacker) => {
      const opened = dial({
        ...options,
        metadata: { ...introduction, 'hypersync-lane': random.pick(['bulk', 'control', '?']) },
      });
      attacker.#streams.add(opened);
      opened.stream.pause();
      const noise = (): Uint8Array => Uint8Array.from({ length: 1000 }, () => random.nextInt(256));
      const payload = Buffer.concat(Array.from({ length: 60 }, noise));
      for (let channel = 0; channel < 20; channel++)
        opened.stream.write(encodeFrame([{ channel, remaining: 0, payload }], { ping: 1, pong: null }));
      if (random.chance(1, 2)) opened.stream.write(Buffer.from(noise()));
      const session = connectHttp2(`https://${target.address}`, {
        ca: credentials.ca,
        cert: credentials.certificate,
        key: credentials.key,
        checkServerIdentity: () => undefined,
      });
      attacker.#keep(session.socket);
      session.on('error', () => {});
      session
        .request({ ':method': 'POST', ':path': METHOD, 'content-type': 'application/grpc', ...introduction })
        .on('error', () => {});
    });
  }

  /** An attacker without a certificate. Its connections stay idle, send random bytes, or start a TLS handshake. */
  static unauthenticated({ address }: Target, random: Prng): Attacker {
    const [host = '', port = ''] = address.split(':');
    const options = { host, port: Number(port), rejectUnauthorized: false, ALPNProtocols: ['h2'] };
    return new Attacker((attacker) => {
      for (let i = 0; i < 5; i++) {
        attacker.#keep(connect(options));
        attacker.#keep(connectTls(options));
        attacker.#keep(connect(options)).write(Buffer.alloc(random.between(1, 100_000), 'noise'));
      }
    });
  }

  async stop(): Promise<void> {
    this.#over = true;
    await this.#running;
    for (const { close } of this.#streams) close();
    for (const socket of this.#sockets) socket.destroy();
  }

  async #run(wave: (attacker: Attacker) => void): Promise<void> {
    await pause(0);
    for (let i = 0; i < WAVES && !this.#over; i++) {
      wave(this);
      await pause(WAVE_MS);
    }
  }

  #keep<S extends Socket>(socket: S): S {
    this.#sockets.add(socket);
    return socket.on('error', () => {}).once('close', () => this.#sockets.delete(socket));
  }
}
