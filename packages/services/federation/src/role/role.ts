import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { refuseEmptyNames } from '../protocol/empty-names.ts';
import { noLog, type Log } from '../protocol/log.ts';
import { runGuarded, type GuardedOptions, type GuardedResult } from './guarded-command.ts';
import { Hooks, type Hook, type HookOptions } from './hooks.ts';
import { NotLeaderError } from './not-leader-error.ts';

export interface RoleOptions {
  readonly nodeId: string;
  readonly log?: Log | undefined;
}

/**
 * Why a leadership ended. With `stopped` (the agent shuts down) and `resigned` (it makes way for another), a lease
 * is held until the demotion hooks have run. With `expired` and `replaced`, another agent may already lead.
 */
export type DemotionReason = 'stopped' | 'resigned' | 'expired' | 'replaced';

/** What an election knows about a leader. */
export interface LeaderDetails {
  /** Where the leader accepts requests. */
  readonly address?: string | null | undefined;
  /** Greater than that of every earlier leader. A different token starts a new leadership. @default 0 */
  readonly fencingToken?: number | undefined;
  /** The forge's signed lease token. If omitted, a leadership that continues keeps the one it has. */
  readonly leaseToken?: string | null | undefined;
  /** Returns how much longer this agent may act without a lease renewal, in ms. By default there is no deadline. */
  readonly remainingMs?: (() => number) | undefined;
  /**
   * Whether `remainingMs` stays accurate after a stop or a resignation, because the lease is renewed until `settled()`
   * resolves. The grace period of a guarded command may then be longer than the lease.
   * @default false
   */
  readonly renewsUntilSettled?: boolean | undefined;
  /** What the demotion hooks are told if the call ends this agent's leadership. @default 'replaced' */
  readonly reason?: DemotionReason | undefined;
}

/** What a promotion hook is told. */
export interface Promotion {
  readonly fencingToken: number;
  /** Aborts when this leadership ends. */
  readonly signal: AbortSignal;
}

/** What a demotion hook is told. */
export interface Demotion {
  /** The token of the leadership that has ended. */
  readonly fencingToken: number;
  readonly reason: DemotionReason;
  /** The new leader, if it is known already. */
  readonly leaderId: string | null;
}

interface Leader {
  readonly id: string;
  readonly address: string | null;
  readonly fencingToken: number;
  readonly leaseToken: string | null;
  readonly remainingMs: () => number;
  readonly renewsUntilSettled: boolean;
}

/** One period in which this agent leads. */
interface Leadership {
  readonly controller: AbortController;
  /** Why it has ended, and its last state. */
  end?: { readonly reason: DemotionReason; readonly leader: Leader };
}

/** The longest pause between two checks of the deadline. Timers notice neither a clock step nor a suspension. */
const CHECK_MS = 250;

const HOOK_OPTIONS: OptionRules<HookOptions> = { timeoutMs: 'positive?' };

const ROLE_OPTIONS: OptionRules<RoleOptions> = { nodeId: 'string', log: 'function?' };

const LEADER_DETAILS: OptionRules<LeaderDetails> = {
  address: 'string|null?',
  fencingToken: 'number?',
  leaseToken: 'string|null?',
  remainingMs: 'function?',
  renewsUntilSettled: 'boolean?',
  reason: ['expired', 'replaced', 'resigned', 'stopped', undefined],
};

const GUARDED_OPTIONS: OptionRules<GuardedOptions> = {
  cwd: 'string?',
  env: 'object?',
  graceMs: 'nonnegative?',
  replacedGraceMs: 'nonnegative?',
  output: ['capture', 'inherit', undefined],
  containment: ['pid-namespace', 'process-tree', 'strongest', undefined],
};

