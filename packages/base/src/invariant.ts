/** The values that explain a broken invariant. Strings and bytes are not allowed, because they may hold users' data. */
export type InvariantValues = Readonly<Record<string, number | boolean | readonly number[]>>;

/** A broken invariant: the program's own state is wrong, so it must not continue. */
export class InvariantError extends RangeError {
  /** A plugin bundles its own copy of this class, so the sandbox recognizes the error by this name. */
  override readonly name: string = 'InvariantError';

  constructor(rule: string, values: InvariantValues = {}) {
    const shown = Object.entries(values).map(([name, value]) => `${name}=${format(value)}`);
    super(`The invariant "${rule}" does not hold${shown.length === 0 ? '' : ` (${shown.join(', ')})`}.`);
  }
}

function format(value: InvariantValues[string]): string {
  return typeof value === 'object' ? `[${value.join(' ')}]` : String(value);
}

/**
 * Asserts a rule about the caller's own state, also in production. A member whose mechanism or store breaks one stops.
 * So never assert on what a client, a peer or the disk supplies: validate that, and refuse it.
 * @param rule What must hold, as a clause such as `the commit index never falls`.
 * @throws InvariantError unless `holds` is true.
 */
export function invariant(holds: boolean, rule: string, values?: InvariantValues): asserts holds {
  if (!holds) throw new InvariantError(rule, values);
}
