import type { LeaderDetails } from '../role/role.ts';
import type { Settings } from './settings.ts';
import { pause } from '../protocol/waiting.ts';

/** The pause after a resignation, so that an agent that is promoted again and resigns again does not spin. */
const RESIGNATION_PAUSE_MS = 1000;

interface DriverDeps {
  readonly closing: AbortSignal;
  /** Returns how much longer this agent may lead. */
  readonly remainingMs: () => number;
  /** Called when a leadership has ended, and again when it has stopped. */
  readonly onChange: () => void;
}

/** Applies the results of a `highest-epoch` election to the role, and tracks how each leadership ends. */
export class RoleDriver {
  readonly #settings: Settings;
  readonly #deps: DriverDeps;
  /** The term under which the election wants this agent to lead. If it ends before its deadline, the agent resigned. */
  #wantedTerm: number | undefined;
  #resignedTerm: number | undefined;
  #stoppingLeaderships = 0;

  constructor(settings: Settings, deps: DriverDeps) {
    this.#settings = settings;
    this.#deps = deps;
  }

  /** The term from which this agent resigned, unless it has led since. */
  get resignedTerm(): number | undefined {
    return this.#resignedTerm;
  }

  /** Whether the hooks or commands of an ended leadership may still be running. */
  get isStopping(): boolean {
    return this.#stoppingLeaderships > 0;
  }

  lead(fencingToken: number): void {
    const { role, self } = this.#settings;
    const { remainingMs } = this.#deps;
    if (role.fencingToken() === fencingToken || remainingMs() <= 0) return;
    this.#wantedTerm = fencingToken;
    this.#resignedTerm = undefined;
    role.setLeader(self.nodeId, { address: self.address, fencingToken, remainingMs });
    const { signal } = role;
    if (signal.aborted) void this.#onEnded(fencingToken);
    else signal.addEventListener('abort', () => void this.#onEnded(fencingToken), { once: true });
  }

  /** Makes this agent a witness of another leader, or of none. */
  follow(leader: string | null, details?: LeaderDetails): void {
    this.#wantedTerm = undefined;
    this.#settings.role.setLeader(leader, details);
  }

  async #onEnded(term: number): Promise<void> {
    const { closing, remainingMs, onChange } = this.#deps;
    const hasResigned = term === this.#wantedTerm && remainingMs() > 0;
    if (hasResigned) this.#resignedTerm = term;
    this.#stoppingLeaderships++;
    onChange();
    await Promise.all([this.#settings.role.settled(), pause(hasResigned ? RESIGNATION_PAUSE_MS : 0, closing)]);
    this.#stoppingLeaderships--;
    onChange();
  }
}
