import type { Micros } from '@hypersync/interface';
import { Cluster } from '@hypersync/testkit/replica-cluster';
import plugin from '../src/index.ts';

export const SECOND: Micros = 1_000_000;

/**
 * Members in virtual time, where every message takes one hop. Some may stall: they do nothing, and what comes for them
 * waits.
 */
export class Lab extends Cluster<'convergent'> {
  readonly #hop: Micros;
  readonly #due = new Map<string, Micros>();
  readonly #stalledUntil = new Map<string, Micros>();
  /** The messages that have arrived and that each member has yet to read. */
  readonly #waiting = new Map<string, Cluster<'convergent'>['flights']>();
  readonly #views = new Map<string, string>();
  /** Each time that a member declared another one dead. */
  readonly deaths: { readonly of: string; readonly at: Micros }[] = [];

  constructor(size: number, hop: Micros, config: Readonly<Record<string, number>>) {
    const ids = Array.from({ length: size }, (_, i) => `m${String(i).padStart(3, '0')}`);
    super(plugin, ids, config);
    this.#hop = hop;
  }

  override step(id: string, ...inputs: Parameters<Cluster<'convergent'>['step']>[1][]): void {
    super.step(id, ...inputs);
    this.#due.set(id, this.node(id).nextDeadline() ?? Number.POSITIVE_INFINITY);
    this.#observe(id);
  }

  stall(id: string, until: Micros): void {
    this.#stalledUntil.set(id, until);
  }

  pass(time: Micros): void {
    for (const end = this.now + time; this.now < end;) {
      this.now += this.#hop;
      for (const flight of this.flights.splice(0)) {
        const waiting = this.#waiting.get(flight.to);
        if (waiting === undefined) this.#waiting.set(flight.to, [flight]);
        else waiting.push(flight);
      }
      for (const id of this.ids) if ((this.#stalledUntil.get(id) ?? 0) <= this.now) this.#wake(id);
    }
  }

  /** As in an event loop, a member that resumes from a stall runs its timers before it reads its messages. */
  #wake(id: string): void {
    const flights = this.#waiting.get(id) ?? [];
    this.#waiting.delete(id);
    if ((this.#due.get(id) ?? 0) <= this.now) this.step(id, { t: 'time' });
    if (flights.length > 0)
      this.step(id, ...flights.map(({ from, bytes }) => ({ t: 'message', from, bytes }) as const));
  }

  /** Records new deaths from the status, which lists members in order as `name=health@incarnation`. */
  #observe(id: string): void {
    const view = String(this.node(id).status().detail['members']);
    const before = this.#views.get(id) ?? '';
    if (view === before) return;
    this.#views.set(id, view);
    const old = before.split(' ');
    for (const [i, word] of view.split(' ').entries())
      if (word.includes('=dead') && old[i]?.includes('=dead') !== true)
        this.deaths.push({ of: this.ids[i]!, at: this.now });
  }
}
