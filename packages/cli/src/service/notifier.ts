import { spawn, type ChildProcessByStdio } from 'node:child_process';
import type { Socket } from 'node:net';
import type { Readable, Writable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { plain } from '../report.ts';

/** One message to systemd. Each carries the whole state, so a later one makes up for one that is lost or skipped. */
export interface Notice {
  /** Assignments without spaces, such as `READY=1`. */
  readonly fields: readonly string[];
  readonly status: string;
}

export interface Notifier {
  /** Sends a notice in the background. It replaces one that has not been sent yet. */
  send(notice: Notice): void;
  /** Waits briefly until the last notice has been delivered. */
  close(): Promise<void>;
}

/** Reads two lines for each notice, and answers with one. It outlasts the signal that stops the unit's processes. */
const RELAY = `trap '' HUP INT TERM
while read -r fields && IFS= read -r status; do
  systemd-notify $fields "STATUS=$status" </dev/null >/dev/null
  echo
done`;

/** systemd drops a message of more than 4096 bytes. */
const MAX_STATUS_LENGTH = 1000;
const CLOSE_MS = 2000;

/**
 * Sends notices through systemd-notify, because Node.js has no Unix datagram sockets. The unit needs NotifyAccess=all.
 *
 * Spawning blocks Node.js for a time that grows with its memory, and fails when memory is short. So one shell is
 * started while the process is still small, and runs systemd-notify for one notice at a time, which keeps their order.
 * Failures are ignored, because the service works without a manager.
 */
export class SystemdNotifier implements Notifier {
  readonly #env: NodeJS.ProcessEnv;
  #relay: ChildProcessByStdio<Writable, Readable, null> | null = null;
  #next: Notice | null = null;
  /** Set while a notice is on its way. */
  #delivery: PromiseWithResolvers<void> | null = null;

  constructor(env: NodeJS.ProcessEnv) {
    this.#env = env;
  }

  send(notice: Notice): void {
    this.#next = notice;
    if (this.#delivery === null) this.#deliverNext();
  }

  async close(): Promise<void> {
    const timeout = new AbortController();
    await Promise.race([this.#delivery?.promise, delay(CLOSE_MS, undefined, { signal: timeout.signal })]);
    timeout.abort();
    this.#next = null;
    this.#relay?.stdin.end();
  }

  #deliverNext(): void {
    const notice = this.#next;
    this.#next = null;
    if (notice !== null) this.#relay ??= this.#startRelay();
    if (notice === null || this.#relay === null) {
      this.#delivery?.resolve();
      this.#delivery = null;
      return;
    }
    this.#delivery ??= Promise.withResolvers();
    const status = plain(notice.status).replaceAll(/\s+/g, ' ').slice(0, MAX_STATUS_LENGTH);
    this.#relay.stdin.write(`${notice.fields.join(' ')}\n${status}\n`);
  }

  /** Returns null if the system has no room for a process. The next notice tries again. */
  #startRelay(): ChildProcessByStdio<Writable, Readable, null> | null {
    try {
      const relay = spawn('/bin/sh', ['-c', RELAY, 'hypersync-notify'], {
        env: this.#env,
        stdio: ['pipe', 'pipe', 'ignore'],
      });
      const onEnd = (): void => {
        if (this.#relay !== relay) return;
        this.#relay = null;
        this.#next = null;
        this.#deliverNext();
      };
      relay.on('error', onEnd).on('exit', onEnd).unref();
      relay.stdin.on('error', onEnd);
      relay.stdout.on('data', () => this.#deliverNext());
      for (const pipe of [relay.stdin, relay.stdout]) (pipe as Socket).unref();
      return relay;
    } catch {
      // `spawn` throws only if the system cannot create a process. A lost notice must not stop the node.
      return null;
    }
  }
}
