import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { ip } from './ip.ts';

/** wirefilter options: delay in ms in each direction, and packet loss in percent. */
const LINE = ['-d', '40+20', '-l', '2'];

/**
 * Adds delay and packet loss between a host and its bridge, for kernels without netem. Routes traffic through two
 * virtual interfaces, using the Debian packages vde-switch and vde-wirefilter.
 */
export class DegradedLink {
  readonly #bridge: string;
  readonly #link: string;
  readonly #folder = mkdtempSync(join(tmpdir(), 'line'));
  readonly #programs: ChildProcess[] = [];

  private constructor(bridge: string, link: string) {
    this.#bridge = bridge;
    this.#link = link;
  }

  static async open(bridge: string, link: string): Promise<DegradedLink> {
    const line = new DegradedLink(bridge, link);
    await line.#lay();
    return line;
  }

  async close(): Promise<void> {
    ip('link', 'set', this.#link, 'master', this.#bridge);
    for (const program of this.#programs) {
      const ended = once(program, 'exit');
      program.kill('SIGTERM');
      await ended;
    }
    for (const card of [this.#detour, ...this.#cards]) ip('link', 'del', card);
    rmSync(this.#folder, { recursive: true, force: true });
  }

  get #detour(): string {
    return `${this.#link}x`;
  }

  get #cards(): readonly [string, string] {
    return [`${this.#link}y`, `${this.#link}z`];
  }

  async #lay(): Promise<void> {
    const [near, far] = this.#cards;
    ip('link', 'add', this.#detour, 'type', 'bridge');
    for (const card of this.#cards) ip('tuntap', 'add', 'dev', card, 'mode', 'tap');
    ip('link', 'set', near, 'master', this.#detour, 'up');
    ip('link', 'set', far, 'master', this.#bridge, 'up');
    ip('link', 'set', this.#detour, 'up');
    const socket = join(this.#folder, 'switch');
    this.#start('vde_switch', '--hub', '--tap', near, '--sock', socket);
    while (!existsSync(join(socket, 'ctl'))) await pause(10);
    this.#start('wirefilter', '-v', `${socket}:tap://${far}`, ...LINE);
    ip('link', 'set', this.#link, 'master', this.#detour);
  }

  /** Starts a helper program, which exits when its standard input closes. */
  #start(command: string, ...args: string[]): void {
    this.#programs.push(spawn(command, args, { stdio: ['pipe', 'ignore', 'ignore'] }));
  }
}
