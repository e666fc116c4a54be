/** @file Serves the operations, scans and imports of an `AgreementSeries`. */
import {
  NO_SESSION_ID,
  type ImportRequest,
  type Json,
  type RejectReason,
  type RequestInput,
  type StateResult,
} from '@hypersync/interface';
import { writes } from './durable-series.ts';
import type { Lifetimes } from './lifetimes.ts';
import type { Outbox } from './outbox.ts';
import { coordinatesOf, type Output } from './output.ts';
import type { Readings } from './readings.ts';
import type { RestoredResult } from './restored-result.ts';
import { isVector, parseResult, scanResult, type SavedResult } from './saved-result.ts';
import { hasStateRequests, type SeriesSetup, type SeriesSpace } from './series-options.ts';

/** The parts of a member that requests read or change. */
export interface SeriesState {
  readonly options: SeriesSetup;
  readonly readings: Readings;
  readonly restored: RestoredResult;
  readonly lifetimes: Lifetimes | null;
  readonly outbox: Outbox;
  readonly output: Output | null;
  /** The members whose readings have arrived for the current agreement. */
  readonly present: readonly number[];
  /** The last agreement that a correct member is known to have finished. */
  readonly last: number;
  readonly isFrozen: boolean;
}

type Answer = StateResult | { readonly type: 'refusal'; readonly reason: RejectReason; readonly detail?: string };

type TrustedResult = SavedResult & { readonly status: 'restored' | 'agreed' };

/** Agreements are numbered from 1. */
const BEFORE_FIRST_AGREEMENT = 0;

const NEEDS_RAISE: Answer = {
  type: 'refusal',
  reason: 'unsupported',
  detail: 'This request needs a newer cluster feature version. Run hypersync feature-version raise.',
};

/** Answers a scan, an import, or a call of `reading.submit` or `result.get`. */
export function serveRequest(state: SeriesState, { request, session }: RequestInput): Answer {
  const { space } = state.options;
  if (space === undefined) return { type: 'refusal', reason: 'unsupported' };
  switch (request.type) {
    case 'scan':
      return scanResult(resultToSave(state), request, space);
    case 'import':
      // The driver offers the previous epoch's result without a session. A restore from a backup has a session.
      return session === NO_SESSION_ID ? inherit(state, request, space) : restore(state, request, space);
    case 'call':
      if (!hasStateRequests(state.options)) return NEEDS_RAISE;
      if (request.name === 'reading.submit') return submit(state, request.input, space);
      if (request.name === 'result.get') return { type: 'call', output: describeResult(state, space) };
      return { type: 'refusal', reason: 'unsupported' };
    case 'get':
    case 'delete':
    case 'digest':
      return { type: 'refusal', reason: 'unsupported' };
  }
}

function submit(state: SeriesState, { value, ttlSeconds }: Readonly<Record<string, Json>>, space: SeriesSpace): Answer {
  const { options, readings, lifetimes, outbox } = state;
  if (ttlSeconds !== undefined && lifetimes === null)
    return options.descriptor.capabilities.clock === true ? NEEDS_RAISE : { type: 'refusal', reason: 'unsupported' };
  const bytes = isVector(value) ? options.admit(value) : null;
  if (bytes === null) return { type: 'refusal', reason: 'invalid', detail: space.rule };
  if (state.isFrozen) return { type: 'refusal', reason: 'sealed' };
  if (readings.waiting > 0)
    return { type: 'refusal', reason: 'overloaded', detail: 'Earlier proposals are still waiting for an agreement.' };

  readings.replace(bytes);
  lifetimes?.renewOwn(ttlSeconds as number | undefined);
  outbox.rememberDurably(writes.latest(bytes), writes.attempts(readings.attempts));
  return { type: 'call', output: { member: options.ids[options.committee.self]! } };
}

/** Takes the previous epoch's result, which the driver offers at every start, unless this member has had one. */
function inherit(state: SeriesState, { entries }: ImportRequest, space: SeriesSpace): Answer {
  const result = parseResult(entries, space);
  if (result === null) return invalidImport(space);
  if (state.output !== null || state.restored.at(BEFORE_FIRST_AGREEMENT) !== null) return { type: 'import' };

  state.lifetimes?.renewRestored(result.expires);
  const inherited = state.restored.replace(result, BEFORE_FIRST_AGREEMENT);
  if (hasStateRequests(state.options)) state.outbox.rememberDurably(writes.restore(inherited));
  return { type: 'import' };
}

/** Replaces the current result with the result from a backup, until the next agreement finishes. */
function restore(state: SeriesState, { entries }: ImportRequest, space: SeriesSpace): Answer {
  if (entries.length === 0) return { type: 'import' };
  if (!hasStateRequests(state.options)) return NEEDS_RAISE;
  const result = parseResult(entries, space);
  if (result === null) return invalidImport(space);
  if (state.isFrozen) return { type: 'refusal', reason: 'sealed' };

  state.lifetimes?.renewRestored();
  const restored = state.restored.replace(result, state.last);
  state.outbox.rememberDurably(writes.restore(restored));
  return { type: 'import' };
}

function invalidImport({ rule }: SeriesSpace): Answer {
  const detail = `The saved state must be one valid reading under the key "value". ${rule}`;
  return { type: 'refusal', reason: 'invalid', detail };
}

/** Returns the member's result, unless it has none or that has expired. */
export function trustedResult({ restored, output, options, lifetimes }: SeriesState): TrustedResult | null {
  const saved = restored.at(output?.round ?? BEFORE_FIRST_AGREEMENT);
  let result: TrustedResult;
  if (saved !== null) result = { point: saved.point, contributors: saved.contributors, status: 'restored' };
  else if (output === null) return null;
  else {
    const contributors = output.contributors.map((member) => options.ids[member]!);
    result = { point: coordinatesOf(output.value), contributors, status: 'agreed' };
  }
  if (lifetimes === null) return result;
  const end = saved === null ? lifetimes.endOf(output!) : lifetimes.endOfRestored;
  return lifetimes.hasPassed(end) ? null : { ...result, expires: lifetimes.wallTimeOf(end) };
}

/** A new epoch must not prolong a result, so it gets the expiry. A backup does not, because a restore starts anew. */
function resultToSave(state: SeriesState): SavedResult | null {
  const result = trustedResult(state);
  return result === null || state.isFrozen ? result : { ...result, expires: undefined };
}

/** Returns what a few peers report as restored, if this member has never had a result. */
function unconfirmedResult({ restored, output, lifetimes }: SeriesState): SavedResult | null {
  if (output !== null || restored.at(BEFORE_FIRST_AGREEMENT) !== null) return null;
  return lifetimes?.hasPassed(lifetimes.endOfRestored) === true ? null : restored.unconfirmed;
}

function describeResult(state: SeriesState, space: SeriesSpace): Readonly<Record<string, Json>> {
  const { options, output, readings, lifetimes, present } = state;
  const { n, f, self } = options.committee;
  const trusted = trustedResult(state);
  const round = output?.round ?? BEFORE_FIRST_AGREEMENT;
  const live = trusted !== null && output !== null ? undefined : lifetimes?.live(round);
  const counted = live ?? output?.contributors ?? (readings.latest === null ? present : [...present, self]);
  const progress = { missing: options.ids.filter((_, member) => !counted.includes(member)), required: n - f, round };

  const result = trusted ?? unconfirmedResult(state);
  if (result === null) return { status: 'waiting', value: null, contributors: [], ...progress };
  const { point, contributors } = result;
  const status = trusted?.status ?? 'unconfirmed';
  return { status, value: point, ...space.otherForms?.(point), contributors, ...progress };
}
