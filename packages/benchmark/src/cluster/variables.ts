/** @file The environment variables that select a part of a group. */
import { resolve } from 'node:path';
import type { System } from './systems.ts';

/** The rows, systems and durations that a run of a group uses. */
export interface Plan<Row extends string = string> {
  readonly rows: readonly Row[];
  readonly systems: readonly System[];
  readonly rounds: number;
  readonly roundMs: number;
  readonly warmUpMs: number;
  /** The installation to measure, in place of `BENCH_ROOT`. */
  readonly root: string | undefined;
  /** The installation that the `baseline` systems run. */
  readonly baseline: string | undefined;
  /** The directory for CPU profiles. */
  readonly profiles: string | undefined;
}

/** The rows and systems that a group can run, and its defaults. */
interface Choices<Row extends string> {
  readonly rows: readonly Row[];
  readonly systems: readonly System[];
  readonly defaultSystems: readonly System[];
  readonly warmUpSeconds: number;
  /** @default 1 */
  readonly roundSeconds?: number;
}

/** The variables whose names start with a prefix. Each method throws if a variable is invalid. */
export class Variables {
  readonly #environment: NodeJS.ProcessEnv;
  readonly #prefix: string;

  constructor(environment: NodeJS.ProcessEnv, prefix: string) {
    this.#environment = environment;
    this.#prefix = prefix;
  }

  plan<Row extends string>(choices: Choices<Row>): Plan<Row> {
    const systems = this.list('SYSTEMS', choices.systems) ?? choices.defaultSystems;
    const baseline = this.path('BASELINE');
    if (baseline === undefined && systems.some((id) => id.endsWith('/baseline')))
      throw this.#invalid('BASELINE', 'the directory of an installation');
    return {
      rows: this.list('ROWS', choices.rows) ?? choices.rows,
      systems,
      rounds: this.count('ROUNDS', 6),
      roundMs: this.milliseconds('SECONDS', choices.roundSeconds ?? 1),
      warmUpMs: this.milliseconds('WARM_UP_SECONDS', choices.warmUpSeconds),
      root: this.path('ROOT'),
      baseline,
      profiles: this.path('PROFILES'),
    };
  }

  count(name: string, fallback: number): number {
    const count = Number(this.#read(name) ?? fallback);
    if (!Number.isInteger(count) || count < 1) throw this.#invalid(name, 'a positive integer');
    return count;
  }

  milliseconds(name: string, fallbackSeconds: number): number {
    const seconds = Number(this.#read(name) ?? fallbackSeconds);
    if (!Number.isFinite(seconds) || seconds <= 0) throw this.#invalid(name, 'a positive number');
    return 1000 * seconds;
  }

  list<T extends string>(name: string, known: readonly T[]): readonly T[] | undefined {
    const ids = this.#read(name)?.split(',');
    if (ids?.some((id) => !known.includes(id as T))) throw this.#invalid(name, `a list of some of ${known.join(', ')}`);
    return ids && known.filter((id) => ids.includes(id));
  }

  path(name: string): string | undefined {
    const path = this.#read(name);
    return path && resolve(path);
  }

  #read(name: string): string | undefined {
    return this.#environment[this.#prefix + name] || undefined;
  }

  #invalid(name: string, wanted: string): Error {
    return new Error(`${this.#prefix}${name} must be ${wanted}.`);
  }
}
