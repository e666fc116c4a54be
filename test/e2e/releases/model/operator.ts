/** @file A PRO host that follows a channel, and what its operator expects of upgrades and rollbacks. */
import { fromUtf8 } from '@hypersync/base';
import { hasJoined, releaseFor } from '@hypersync/manifest';
import { expect } from 'vitest';
import { ROOT } from '../../../../installer/test/fixture.ts';
import type { Customer } from '../world.ts';
import { changedKeys, type Observation } from './observe.ts';

/** Describes what a release runs on the host. A mechanism's title and lowest tier are no part of that. */
function runs(seen: Observation, release: number): string {
  return JSON.stringify(seen.releases.get(release)!['pro'], (key, value) => {
    if (key === 'mechanism') return undefined;
    return value?.constructor === Object
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => a.localeCompare(b)))
      : value;
  });
}

/** Returns the packages in which two releases differ, and `limits` if those do. */
function differences(seen: Observation, a: number, b: number): string[] {
  const [one, other] = [a, b].map((number) => JSON.parse(runs(seen, number)));
  return [...changedKeys(one.versions, other.versions), ...changedKeys(one.facts, other.facts)];
}

const versionsIn = (seen: Observation, release: number) => seen.releases.get(release)!['pro']!.versions;

/** Whether a release has the limits of `left`, and all of its packages that differed from those of `landing`. */
function keepsChange(seen: Observation, release: number, [left, landing]: readonly [number, number]): boolean {
  const changed = differences(seen, left, landing);
  const isKept = !differences(seen, left, release).some((key) => key === 'limits' || changed.includes(key));
  return isKept && changed.some((name) => name in versionsIn(seen, release));
}

/** Whether a move replaces a recalled version of a package that the rollback has not changed. */
function fixesOther(seen: Observation, from: number, to: number, [left, landing]: readonly [number, number]): boolean {
  return Object.entries(versionsIn(seen, from)).some(([name, version]) => {
    const isRecalled = (seen.yanked[`${name}@${version}`] ?? 'hidden') !== 'hidden';
    const isReplaced = (versionsIn(seen, to)[name] ?? version) !== version;
    return isRecalled && isReplaced && !differences(seen, left, landing).includes(name);
  });
}

export class Operator {
  rollbacks = 0;
  readonly #host: Customer;
  readonly #channel: string;
  readonly #declined = new Set<string>();
  /** The release that each rollback has left, and the one that it has reached. */
  #undone: (readonly [number, number])[] = [];
  #release = 1;
  #hasChosen = false;
  /** The last release that ran something else. */
  #previous: number | null = null;

  /** @param host It has release 1. */
  constructor(host: Customer, channel: string) {
    this.#host = host;
    this.#channel = channel;
  }

  /** Upgrades as a timer does. The host gets what its channel offers, unless it has rolled that back. */
  async upgrade(seen: Observation): Promise<void> {
    const channel = seen.channels[this.#channel];
    if (channel === undefined) return;
    const offered = releaseFor(channel, { customer: 'pro', installation: null, installed: this.#release });
    const isInRollout = channel.rollout !== null && hasJoined(channel.rollout, this.#release);
    const choices = isInRollout ? [offered] : [offered, channel.release];
    this.#undone = this.#undone.filter((undone) => !keepsChange(seen, this.#release, undone));
    const isAccepted = (one: number): boolean =>
      !this.#declined.has(runs(seen, one)) &&
      !this.#undone.some((undone) => keepsChange(seen, one, undone) && !fixesOther(seen, this.#release, one, undone));
    const expected = choices.find(isAccepted) ?? this.#release;
    const release = await this.#host.upgrade(...(this.#hasChosen ? [] : ['--channel', this.#channel]));
    this.#hasChosen = true;
    expect(
      runs(seen, release) === runs(seen, expected),
      `a host of ${this.#channel} runs release ${expected}, not ${release}`,
    ).toBe(true);
    if (runs(seen, release) !== runs(seen, this.#release)) this.#previous = this.#release;
    this.#release = release;
    // A host leaves out blocked plugins, so its generations then differ by more than their releases.
    const versions = [release, this.#previous ?? release].flatMap((one) =>
      Object.entries(seen.releases.get(one)!['pro']!.versions),
    );
    if (versions.some((entry) => /block|quarantine/.test(seen.yanked[entry.join('@')] ?? ''))) this.#previous = null;
  }

  async rollBack(seen: Observation): Promise<void> {
    if (this.#previous === null || seen.channels[this.#channel] === undefined) return;
    // A repair adds a generation that runs the same, which the rollback must pass over.
    const seal = `${ROOT}/${this.#host.current}/seal.json`;
    const intact = fromUtf8(this.#host.disk.readFile(seal, 1 << 20));
    this.#host.file(seal, '{}');
    await this.#host.run('upgrade', '--yes');
    // The upgrade may have pruned the damaged generation.
    if (this.#host.disk.stat(seal) !== null) this.#host.file(seal, intact);
    const { release } = await this.#host.ok('rollback', '--yes');
    expect(
      runs(seen, release) === runs(seen, this.#previous),
      `a rollback goes back to release ${this.#previous}, not to ${release}`,
    ).toBe(true);
    this.#declined.add(runs(seen, this.#release));
    this.#undone.push([this.#release, release]);
    this.#declined.delete(runs(seen, release));
    [this.#release, this.#previous] = [release, null];
    this.rollbacks++;
  }
}
