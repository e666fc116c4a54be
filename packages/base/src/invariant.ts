/** The values that explain a broken invariant. Strings and bytes are not allowed, because they may hold users' data. */
export type InvariantValues = Readonly<Record<string, number | boolean | readonly number[]>>;

/** A broken invariant: the program's own state is wrong, so it must not continue. */
export class InvariantError extends RangeError {
  /** A plugin bundles its own copy of this class, so the sandbox recognizes the error by this name. */
  override readonly name: string = 'InvariantError';

  constructor(rule: string, values: InvariantValues = {}) {
    const named = typeof values === 'object' && values !== null && !ArrayBuffer.isView(values) ? values : { values };
    const shown = Object.entries(named).map(([name, value]) => `${name}=${format(value)}`);
    super(`The invariant "${rule}" does not hold${shown.length === 0 ? '' : ` (${shown.join(', ')})`}.`);
  }
}

/** A caller without types can pass anything. Of what may be users' data, only the type is shown. */
function format(value: unknown): string {
  if (isShown(value)) return String(value);
  return Array.isArray(value) && value.every(isShown) ? `[${value.join(' ')}]` : `<${typeof value}>`;
}

function isShown(value: unknown): boolean {
  return value === null || ['number', 'bigint', 'boolean', 'undefined'].includes(typeof value);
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
