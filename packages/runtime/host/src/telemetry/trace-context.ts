/** @file The `traceparent` and `tracestate` headers of W3C Trace Context. */

/** The trace that a client's request belongs to. */
export interface TraceContext {
  readonly traceId: string;
  readonly spanId: string;
  readonly isSampled: boolean;
  /** The valid `tracestate`; empty if there is none. */
  readonly state: string;
}

const PARENT = /^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})(-.*)?$/;
const ALL_ZERO = /^0+$/;
const STATE_KEY = /^(?:[a-z][a-z0-9_*/-]{0,255}|[a-z0-9][a-z0-9_*/-]{0,240}@[a-z][a-z0-9_*/-]{0,13})$/;
/** Printable ASCII without the comma and the equals sign. */
const STATE_VALUE = /^[\x20-\x2b\x2d-\x3c\x3e-\x7e]{1,256}$/;
const MAX_STATE_MEMBERS = 32;

/** The trace flag that says that the caller may have recorded the trace. */
export const SAMPLED = 1;

/** Parses the headers. Returns null if `traceparent` is missing or invalid, in which case a new trace must start. */
export function parseTraceContext(traceparent = '', tracestate = ''): TraceContext | null {
  const [, version, traceId = '', spanId = '', flags = '', more] = PARENT.exec(traceparent.trim()) ?? [];
  // A later version may append fields, and must still be read as far as version 00 goes.
  if (version === undefined || version === 'ff' || (version === '00' && more !== undefined)) return null;
  if (ALL_ZERO.test(traceId) || ALL_ZERO.test(spanId)) return null;
  return { traceId, spanId, isSampled: (Number.parseInt(flags, 16) & SAMPLED) !== 0, state: validState(tracestate) };
}

/** Returns the list without optional white space and empty members, or an empty string if it is invalid. */
function validState(header: string): string {
  const members = header
    .split(',')
    .map((member) => member.trim())
    .filter((member) => member !== '');
  const pairs = members.map((member) => member.split('='));
  const isValid =
    members.length <= MAX_STATE_MEMBERS &&
    new Set(pairs.map(([key]) => key)).size === members.length &&
    pairs.every(([key = '', value = '', more]) => more === undefined && STATE_KEY.test(key) && STATE_VALUE.test(value));
  return isValid ? members.join(',') : '';
}
