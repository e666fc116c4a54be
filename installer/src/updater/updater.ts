/** @file The updater's state machine. It has no I/O of its own, and any step can be repeated after a crash. */
import { codes, errorFrom } from '@hypersync/base';
import { shape, type JobStatus, type NodeState, type Order } from '@hypersync/base/updater';
import type { Job } from './journal.ts';

/** The fields of a job that preparing a release determines. */
export type Prepared = Pick<Job, 'generation' | 'isOwnGeneration' | 'equivalent' | 'choice' | 'previousChoice'>;

/** The changes that an updater makes to its installation. */
export interface Installation {
  /**
   * Downloads, verifies and tests a release, and checks it against the node.
   * @param onWrite Receives the number of a generation before it is written.
   */
  prepare(order: Order, onWrite: (generation: number) => Promise<void>): Promise<Prepared>;
  /** Verifies the prepared generation again and activates it. */
  activate(job: Job): Promise<void>;
  /** Throws unless the node could start with the generation that it ran before. */
  checkPrevious(job: Job): Promise<void>;
  /** Warns of what the host is left with if it gives up the job now. It never rejects. */
  describeReturn(job: Job): Promise<string | undefined>;
  /** Activates the generation that the node ran before. */
  restore(job: Job): Promise<void>;
  /** Removes the generation that was written for a job, and optionally keeps its release from being offered again. */
  discard(job: Job, options: { readonly declines: boolean }): Promise<void>;
}

/** What the state machine needs from its surroundings. */
export interface UpdaterDeps {
  readonly installation: Installation;
  /** Runs the restart command. Resolves when it exits: to null on success, and otherwise to the problem. */
  readonly restart: () => Promise<string | null>;
  readonly save: (job: Job) => Promise<void>;
  /** Returns monotonic time, in ms. */
  readonly now: () => number;
  readonly startTimeoutMs: number;
  readonly log: (message: string) => void;
}

/** The last run of the restart command for the current state. */
interface Restart {
  readonly at: number;
  /** The node's run that the command was meant to replace, or null if the node was down. */
  readonly run: number | null;
  readonly attempt: number;
  exit: { readonly at: number; readonly problem: string | null } | null;
}

/** After its own start, an updater waits this long for its node, which may be starting with the host. */
const GRACE_MS = 3000;
const MAX_RESTARTS = 3;
const SAVE_RETRY_MS = 2000;

/** Follows a node's orders, and rolls back by itself if the node does not survive them. */
export class Updater {
  readonly #deps: UpdaterDeps;
  #job: Job | null;
  #node: NodeState | null = null;
  #heardAt: number;
  /** When the node last reported another process, phase or order. */
  #changedAt: number;
  /** Why the node's process ended, if it did so unasked while it ran the new generation. */
  #crash: string | null = null;
  #restart: Restart | null = null;
  /** Whether this process has made the switch that the job's state calls for. */
  #isSwitched = false;
  /** When a write of the job last failed; null if the journal is current. */
  #unsavedAt: number | null = null;
  readonly #graceUntil: number;

  constructor(deps: UpdaterDeps, job: Job | null) {
    this.#deps = deps;
    this.#job = job;
    this.#heardAt = deps.now();
    this.#changedAt = deps.now();
    this.#graceUntil = deps.now() + Math.min(GRACE_MS, deps.startTimeoutMs / 2);
  }

