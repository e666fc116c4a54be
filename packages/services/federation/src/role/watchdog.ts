/**
 * @file The process that starts a guarded command and stops its process group. It is separate from the agent so that it
 * still acts when the agent has been killed or paused.
 */

/** A point in time by both clocks, in ms. It has passed as soon as either clock says so. */
export interface Deadline {
  /** By `process.hrtime`, which all processes of a machine share. */
  readonly monotonic: number;
  readonly wall: number;
}

export type WatchdogRequest =
  | {
      readonly type: 'start';
      readonly argv: readonly string[];
      readonly cwd: string | undefined;
      readonly env: NodeJS.ProcessEnv;
      readonly deadline: Deadline;
    }
  | { readonly type: 'extend'; readonly deadline: Deadline }
  /** Sends SIGTERM now, and SIGKILL at this deadline or the current one, whichever is earlier. */
  | { readonly type: 'stop'; readonly deadline: Deadline };

export type WatchdogOutcome =
  | { readonly type: 'exited'; readonly exitCode: number | null; readonly signal: NodeJS.Signals | null }
  | { readonly type: 'stopped' }
  | { readonly type: 'failed'; readonly message: string };

export type WatchdogReply = WatchdogOutcome | { readonly type: 'started'; readonly pid: number };

export function deadlineIn(ms: number): Deadline {
  return { monotonic: Number(process.hrtime.bigint()) / 1e6 + ms, wall: Date.now() + ms };
}

/** The watchdog's program, for `node -e`. It is text because a bundled runtime has no file that could hold it. */
export const WATCHDOG_SOURCE = `
const { spawn } = require('node:child_process');
const deadlines = {};
let child;
let stopping = false;

const hasPassed = ({ monotonic, wall }) => Number(process.hrtime.bigint()) / 1e6 >= monotonic || Date.now() >= wall;
const isOverdue = () => Object.values(deadlines).some(hasPassed);

function signalGroup(signal) {
  try {
    if (child?.pid !== undefined) process.kill(-child.pid, signal);
  } catch {
    // The group has no members left.
  }
}

function finish(outcome) {
  signalGroup('SIGKILL');
  child = undefined;
  process.send(outcome, () => process.exit());
}

function kill() {
  stopping = true;
  if (child === undefined) finish({ type: 'stopped' });
  else signalGroup('SIGKILL');
}

function start({ argv, cwd, env }) {
  if (stopping || isOverdue()) return kill();
  try {
    child = spawn(argv[0], argv.slice(1), { cwd, env, detached: true, stdio: 'inherit' });
  } catch ({ message }) {
    return finish({ type: 'failed', message });
  }
  child.once('spawn', () => process.send({ type: 'started', pid: child.pid }, () => {}));
  child.once('error', ({ message }) => finish({ type: 'failed', message }));
  child.once('exit', (exitCode, signal) => finish({ type: stopping ? 'stopped' : 'exited', exitCode, signal }));
  setInterval(() => isOverdue() && kill(), 20);
}

process.on('message', (request) => {
  deadlines[request.type === 'stop' ? 'grace' : 'lease'] = request.deadline;
  if (request.type === 'start') start(request);
  if (request.type === 'stop') {
    stopping = true;
    signalGroup('SIGTERM');
  }
});
for (const event of ['disconnect', 'SIGTERM', 'SIGINT', 'SIGHUP']) process.on(event, kill);
`;
