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
import type { Outbox } from './outbox.ts';
import { coordinatesOf, type Output } from './output.ts';
import type { Readings } from './readings.ts';
import type { RestoredResult, Result } from './restored-result.ts';
import { isVector, parseResult, scanResult } from './saved-result.ts';
import { hasStateRequests, type SeriesSetup, type SeriesSpace } from './series-options.ts';

/** The parts of a member that requests read or change. */
export interface SeriesState {
  readonly options: SeriesSetup;
  readonly readings: Readings;
  readonly restored: RestoredResult;
  readonly outbox: Outbox;
  readonly output: Output | null;
  /** The members whose readings have arrived for the current agreement. */
  readonly present: readonly number[];
  /** The last agreement that a correct member is known to have finished. */
  readonly last: number;
  readonly isFrozen: boolean;
}

type Answer = StateResult | { readonly type: 'refusal'; readonly reason: RejectReason; readonly detail?: string };

type TrustedResult = Result & { readonly status: 'restored' | 'agreed' };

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
      return scanResult(trustedResult(state), request, space);
    case 'import':
      // The driver offers the previous epoch's result without a session. A restore from a backup has a session.
      return session === NO_SESSION_ID ? inherit(state, request, space) : restore(state, request, space);
    case 'call':
      if (!hasStateRequests(state.options)) return NEEDS_RAISE;
      if (request.name === 'reading.submit') return submit(state, request.input['value'], space);
      if (request.name === 'result.get') return { type: 'call', output: describeResult(state, space) };
      return { type: 'refusal', reason: 'unsupported' };
    case 'get':
    case 'delete':
    case 'digest':
      return { type: 'refusal', reason: 'unsupported' };
  }
}

function submit(state: SeriesState, value: Json | undefined, space: SeriesSpace): Answer {
  const { options, readings, outbox } = state;
  const bytes = isVector(value) ? options.admit(value) : null;
  if (bytes === null) return { type: 'refusal', reason: 'invalid', detail: space.rule };
  if (state.isFrozen) return { type: 'refusal', reason: 'sealed' };
  if (readings.waiting > 0)
    return { type: 'refusal', reason: 'overloaded', detail: 'Earlier proposals are still waiting for an agreement.' };

  readings.replace(bytes);
  outbox.rememberDurably(writes.latest(bytes), writes.attempts(readings.attempts));
  return { type: 'call', output: { member: options.ids[options.committee.self]! } };
}

/** Takes the previous epoch's result, which the driver offers at every start, unless this member has a result. */
function inherit(state: SeriesState, { entries }: ImportRequest, space: SeriesSpace): Answer {
  const result = parseResult(entries, space);
  if (result === null) return invalidImport(space);
  if (trustedResult(state) !== null) return { type: 'import' };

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

  const restored = state.restored.replace(result, state.last);
  state.outbox.rememberDurably(writes.restore(restored));
  return { type: 'import' };
}

function invalidImport({ rule }: SeriesSpace): Answer {
  const detail = `The saved state must be one valid reading under the key "value". ${rule}`;
  return { type: 'refusal', reason: 'invalid', detail };
}

function trustedResult({ restored, output, options }: SeriesState): TrustedResult | null {
  const saved = restored.at(output?.round ?? BEFORE_FIRST_AGREEMENT);
  if (saved !== null) return { ...saved, status: 'restored' };
  if (output === null) return null;
  const contributors = output.contributors.map((member) => options.ids[member]!);
  return { point: coordinatesOf(output.value), contributors, status: 'agreed' };
}

function describeResult(state: SeriesState, space: SeriesSpace): Readonly<Record<string, Json>> {
  const { options, output, readings, restored, present } = state;
  const { n, f, self } = options.committee;
  const counted = output?.contributors ?? (readings.latest === null ? present : [...present, self]);
  const missing = options.ids.filter((_, member) => !counted.includes(member));
  const progress = { missing, required: n - f, round: output?.round ?? BEFORE_FIRST_AGREEMENT };

  const trusted = trustedResult(state);
  const result = trusted ?? restored.unconfirmed;
  if (result === null) return { status: 'waiting', value: null, contributors: [], ...progress };
  const { point, contributors } = result;
  const status = trusted?.status ?? 'unconfirmed';
  return { status, value: point, ...space.otherForms?.(point), contributors, ...progress };
}