  get status(): JobStatus | null {
    if (this.#job === null) return null;
    const { upgrade, state, equivalent, previous, problem, warning, isEnded } = this.#job;
    // If the node already runs equivalent contents, its own generation is reported, so that it does not restart.
    const generation = equivalent === this.runningGeneration ? equivalent : this.#job.generation;
    return { upgrade, state, generation, previous, problem, ...(warning !== undefined && { warning }), isEnded };
  }

  /** The generation that the node runs; null while it is not connected. */
  get runningGeneration(): number | null {
    return this.#node?.generation ?? null;
  }

  receive(node: NodeState): void {
    const last = this.#node;
    this.#node = node;
    this.#heardAt = this.#deps.now();
    if (last?.run !== node.run || last.phase !== node.phase || last.order?.action !== node.order?.action)
      this.#changedAt = this.#heardAt;
  }

  disconnected(): void {
    const node = this.#node;
    this.#node = null;
    const job = this.#job;
    const isWatched = job?.state === 'active' || job?.state === 'confirmed';
    if (!isWatched || node === null || !runsRelease(node, job) || node.phase === 'stopping') return;
    this.#crash = node.failure === null ? 'The node’s process ended.' : `The node did not start: ${node.failure}`;
  }

  /** Takes the next step, if one is due. Calls must not overlap. If it throws, the next call tries again. */
  async step(): Promise<void> {
    const job = this.#job;
    const order = this.#liveNode?.order ?? null;
    if (job === null || job.isEnded) {
      if (order !== null && order.upgrade !== job?.upgrade) await this.#begin(order);
      else if (job !== null && this.#deps.now() - (this.#unsavedAt ?? Infinity) > SAVE_RETRY_MS) await this.#save(job);
      return;
    }
    const action = this.#actionFor(job);
    switch (job.state) {
      case 'preparing':
      case 'prepared':
        return this.#beforeTurn(job, action);
      case 'active':
      case 'confirmed':
        return this.#watch(job, action);
      case 'reverting':
        return this.#goBack(job);
      case 'reverted':
        // A process that was launched just before the switch back still runs the new generation.
        if (job.generation !== job.previous && this.#liveNode?.generation === job.generation)
          return this.#enter({ ...job, state: 'reverting' });
        return this.#endIfAsked(job, action);
      case 'dropped':
        return this.#endIfAsked(job, action);
      case 'kept':
        if (this.#liveNode === null && this.#restart === null) this.#runRestart();
        return this.#endIfAsked(job, action);
    }
  }

  /** The node's last report, unless it has disconnected or hangs. */
  get #liveNode(): NodeState | null {
    return this.#hasTimedOut(this.#heardAt) ? null : this.#node;
  }

  #hasTimedOut(since: number): boolean {
    return this.#deps.now() - since > this.#deps.startTimeoutMs;
  }

  /** Returns what the node wants done with a job, or null while that is not known. */
  #actionFor(job: Job): Order['action'] | null {
    const node = this.#liveNode;
    if (node === null) return null;
    if (node.order !== null) return node.order.upgrade === job.upgrade ? node.order.action : 'end';
    // A node that has lost its record of the upgrade learns it again from its peers, unless its data was replaced.
    return node.phase === 'running' && this.#hasTimedOut(this.#changedAt) ? 'end' : null;
  }

  async #begin({ upgrade, release, selector, action, timeoutSeconds }: Order): Promise<void> {
    if (action === 'end') return;
    // A host that has joined since a rollback declines that release too, so that all hosts are offered the same one.
    const state = action === 'decline' ? 'dropped' : 'preparing';
    const isLost = action !== 'prepare' && action !== 'decline';
    const job: Job = {
      upgrade,
      release,
      ...(selector.tier !== undefined && { tier: selector.tier }),
      timeoutSeconds,
      state: isLost ? 'kept' : state,
      problem: isLost ? 'The updater has lost its journal, so it does not know what the node ran before.' : null,
      generation: null,
      previous: null,
      isOwnGeneration: false,
      choice: null,
      previousChoice: null,
      isEnded: false,
    };
    await this.#enter({ ...job, warning: await this.#deps.installation.describeReturn(job) });
  }

