/** @file The messages between the holder and its watchdog. */
import type { Deadline } from './deadline.ts';
import type { Marker } from './process-table.ts';

export type StopReason = 'requested' | 'deadline' | 'supervisor-died';

/** How a guarded command ended. */
export type Outcome =
  | { readonly type: 'exited'; readonly exitCode: number | null; readonly signal: NodeJS.Signals | null }
  | { readonly type: 'stopped'; readonly reason: StopReason }
  /** The command did not start. The code is the system's, such as ENOENT. */
  | { readonly type: 'failed'; readonly code: string };

export interface StartRequest {
  readonly type: 'start';
  readonly argv: readonly string[];
  readonly cwd: string | undefined;
  readonly env: NodeJS.ProcessEnv;
  readonly marker: Marker;
  readonly deadline: Deadline;
  readonly graceMs: number;
  /** The descriptor of the socket to the watchdog's sentinel, if there is one. */
  readonly sentinelFd: number | undefined;
}

export type Request =
  | StartRequest
  | { readonly type: 'extend'; readonly deadline: Deadline }
  | { readonly type: 'signal'; readonly signal: NodeJS.Signals }
  /** Sends SIGTERM now, and SIGKILL at this deadline or that of the lease, whichever is earlier. */
  | { readonly type: 'stop'; readonly deadline: Deadline };

/** Answers `start` and `extend`. Until `validUntil`, the system is assumed not to reuse the command's session ID. */
export interface Running {
  readonly type: 'running';
  readonly session: number;
  readonly validUntil: Deadline;
}

export type Reply = Outcome | Running | { readonly type: 'lingering'; readonly pids: readonly number[] };
