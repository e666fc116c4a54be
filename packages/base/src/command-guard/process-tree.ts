import { setTimeout as sleep } from 'node:timers/promises';
import { errorCode } from './error-code.ts';
import { hasMarker, listPids, readProcess, sendSignal, type Marker, type ProcessEntry } from './process-table.ts';

interface Scan {
  readonly pids: readonly number[];
  /** False if processes kept ending before they could be examined, so that a child of theirs may have been missed. */
  readonly isComplete: boolean;
}

const LISTINGS_PER_SCAN = 20;
/** On a host that forks all the time, this many incomplete scans that find nothing count as a complete one. */
const MAX_EMPTY_SCANS = 50;
const LINGERING_MS = 2000;
const RESCAN_MS = 2;
const SLOW_RESCAN_MS = 200;
const OUT_OF_RESOURCES = new Set(['EMFILE', 'ENFILE', 'ENOMEM']);

/** The processes of one command: those with its marker, their children, and the members of their sessions. */
export class ProcessTree {
  readonly #marker: Marker;
  /** The start time of each member found so far, by PID. It tells a member from a later process with its PID. */
  readonly #startTimes = new Map<number, number>();
  /** The command's own session. It is forgotten once it is empty, because the system may then reuse the ID. */
  #session: number | undefined;

  constructor(marker: Marker, session?: number) {
    this.#marker = marker;
    this.#session = session;
  }

  isEmpty(): boolean {
    return this.#scan().pids.length === 0;
  }

  /** Sends SIGTERM to each process once. What they start in order to clean up does not get it. */
  terminate(): void {
    const entries = this.#scan().pids.flatMap((pid) => readProcess(pid) ?? []);
    // Parents come first, so that a script does not go on to its next step when the current one ends.
    entries.sort((a, b) => a.startTime - b.startTime || a.pid - b.pid);
    // The command's own group is signalled as a whole, which includes what it has forked since the scan.
    const targets = entries.map(({ pid, group }) => (group === this.#session ? -group : pid));
    for (const target of new Set(targets)) sendSignal(target, 'SIGTERM');
  }

  /**
   * Kills the processes, and resolves when they are gone.
   * @param onLingering Called once if some outlast SIGKILL, as those of another user or in uninterruptible I/O do.
   */
  async kill(onLingering?: (pids: readonly number[]) => void): Promise<void> {
    const began = performance.now();
    let isLingering = false;
    let emptyScans = 0;
    while (emptyScans < MAX_EMPTY_SCANS) {
      try {
        const { pids, isComplete } = this.#freezeAndKill();
        if (pids.length === 0 && isComplete) return;
        emptyScans = pids.length === 0 ? emptyScans + 1 : 0;
        if (pids.length > 0 && !isLingering && performance.now() - began > LINGERING_MS) {
          isLingering = true;
          onLingering?.(pids);
        }
      } catch (error) {
        if (!OUT_OF_RESOURCES.has(errorCode(error))) throw error;
      }
      await sleep(isLingering ? SLOW_RESCAN_MS : RESCAN_MS);
    }
  }

  /** A frozen process cannot fork, stays the parent of its children, and cannot react to the death of another. */
  #freezeAndKill(): Scan {
    if (this.#session !== undefined) sendSignal(-this.#session, 'SIGSTOP');
    const scan = this.#scan((pid) => sendSignal(pid, 'SIGSTOP'));
    for (const pid of scan.pids) sendSignal(pid, 'SIGKILL');
    return scan;
  }

  /** Lists /proc repeatedly, until each process that is new in a listing is known not to be a member. */
  #scan(onFound?: (pid: number) => void): Scan {
    const seen = new Set<number>();
    const members = new Map<number, ProcessEntry>();
    const others = new Set<ProcessEntry>();
    const pids: number[] = [];
    const add = (entry: ProcessEntry): void => {
      members.set(entry.pid, entry);
      others.delete(entry);
      this.#startTimes.set(entry.pid, entry.startTime);
      // The watchdog and the init process of its namespace have the marker too.
      if (entry.hasExited || entry.pid === process.pid || entry.pid === 1) return;
      pids.push(entry.pid);
      onFound?.(entry.pid);
    };
    const isRelated = ({ parent, session }: ProcessEntry): boolean => members.has(parent) || members.has(session);

    let isComplete = false;
    for (let listing = 0; listing < LISTINGS_PER_SCAN && !isComplete; listing++) {
      isComplete = true;
      const unseen = listPids().filter((pid) => !seen.has(pid));
      // The newest come first, because they are the most likely to fork and exit.
      for (const pid of unseen.reverse()) {
        seen.add(pid);
        const entry = readProcess(pid);
        const isMember = entry && this.#identify(entry);
        if (isMember !== false || entry?.hasExited === true) isComplete = false;
        if (entry === undefined) continue;
        if (isMember === true) add(entry);
        else others.add(entry);
      }
      for (let related = [...others].filter(isRelated); related.length > 0; related = [...others].filter(isRelated)) {
        related.forEach(add);
        isComplete = false;
      }
    }
    if (isComplete && !members.values().some(({ session }) => session === this.#session)) this.#session = undefined;
    return { pids, isComplete };
  }

  /** Whether a process is a member regardless of its relatives, or undefined if it is gone. */
  #identify({ pid, session, startTime }: ProcessEntry): boolean | undefined {
    if (startTime < this.#marker.notBefore) return false;
    return session === this.#session || this.#startTimes.get(pid) === startTime || hasMarker(pid, this.#marker);
  }
}