  async #beforeTurn(job: Job, action: Order['action'] | null): Promise<void> {
    const node = this.#liveNode;
    if (node === null || action === null) return;
    if (action === 'revert' || action === 'end' || action === 'decline')
      return this.#enter({ ...job, state: 'dropped' });
    if (job.state === 'preparing' && node.order !== null) return this.#prepare(job, node.order);
    if (action === 'activate' && node.mayRestart)
      await this.#enter({ ...job, state: 'active', previous: node.generation });
  }

  async #prepare(unprepared: Job, order: Order): Promise<void> {
    const { installation } = this.#deps;
    let job = unprepared;
    try {
      // An interrupted attempt may have left a generation behind.
      if (job.isOwnGeneration) await installation.discard(job, { declines: false });
      const prepared = await installation.prepare(order, (generation) => {
        job = { ...job, generation, isOwnGeneration: true };
        return this.#save(job);
      });
      await this.#enter({ ...job, ...prepared, state: 'prepared' });
    } catch (thrown) {
      await this.#enter({ ...job, state: 'dropped', problem: problemIn(thrown) });
    }
  }

  async #watch(job: Job, action: Order['action'] | null): Promise<void> {
    if (action === 'revert') return this.#revert(job, null);
    if (job.state === 'active' && !this.#isSwitched) {
      try {
        await this.#deps.installation.activate(job);
      } catch (thrown) {
        return this.#revert(job, problemIn(thrown));
      }
      this.#isSwitched = true;
      return;
    }
    const failure = this.#failureOf(job);
    if (failure !== null) return this.#revert(job, failure);
    if (job.state === 'confirmed') return this.#endIfAsked(job, action);
    const isEnding = action === 'end' || action === 'decline';
    if (runsRelease(this.#liveNode, job)) {
      if (action === 'confirm' || isEnding) await this.#enter({ ...job, state: 'confirmed' });
    } else if (isEnding) await this.#revert(job, null);
    else if (this.#restart === null && this.#mayRestart) this.#runRestart();
  }

  /** Returns why the node counts as failed with the new generation, or null. */
  #failureOf(job: Job): string | null {
    const { timeoutSeconds } = job;
    const { now, startTimeoutMs } = this.#deps;
    const node = this.#liveNode;
    const exit = this.#restart?.exit ?? null;
    if (this.#crash !== null) return this.#crash;
    if (node !== null && runsRelease(node, job)) {
      const hangs = node.phase === 'starting' && now() - this.#changedAt > 1000 * timeoutSeconds;
      return hangs ? `The node did not finish starting within ${timeoutSeconds} s.` : null;
    }
    if (exit?.problem != null) return exit.problem;
    if (node === null) {
      const since = Math.max(this.#heardAt, this.#restart?.at ?? 0);
      return this.#hasTimedOut(since) ? `The node did not come back within ${startTimeoutMs / 1000} s.` : null;
    }
    const isIgnored = exit !== null && node.phase !== 'stopping' && this.#hasTimedOut(exit.at);
    return isIgnored ? 'The restart command succeeded, but did not start the node from this installation.' : null;
  }

  async #revert(job: Job, problem: string | null): Promise<void> {
    try {
      if (this.#liveNode?.generation !== job.previous) await this.#deps.installation.checkPrevious(job);
    } catch (thrown) {
      const reasons = [problem, 'The host cannot go back.', problemIn(thrown)];
      return this.#enter({ ...job, state: 'kept', problem: shape.clip(reasons.join(' ').trim()) });
    }
    const warning = await this.#deps.installation.describeReturn(job);
    const restart = this.#restart;
    await this.#enter({ ...job, state: 'reverting', problem: problem && shape.clip(problem), warning });
    // A command that has yet to stop the old process will start the previous generation.
    if (restart?.exit === null && restart.run === this.#liveNode?.run) this.#restart = restart;
  }

  async #goBack(job: Job): Promise<void> {
    if (!this.#isSwitched) await this.#deps.installation.restore(job);
    this.#isSwitched = true;
    const node = this.#liveNode;
    const restart = this.#restart;
    const isPending = restart !== null && !this.#hasTimedOut(Math.max(restart.at, restart.exit?.at ?? 0));
    if (node?.generation === job.previous) {
      const isBeingReplaced = node.phase === 'stopping' || (isPending && restart.run === node.run);
      if (!isBeingReplaced) await this.#enter({ ...job, state: 'reverted' });
    } else if (!isPending && (restart?.attempt ?? 0) < MAX_RESTARTS && this.#mayRestart) this.#runRestart();
  }

  /**
   * Whether the node may be restarted now. A running node must agree to the restart. Restarting a node that is already
   * down costs its cluster nothing.
   */
  get #mayRestart(): boolean {
    const node = this.#liveNode;
    return node === null ? this.#deps.now() >= this.#graceUntil : node.mayRestart && node.phase !== 'stopping';
  }

  #runRestart(): void {
    const { now, log } = this.#deps;
    const attempt = (this.#restart?.attempt ?? 0) + 1;
    const restart: Restart = { at: now(), run: this.#liveNode?.run ?? null, attempt, exit: null };
    this.#restart = restart;
    log('Restarting the node.');
    void this.#deps.restart().then((problem) => {
      restart.exit = { at: now(), problem };
      if (problem !== null) log(problem);
    });
  }

  async #endIfAsked(job: Job, action: Order['action'] | null): Promise<void> {
    if (action !== 'end' && action !== 'decline') return;
    // A failed change of tier says nothing about the release, which the host goes on running.
    const declines = job.tier === undefined && (action === 'decline' || job.state === 'reverted');
    if (job.state === 'dropped' || job.state === 'reverted') await this.#deps.installation.discard(job, { declines });
    await this.#save({ ...job, isEnded: true });
    this.#deps.log(`The upgrade to release ${job.release} has ended.`);
  }

  async #enter(job: Job): Promise<void> {
    await this.#save(job);
    // A node that has crashed while `confirmed` was being saved must still be rolled back.
    if (job.state !== 'confirmed') this.#crash = null;
    this.#restart = null;
    this.#isSwitched = false;
    this.#deps.log(`Release ${job.release}: ${job.state}. ${job.problem ?? ''}`.trim());
    if (job.warning !== undefined && (job.state === 'reverting' || job.state === 'dropped'))
      this.#deps.log(job.warning);
  }

  /**
   * Saves a job. A failed write is tolerated for the states that give an upgrade up, because giving up must work on a
   * full disk. After a crash, the updater reaches those states again from the last stored state.
   */
  async #save(job: Job): Promise<void> {
    try {
      await this.#deps.save(job);
      this.#unsavedAt = null;
    } catch (thrown) {
      const mustBeDurable = job.state === 'prepared' || job.state === 'active' || job.state === 'confirmed';
      if (mustBeDurable && !job.isEnded) throw thrown;
      if (this.#unsavedAt === null) this.#deps.log(problemIn(thrown));
      this.#unsavedAt = this.#deps.now();
    }
    this.#job = job;
  }
}

function runsRelease(node: NodeState | null, { generation, equivalent }: Job): boolean {
  return node !== null && (node.generation === generation || node.generation === equivalent);
}

/** Describes an error for the cluster. The updater's own shutdown says nothing about a release, and is rethrown. */
export function problemIn(thrown: unknown): string {
  const { code, message } = errorFrom(thrown);
  if (code === codes.interrupted) throw thrown;
  return shape.clip(`${code}: ${message}`);
}
