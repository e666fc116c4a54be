// @module-tag slow
import { expect, it } from 'vitest';
import { Prng } from '@hypersync/consensus-kit';
import type { Json } from '@hypersync/interface';
import { Application, SECOND } from './application.ts';

const SEEDS = Number(process.env['HYPERSYNC_RUNS'] ?? 12);
const KEYS = ['list', 'set', 'counter'] as const;
type Key = (typeof KEYS)[number];

interface Import {
  readonly key: Key;
  readonly token: string;
  readonly frontier: Readonly<Record<string, number>>;
}

function hasSeen(later: Import, earlier: Import): boolean {
  return Object.entries(earlier.frontier).every(([id, counter]) => (later.frontier[id] ?? 0) >= counter);
}

/**
 * A random life of a cluster. Every write adds a unique token, which for the counter is a bit of its total. The model
 * is that a token survives unless a removal has seen it or its writer was removed before passing it on. Of
 * concurrent imports of a key, at most one survives.
 */
class Life {
  readonly app: Application;
  readonly #random: Prng;
  members = ['a', 'b', 'c'];
  readonly added = new Map<string, { readonly key: Key; readonly by: string }>();
  readonly removed = new Set<string>();
  /** Every list that a member has returned. */
  readonly reads: { readonly tokens: string[]; readonly context: string }[] = [];
  readonly imports: Import[] = [];
  readonly #behind = new Set<string>();
  #bits = 0;
  #joined = 0;

  constructor(seed: number) {
    this.#random = new Prng(seed);
    this.app = new Application(this.members, {
      seed,
      latency: 5_000,
      config: { maxLogDots: 16, antiEntropyIntervalMs: 20 },
    });
  }

  tokens(id: string, key: Key): string[] {
    const value = this.app.get(id, key)['value'] ?? [];
    if (typeof value !== 'number') return value as string[];
    return value
      .toString(2)
      .split('')
      .reverse()
      .flatMap((digit, bit) => (digit === '0' ? [] : `bit${bit}`));
  }

  step(): void {
    const random = this.#random;
    const id = random.pick(this.members);
    const roll = random.nextInt(100);
    if (roll < 5) this.app.partition(...Map.groupBy(this.app.sites.keys(), () => random.chance(1, 3)).values());
    else if (roll < 9) this.app.restart(id);
    else if (roll < 11) this.#changeMembers(id);
    else if (roll < 14) this.catchUp();
    else if (roll < 35) this.app.run(random.pick([3_000, 30_000, 100_000, 600_000]));
    else if (!this.app.site(id).mechanism.status().ready) return;
    else if (roll < 55) this.#add(id, random.pick(KEYS));
    else if (roll < 60) this.#replace(id, random.pick(KEYS));
    else this.#editList(id);
  }