/** Whether this federation agent is the leader or a witness. An election sets the role, and applications read it. */
export class Role {
  readonly nodeId: string;
  readonly #log: Log;
  readonly #promotionHooks: Hooks<Promotion>;
  readonly #demotionHooks: Hooks<Demotion>;
  readonly #commands = new Set<Promise<unknown>>();
  #leader: Leader | undefined;
  /** Exists while this agent leads. */
  #leadership: Leadership | undefined;
  #timer: NodeJS.Timeout | undefined;
  #hooksDone = Promise.resolve();

  constructor(options: RoleOptions) {
    checkOptions('Role', options, ROLE_OPTIONS);
    refuseEmptyNames('Role', options);
    const { nodeId, log = noLog } = options;
    this.nodeId = nodeId;
    this.#log = log;
    this.#promotionHooks = new Hooks('promotion', log);
    this.#demotionHooks = new Hooks('demotion', log);
  }

  /** Whether this agent leads at the moment of the call. It checks the deadline, and does not rely on a timer. */
  amLeader(): boolean {
    return this.#current()?.id === this.nodeId;
  }

  /** @throws NotLeaderError unless this agent leads. */
  assertLeader(): void {
    if (!this.amLeader()) throw this.#notLeader('is not the leader');
  }

  leaderId(): string | null {
    return this.#current()?.id ?? null;
  }

  leaderAddress(): string | null {
    return this.#current()?.address ?? null;
  }

  /** Returns this agent's fencing token, or null for a witness. */
  fencingToken(): number | null {
    return this.amLeader() ? this.#leader!.fencingToken : null;
  }

  /** Returns the lease token that the forge issued to this agent, or null for a witness or if there is none. */
  leaseToken(): string | null {
    return this.amLeader() ? this.#leader!.leaseToken : null;
  }

