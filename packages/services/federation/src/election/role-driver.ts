import type { LeaderDetails } from '../role/role.ts';
import type { Settings } from './settings.ts';
import { pause } from '../protocol/waiting.ts';

/** The pause after a resignation, so that an agent that is promoted again and resigns again does not spin. */
const RESIGNATION_PAUSE_MS = 1000;

/** Applies the results of a `highest-epoch` election to the role, and tracks how each leadership ends. */
export class RoleDriver {
  readonly #settings: Settings;
  readonly #closing: AbortSignal;
  readonly #onChange: () => void;
  /** The term under which the election wants this agent to lead. If that leadership ends anyway, the agent resigned. */
  #wantedTerm: number | undefined;
  #resignedTerm: number | undefined;
  #stoppingLeaderships = 0;

  /** @param onChange Called when a leadership has ended, and again when it has stopped. */
  constructor(settings: Settings, closing: AbortSignal, onChange: () => void) {
    this.#settings = settings;
    this.#closing = closing;
    this.#onChange = onChange;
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
    const { role, self, staleAfterMs } = this.#settings;
    if (role.fencingToken() === fencingToken) return;
    this.#wantedTerm = fencingToken;
    this.#resignedTerm = undefined;
    // Leadership has no deadline, but guarded commands stop if the agent is unresponsive for long enough to be stale.
    role.setLeader(self.nodeId, { address: self.address, fencingToken, remainingMs: () => staleAfterMs });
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
    const hasResigned = term === this.#wantedTerm;
    if (hasResigned) this.#resignedTerm = term;
    this.#stoppingLeaderships++;
    this.#onChange();
    await Promise.all([this.#settings.role.settled(), pause(hasResigned ? RESIGNATION_PAUSE_MS : 0, this.#closing)]);
    this.#stoppingLeaderships--;
    this.#onChange();
  }
}