  catchUp(): void {
    for (const id of this.#behind) this.app.enter(id);
    this.#behind.clear();
  }

  /** Member a always stays, so that somebody has the state. */
  #changeMembers(id: string): void {
    this.#behind.add(this.#random.pick(this.members));
    if (id !== 'a' && this.#random.chance(1, 2)) this.members = this.members.filter((other) => other !== id);
    if (this.members.length < 5 && this.#random.chance(2, 3)) this.members.push(`n${this.#joined++}`);
    this.app.continueEpoch(this.members, { absent: [...this.#behind] });
  }

  /** Writes a new token, and returns false if the counter has no bit left. */
  #add(id: string, key: Key, app: Application = this.app): boolean {
    if (key === 'counter' && this.#bits === 50) return false;
    const token = key === 'counter' ? `bit${this.#bits}` : `t${this.added.size}`;
    if (key === 'counter') app.call(id, 'counter.add', { key, amount: 2 ** this.#bits++ }, [this.#bits, 1]);
    else if (key === 'set') app.call(id, 'set.add', { key, element: token });
    else app.call(id, 'list.insert', { key, values: [token] });
    this.added.set(token, { key, by: id });
    return true;
  }

  #replace(id: string, key: Key): void {
    this.#noteRemoval(id, this.tokens(id, key));
    const source = new Application([id]);
    if (this.#random.chance(1, 2) && this.#add(id, key, source)) this.#import(id, key, source);
    else this.app.delete(id, key);
  }

  #import(id: string, key: Key, source: Application): void {
    const outcome = this.app.attempt(id, { type: 'import', entries: source.export(id) });
    if (outcome.kind !== 'result') throw new Error(JSON.stringify(outcome));
    this.imports.push({ key, token: [...this.added.keys()].at(-1)!, frontier: outcome.position.frontier });
  }

  /** Whether the token was imported concurrently with another import of its key. */
  isContested(token: string): boolean {
    const own = this.imports.find((each) => each.token === token);
    return this.imports.some((other) => other.key === own?.key && !hasSeen(own, other) && !hasSeen(other, own));
  }

  #noteRemoval(id: string, tokens: readonly string[]): void {
    for (const token of tokens) this.removed.add(`${token} ${id}`);
  }

  /** Edits on the basis of a recent read or edit at any member. */
  #editList(id: string): void {
    this.reads.push({ tokens: this.tokens(id, 'list'), context: this.app.get(id, 'list').context });
    const { tokens, context } = this.#random.pick(this.reads.slice(this.#random.chance(1, 6) ? -6 : -1));
    const index = this.#random.nextInt(tokens.length + 1);
    const length = this.#random.chance(1, 2) ? 0 : Math.min(2, tokens.length - index);
    const values = length === 0 ? [`t${this.added.size}`, `t${this.added.size + 1}`] : [];
    const input: Record<string, Json> = { key: 'list', index, context, ...(length === 0 ? { values } : { length }) };
    const outcome = this.app.attempt(id, { type: 'call', name: length === 0 ? 'list.insert' : 'list.delete', input });
    if (outcome.kind !== 'result' || outcome.result.type !== 'call')
      return expect(outcome).toMatchObject({ reason: 'no-quorum' });
    for (const token of values) this.added.set(token, { key: 'list', by: id });
    this.#noteRemoval(id, tokens.slice(index, index + length));
    this.reads.push({
      tokens: tokens.toSpliced(index, length, ...values),
      context: outcome.result.output['context'] as string,
    });
  }
}

it.each(Array.from({ length: SEEDS }, (_, i) => i + 1))(
  'a write survives exactly if no removal has seen it (seed %i)',
  (seed) => {
    const life = new Life(seed);
    const { app } = life;
    for (let i = 0; i < 300; i++) life.step();
    life.catchUp();
    app.settle();

    const final = KEYS.flatMap((key) => life.tokens('a', key));
    expect(final).toEqual([...new Set(final)].filter((token) => life.added.has(token)));
    for (const [token, { by }] of life.added) {
      const removers = [...app.sites.keys()].filter((id) => life.removed.has(`${token} ${id}`));
      if (removers.some((id) => life.members.includes(id))) expect(final).not.toContain(token);
      else if (removers.length === 0 && life.members.includes(by) && !life.isContested(token))
        expect(final).toContain(token);
    }
    const importedKeys = life.imports.filter(({ token }) => final.includes(token)).map(({ key }) => key);
    expect(importedKeys).toEqual([...new Set(importedKeys)]);
    for (const { tokens } of life.reads) {
      expect(final.filter((token) => tokens.includes(token))).toEqual(tokens.filter((token) => final.includes(token)));
    }
    for (const id of life.members) expect(app.detail(id, 'malformed') + app.detail(id, 'forged')).toBe(0);

    app.stop('a', 1_000);
    app.run(2 * SECOND);
    const { state } = app.site('a').sealed!;
    for (const id of life.members) expect(app.site(id).sealed?.state).toEqual(state);
    expect(new Application(['x'], { inheritance: { kind: 'own', state } }).export('x')).toEqual(app.export('a'));
  },
);