  /** Aborts, with a `NotLeaderError`, when the current leadership ends. For a witness it has already aborted. */
  get signal(): AbortSignal {
    return this.amLeader()
      ? this.#leadership!.controller.signal
      : AbortSignal.abort(this.#notLeader('is not the leader'));
  }

  /** Records the leader, or null if none is known. The role changes at once, and the hooks run afterwards. */
  setLeader(id: string | null, details: LeaderDetails = {}): void {
    checkOptions('role.setLeader', details, LEADER_DETAILS);
    const { address = null, fencingToken = 0, remainingMs = () => Infinity, reason = 'replaced' } = details;
    const previous = this.#current();
    const continues = previous?.id === id && previous.fencingToken === fencingToken;
    const { leaseToken = continues ? previous.leaseToken : null, renewsUntilSettled = false } = details;
    const isValid = id !== null && (id !== this.nodeId || remainingMs() > 0);
    const next = isValid ? { id, address, fencingToken, leaseToken, remainingMs, renewsUntilSettled } : undefined;
    if (continues && isValid) this.#leader = next;
    else this.#change(next, reason);
  }

  /** Ends this agent's leadership with the reason `resigned`. It has no effect on a witness. */
  resign(): void {
    if (this.amLeader()) this.setLeader(null, { reason: 'resigned' });
  }

  /** Replaces the lease token, unless the leadership with this fencing token has ended. */
  setLeaseToken(fencingToken: number, leaseToken: string | null): void {
    if (this.fencingToken() === fencingToken) this.#leader = { ...this.#leader!, leaseToken };
  }

  /** Adds a hook that runs after this agent has become the leader. Returns a function that removes it. */
  onPromote(hook: Hook<Promotion>, options?: HookOptions): () => void {
    checkOptions('role.onPromote', options ?? {}, HOOK_OPTIONS);
    return this.#promotionHooks.add(hook, options);
  }

  /** Adds a hook that runs after this agent has stopped being the leader. Returns a function that removes it. */
  onDemote(hook: Hook<Demotion>, options?: HookOptions): () => void {
    checkOptions('role.onDemote', options ?? {}, HOOK_OPTIONS);
    return this.#demotionHooks.add(hook, options);
  }

  /** Resolves when the hooks of all changes so far have run, and the commands of ended leaderships have stopped. */
  settled(): Promise<void> {
    return this.#hooksDone;
  }

  /**
   * Runs a program, without a shell, for as long as this agent leads. A non-zero exit code is returned, not thrown.
   * If the guard stops the program while this agent still leads, the agent resigns.
   * @throws NotLeaderError if this agent does not lead, or its leadership ends before the program does.
   * @throws HS-2522 if the program cannot be started or a supervisor dies, and HS-2563 for an unavailable containment.
   */
  async shGuarded(argv: readonly string[], options: GuardedOptions = {}): Promise<GuardedResult> {
    checkOptions('role.shGuarded', options, GUARDED_OPTIONS);
    const leadership = this.amLeader() ? this.#leadership : undefined;
    if (leadership === undefined) throw this.#notLeader('is not the leader');
    const guard = {
      signal: leadership.controller.signal,
      log: this.#log,
      remainingMs: () => this.#remainingMs(leadership),
      wasReplaced: () => leadership.end?.reason === 'replaced',
      resign: () => this.resign(),
    };
    const command = runGuarded(argv, guard, options);
    this.#commands.add(command);
    return command.finally(() => this.#commands.delete(command));
  }

  /** Returns how much longer the commands of a leadership may run. */
  #remainingMs(leadership: Leadership): number {
    const leader = this.#current();
    const { end } = leadership;
    if (end === undefined) return leader?.remainingMs() ?? 0;
    const isOrderly = end.reason === 'stopped' || end.reason === 'resigned';
    return isOrderly && end.leader.renewsUntilSettled ? end.leader.remainingMs() : 0;
  }

  #current(): Leader | undefined {
    if (this.#leader?.id === this.nodeId && this.#leader.remainingMs() <= 0) this.#change(undefined, 'expired');
    return this.#leader;
  }

  #change(next: Leader | undefined, reason: DemotionReason): void {
    const previous = this.#leader;
    const ended = this.#leadership;
    clearTimeout(this.#timer);
    this.#leader = next;
    this.#leadership = undefined;
    if (ended !== undefined && previous !== undefined) {
      ended.end = { reason, leader: previous };
      this.#demote({ fencingToken: previous.fencingToken, reason, leaderId: next?.id ?? null });
    }
    if (next?.id === this.nodeId) this.#promote(next.fencingToken);
    else if (next !== undefined && next.id !== previous?.id)
      this.#log('info', 'Following the leader as a witness.', { leader: next.id, address: next.address });
    // Listeners run synchronously and may read the role, so this comes last.
    ended?.controller.abort(this.#notLeader('is no longer the leader'));
  }

  #promote(fencingToken: number): void {
    this.#leadership = { controller: new AbortController() };
    const { signal } = this.#leadership.controller;
    this.#log('info', 'Promoted to leader.', { fencingToken });
    this.#hooksDone = this.#hooksDone.then(() => this.#promotionHooks.run({ fencingToken, signal }, signal));
    this.#watchDeadline();
  }

  #demote(demotion: Demotion): void {
    const { fencingToken, reason } = demotion;
    this.#log(reason === 'expired' ? 'warn' : 'info', 'Demoted to witness.', { fencingToken, reason });
    const hooks = this.#hooksDone.then(() => this.#demotionHooks.run(demotion));
    this.#hooksDone = Promise.allSettled([hooks, ...this.#commands]).then(() => {});
  }

  #watchDeadline(): void {
    const check = (): void => {
      if (this.amLeader()) this.#watchDeadline();
    };
    this.#timer = setTimeout(check, Math.max(1, Math.min(CHECK_MS, this.#leader!.remainingMs()))).unref();
  }

  #notLeader(what: string): NotLeaderError {
    const other = this.#leader?.id === this.nodeId ? undefined : this.#leader;
    const leader = other === undefined ? 'No other leader is known.' : `The leader is "${other.id}".`;
    return new NotLeaderError(`Agent "${this.nodeId}" ${what}. ${leader}`, other?.id, other?.address);
  }
}
