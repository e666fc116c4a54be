/** Counts how often each event and each outcome was reached. */
export class Tally {
  readonly #counts = new Map<string, Map<string, number>>();

  count(subject: string, outcome: string, times = 1): void {
    const outcomes = this.#counts.get(subject) ?? new Map<string, number>();
    this.#counts.set(subject, outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + times));
  }

  /** Counts an outcome once, however often it occurs. */
  mark(subject: string, outcome: string): void {
    if (this.get(subject, outcome) === 0) this.count(subject, outcome);
  }

  get(subject: string, outcome: string): number {
    return this.#counts.get(subject)?.get(outcome) ?? 0;
  }

  add(other: Tally): void {
    for (const [subject, outcomes] of other.#counts)
      for (const [outcome, times] of outcomes) this.count(subject, outcome, times);
  }

  /** Returns a line for each subject. Those of `expected` get one even if they were never reached. */
  lines(expected: readonly string[] = []): readonly string[] {
    const subjects = [...new Set([...expected, ...this.#counts.keys()])].sort();
    return subjects.map((subject) => {
      const outcomes = [...(this.#counts.get(subject) ?? [])].sort(([, a], [, b]) => b - a);
      const text = outcomes.map(([outcome, times]) => `${times} ${outcome}`).join(', ');
      return `${subject.padEnd(24)} ${text || 'never reached'}`;
    });
  }
}
