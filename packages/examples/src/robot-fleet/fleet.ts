// Plays the operator and the radio link: it runs each robot's node as a process on this machine.
import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { parse, stringify } from 'yaml';

interface Settings {
  readonly peers: readonly { readonly id: string; readonly address: string; readonly public_key: string }[];
}

/** The node processes of the robots whose configurations are in one folder. */
export class Fleet implements AsyncDisposable {
  readonly #folder: string;
  readonly #nodes = new Map<string, ChildProcess>();
  /** Drops every connection, like a radio that is out of range. */
  readonly #deadLink = createServer((socket) => socket.destroy());

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Starts a robot's node, or restarts it with its link to the others. */
  async bringOnline(robot: string): Promise<void> {
    await this.#serve(robot, this.#file(robot));
  }

  /** Restarts a robot's node so that only its own clients can reach it. */
  async takeOffline(robot: string): Promise<void> {
    if (!this.#deadLink.listening) await once(this.#deadLink.listen(0, '127.0.0.1'), 'listening');
    const address = `127.0.0.1:${(this.#deadLink.address() as AddressInfo).port}`;
    const settings = this.#settings(robot);
    const peers = settings.peers.map((peer) => (peer.id === robot ? peer : { ...peer, address }));
    const file = this.#file(robot, 'offline.yaml');
    writeFileSync(file, stringify({ consensus: { ...settings, bind_address: '127.0.0.1:0', peers } }));
    await this.#serve(robot, file);
  }

  async add(robot: string, through: string): Promise<void> {
    await this.bringOnline(robot);
    const { address, public_key: key } = this.#settings(robot).peers.find(({ id }) => id === robot)!;
    await this.#members(through, 'add', `${robot}=${address}`, '--public-key', key);
  }

  async remove(robot: string, through: string): Promise<void> {
    await this.#members(through, 'remove', robot);
    await this.#stop(robot);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#nodes.keys()].map((robot) => this.#stop(robot)));
    this.#deadLink.close();
  }

  async #serve(robot: string, file: string): Promise<void> {
    await this.#stop(robot);
    const node = spawn('hypersync', ['serve', '--config', file]);
    let log = '';
    node.stderr.on('data', (text: Buffer) => (log += text.toString()));
    await once(node, 'spawn');
    this.#nodes.set(robot, node);
    // A node prints its addresses once it listens.
    await Promise.race([once(createInterface(node.stdout), 'line'), once(node, 'close')]);
    assert.ok(node.exitCode === null, `${robot} did not start:\n${log}`);
  }

  async #stop(robot: string): Promise<void> {
    const node = this.#nodes.get(robot);
    if (node?.kill() === true) await once(node, 'exit');
  }

  async #members(through: string, ...args: string[]): Promise<void> {
    await promisify(execFile)('hypersync', ['members', ...args, '--config', this.#file(through)]);
  }

  #file(robot: string, name = 'node.yaml'): string {
    return join(this.#folder, robot, name);
  }

  #settings(robot: string): Settings {
    return (parse(readFileSync(this.#file(robot), 'utf8')) as { consensus: Settings }).consensus;
  }
}
