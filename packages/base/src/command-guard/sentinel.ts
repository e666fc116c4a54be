/**
 * @file A shell that kills a command's processes when its socket closes or a deadline passes. It is not a Node.js
 * process, a descendant of the holder or in its session, so what kills or pauses the other supervisors misses it.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readlink } from 'node:fs/promises';
import { Socket } from 'node:net';
import { now, type Deadline } from './deadline.ts';
import { SHELL, withLockLimit, type HostTools } from './host-tools.ts';
import type { Marker } from './process-table.ts';
import { interpreter } from '../platform/processes.ts';
import { killProgram, LOADER } from './programs.ts';
import { fallbackIf, isSystemCallError } from '../system-error.ts';

/** Each line on descriptor 3 is `done`, or the seconds within which the next must arrive, where 0 means no limit. */
const SCRIPT = `
trap '' HUP INT QUIT TERM USR1 USR2
# The open file outlives an upgrade that removes it.
exec 4<"$INTERPRETER"
receive() {
  if [ "$seconds" = 0 ] || [ -z "$TIMEOUT" ]; then read -r line
  else line=$("$TIMEOUT" --foreground -s KILL "$seconds" ${SHELL} -c 'read -r line && echo "$line"')
  fi <&3
}
supervise() {
  seconds=0
  until [ "$seconds" = done ]; do
    receive
    case $? in
      0) seconds=$line ;;
      129 | 130 | 131 | 138 | 140 | 143) ;; # One of the ignored signals has reached timeout.
      *)
        for attempt in 1 2 3 4 5 6 7 8 9 10; do /proc/self/fd/4 -e '${LOADER}' && break; done
        return ;;
    esac
  done
}
if [ "$ORPHAN" = true ]; then supervise & else supervise; fi
`;

/** Each deadline costs the shell two processes, so one is sent only if it differs by this part of the time left. */
const MIN_CHANGE = 0.1;

/** This process's connection to one such shell. */
export class Sentinel {
  readonly socket: Socket;
  /** Resolves when the shell has ended, or this side of the socket was closed. */
  readonly closed: Promise<unknown>;
  #sentDeadline = Infinity;

  private constructor(socket: Socket) {
    this.socket = socket;
    this.closed = new Promise((resolve) => socket.on('error', resolve).on('close', resolve).resume());
  }

  /** Starts the shell for the processes that have this marker. Returns undefined on a host without a shell. */
  static async start(tools: HostTools, marker: Marker): Promise<Sentinel | undefined> {
    if (tools.sh === undefined) return undefined;
    // Where Node.js is the init process of a container, an orphan would remain as a zombie.
    const init = await readlink('/proc/1/exe').catch(fallbackIf(isSystemCallError, undefined));
    const env = {
      SCRIPT,
      PROGRAM: killProgram(marker),
      INTERPRETER: interpreter(),
      TIMEOUT: tools.timeout,
      ORPHAN: String(init !== process.execPath),
    };
    // Without the marker of an enclosing guard, the sentinel survives that guard's kill and completes it.
    const [file, ...args] = [...withLockLimit(tools, 'unlimited'), tools.sh, '-c', 'eval "$SCRIPT"', 'guard-sentinel'];
    const shell = spawn(file, args, { cwd: '/', env, detached: true, stdio: ['ignore', 'ignore', 'ignore', 'pipe'] });
    await once(shell, 'spawn');
    shell.unref();
    const socket = shell.stdio[3];
    if (!(socket instanceof Socket)) throw new TypeError('The pipe to a child process is not a socket.');
    return new Sentinel(socket);
  }

  /** Whether the last deadline that the shell was sent has passed. It may be a little earlier than the holder's. */
  get isOverdue(): boolean {
    return now().monotonic >= this.#sentDeadline;
  }

  setDeadline({ monotonic }: Deadline): void {
    const remainingMs = Math.max(1, monotonic - now().monotonic);
    if (monotonic === this.#sentDeadline || Math.abs(monotonic - this.#sentDeadline) < MIN_CHANGE * remainingMs) return;
    this.#sentDeadline = monotonic;
    this.socket.write(`${remainingMs === Infinity ? 0 : Math.ceil(remainingMs) / 1000}\n`);
  }

  /** Lets the shell end without killing anything. */
  dismiss(): void {
    this.socket.write('done\n');
  }

  close(): void {
    this.socket.destroy();
  }
}
