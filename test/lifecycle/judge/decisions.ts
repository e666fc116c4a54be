import type { Decision, Position } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import { proposed } from '@hypersync/state';
import type { Site } from '../site.ts';

/** The coordinates of every reading lie between these. */
export const READINGS = [0.1, 0.4] as const;

/** Checks what the members decide: a write takes effect once, and the results of an agreement are close and valid. */
export class Decisions {
  readonly #site: Site;
  readonly #places = new Map<string, string>();
  readonly #repeatable = new Set<string>();
  readonly #points = new Map<string, readonly number[]>();

  constructor(site: Site) {
    this.#site = site;
  }

  /** Call with the values that a restore may write again. */
  allowRepeats(values: readonly string[]): void {
    for (const value of values) this.#repeatable.add(value);
  }

  /** Call when positions may start again. */
  forget(): void {
    this.#places.clear();
    this.#points.clear();
  }

  applied(host: string, mechanism: string, decision: Decision): void {
    const { position } = decision;
    if (position.class !== 'total-order' && position.class !== 'approximate') return;
    const { value } = proposed(this.#site.descriptorOf(mechanism), decision);
    const text = Buffer.from(value ?? []).toString();
    if (position.class === 'approximate') return this.#agreed(host, mechanism, position, JSON.parse(text) as number[]);
    // A command of the application has its key on a second line.
    this.tookEffect(host, text.split('\n')[0]!, position);
  }

  tookEffect(host: string, text: string, position: LogPosition): void {
    if (!/^<w\d+>/.test(text) || this.#repeatable.has(text)) return;
    const place = `position ${position.index} of epoch ${position.epoch}`;
    const first = this.#places.get(text) ?? place;
    if (first !== place)
      this.#site.fail('guarantee', `${host} applies ${text.trim()} at ${place}, and it took effect at ${first}`);
    this.#places.set(text, place);
  }

  #agreed(host: string, mechanism: string, position: Position<'approximate'>, point: readonly number[]): void {
    const { epoch, round, epsilon } = position;
    const place = `round ${round} of epoch ${epoch}`;
    const first = this.#points.get(place) ?? point;
    this.#points.set(place, first);
    const result = `${host} has the result ${JSON.stringify(point)} at ${place}`;
    if (Math.hypot(...point.map((x, i) => x - first[i]!)) > epsilon)
      this.#site.fail('guarantee', `${result}, and another member has ${JSON.stringify(first)}`);
    // A manifold has coordinates of its own.
    const isInside = point.every((x) => x > READINGS[0] - epsilon && x < READINGS[1] + epsilon);
    if (mechanism === 'geometric-consensus' && !isInside)
      this.#site.fail('guarantee', `${result}, outside the readings`);
  }
}
