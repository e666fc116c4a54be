import type { Prng } from '@hypersync/consensus-kit';
import type { KeyWrite } from '@hypersync/kv-model';
import { checkStoreRequest, COMPARISON_OPERATORS, COMPARISON_TARGETS, encodeSavedEntry } from '@hypersync/network';
import type { Comparison, KeyRange, KeyRequest, RangeRequest, StoreCommand } from '@hypersync/network';
import { NOTHING, type Model } from './model.ts';

const TEXT_KEYS = ['', 'a', 'a\0', 'a/1', 'a/2', 'ab', 'b', 'é', '\u{10000}', ...'0123456789'.split('')];
const KEYS = [
  ...TEXT_KEYS.map((text) => new TextEncoder().encode(text)),
  ...[[0], [0, 0], [0x80], [0xff], [0xff, 0], [0xff, 0xff]].map((bytes) => Uint8Array.from(bytes)),
];
const LEASES = [1, 2, 3, Number.MAX_SAFE_INTEGER];

/** Draws requests over few keys and leases, so that they conflict. */
export class Workload {
  readonly #random: Prng;
  readonly #model: Model;
  #backup: Uint8Array = NOTHING;
  /** The percentage of commands that belong to the current restore. A slow one lasts until its records are swept. */
  #pace = 0;

  constructor(random: Prng, model: Model) {
    this.#random = random;
    this.#model = model;
  }

  command(): StoreCommand {
    const random = this.#random;
    const draw = random.nextInt(100);
    if (draw < 5) return { type: 'grant', lease: this.lease(), ttlSeconds: 5, holdsHistory: random.chance(1, 4) };
    if (draw < 8) return { type: random.pick(['keep-alive', 'keep-alive', 'revoke'] as const), lease: this.lease() };
    if (draw < 10) return { type: 'compact', revision: random.pick([this.revision(), this.#recentRevision()]) };
    if (draw < 10 + (this.#model.restore === null ? 1 : this.#pace)) return this.#restoreStep();
    for (;;) {
      const request = this.#request(0);
      if (request.type !== 'range' && isValid(request)) return request;
    }
  }

  write(): KeyWrite {
    const random = this.#random;
    const write = { key: random.pick(TEXT_KEYS), value: random.chance(1, 4) ? null : this.#value() };
    return random.chance(1, 2) ? write : { ...write, expected: random.pick([null, NOTHING, this.#value()]) };
  }

  range(): RangeRequest {
    const random = this.#random;
    const options = { limit: random.pick([0, 0, 1, 3]), keysOnly: random.chance(1, 4) };
    return { type: 'range', ...this.keys(), ...options, revision: random.chance(1, 2) ? this.revision() : 0 };
  }

  keys(): KeyRange {
    const random = this.#random;
    return { key: random.pick(KEYS), end: random.pick([undefined, NOTHING, random.pick(KEYS)]) };
  }

  /** Returns a revision that is available, or nearly so. */
  revision(): number {
    return this.#random.between(Math.max(1, this.#model.compactRevision - 1), this.#model.revision + 1);
  }

  lease(): number {
    return this.#random.pick(LEASES);
  }

  #recentRevision(): number {
    return Math.max(1, this.#model.revision - this.#random.nextInt(4));
  }

  #value(): Uint8Array {
    const random = this.#random;
    const length = random.chance(1, 100) ? 2100 : random.pick([0, 1, 1, 20, 100]);
    return new Uint8Array(length).fill(random.nextInt(2));
  }

  #request(depth: number): KeyRequest {
    const random = this.#random;
    const [draw, previous] = [random.nextInt(20), random.chance(1, 2)];
    const some = <T>(make: () => T): T[] => Array.from({ length: random.nextInt(4) }, make);
    if (draw < 3) return this.range();
    if (draw < 4) return { type: 'delete', ...this.keys(), limit: random.pick([undefined, 1, 2, 2]), previous };
    if (draw < 6) return { type: 'delete', key: random.pick(KEYS), previous };
    if (draw < 10 && depth < 2) {
      const branch = (): KeyRequest[] => some(() => this.#request(depth + 1));
      return { type: 'txn', compare: some(() => this.#comparison()), success: branch(), failure: branch() };
    }
    const lease = random.pick([0, 0, 0, 0, 'keep', this.lease(), this.lease()] as const);
    const value = random.chance(1, 10) ? undefined : this.#value();
    return { type: 'put', key: random.pick(KEYS), value, lease, previous };
  }

  #comparison(): Comparison {
    const random = this.#random;
    const [common, target] = [
      { ...this.keys(), operator: random.pick(COMPARISON_OPERATORS) },
      random.pick(COMPARISON_TARGETS),
    ];
    return target === 'value'
      ? { ...common, target, operand: this.#value() }
      : { ...common, target, operand: random.pick([0, 1, 2, this.revision()]) };
  }

  /** Mostly advances the restore. Sometimes it resumes, replaces, abandons or disturbs it. */
  #restoreStep(): StoreCommand {
    const random = this.#random;
    const { restore, revision } = this.#model;
    const draw = random.nextInt(40);
    if (restore === null) {
      this.#backup = Buffer.concat(Array.from({ length: random.pick([0, 3, 20]) }, () => this.#savedEntry()));
      this.#pace = random.pick([25, 25, 2]);
      const saved = random.pick([0, 1, revision + 5]);
      return { type: 'restore-begin', id: random.between(100, 101), exact: random.chance(1, 3), revision: saved };
    }
    const { id, exact, bytes } = restore;
    if (draw < 3) return { type: 'restore-begin', id: random.pick([id, id, 102]), exact, revision: 1 };
    if (draw < 4) return { type: 'revoke', lease: id };
    if (draw < 5) return { type: 'restore-commit', id: random.pick([id, 103]), length: this.#backup.length };
    if (bytes.length === this.#backup.length) return { type: 'restore-commit', id, length: bytes.length };
    const offset = draw < 8 ? random.nextInt(this.#backup.length) : bytes.length;
    return { type: 'restore-chunk', id, offset, bytes: this.#backup.subarray(offset, offset + random.nextInt(600)) };
  }

  #savedEntry(): Uint8Array {
    const random = this.#random;
    const modRevision = random.pick([0, 1, this.#model.revision + 9]);
    const revisions = { modRevision, createRevision: Math.ceil(modRevision / 2), version: modRevision && 3 };
    const lease = random.chance(1, 4) ? this.lease() : 0;
    return encodeSavedEntry({ key: random.pick(KEYS), value: this.#value(), ...revisions, lease, ttlSeconds: 9 });
  }
}

function isValid(request: KeyRequest): boolean {
  try {
    checkStoreRequest(request);
    return true;
  } catch {
    return false;
  }
}
