/** @file Validates what callers pass to a gateway. */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { AgentQuery, AgentSpec, Payload, RequestOptions, SendOptions, AgentWatchOptions } from './types.ts';

export const MAX_TIMEOUT_MS = 3_600_000;

const NAME = /^[A-Za-z0-9][\w.:@/-]*$/;

/** Whether a value is a valid ID of a messaging agent, capability or group name. */
export function isName(name: unknown): name is string {
  return typeof name === 'string' && name.length <= LIMITS.agentNameChars && NAME.test(name);
}

/**
 * Checks a name. `what` says in the error which kind of name it is.
 * @throws HS-2700 unless `name` is a valid agent ID, capability or group name.
 */
export function checkName(name: unknown, what: string): void {
  if (isName(name)) return;
  const shown = typeof name === 'string' ? JSON.stringify(name.slice(0, 40)) : `A value of type ${typeof name}`;
  throw new HyperSyncError(codes.agentNameInvalid, `${shown} is not a valid ${what}.`);
}

/** Throws a usage error unless `value` is an integer from `least` to `most`. `what` names the value in the error. */
export function checkInteger(value: number, what: string, least: number, most: number): void {
  if (Number.isInteger(value) && value >= least && value <= most) return;
  throw new HyperSyncError(codes.invalidUsage, `${what} must be an integer from ${least} to ${most}.`);
}

/** An agent's capabilities and groups, sorted and without duplicates. */
export interface Profile {
  readonly capabilities: readonly string[];
  readonly groups: readonly string[];
}

const AGENT_SPEC: OptionRules<AgentSpec> = { id: 'any', capabilities: 'any', groups: 'any' };

/** Validates a registration and returns its capabilities and groups in canonical form. */
export function checkSpec(agent: AgentSpec): Profile {
  checkOptions('An agent', agent, AGENT_SPEC);
  const { id, capabilities = [], groups = [] } = agent;
  checkName(id, 'agent ID');
  return { capabilities: checkTags(capabilities, 'capability'), groups: checkTags(groups, 'group name') };
}

function checkTags(tags: readonly string[], what: string): readonly string[] {
  if (!Array.isArray(tags)) throw new HyperSyncError(codes.invalidUsage, 'Capabilities and groups must be arrays.');
  if (tags.length > LIMITS.agentTags)
    throw new HyperSyncError(
      codes.limitExceeded,
      `An agent can have at most ${LIMITS.agentTags} capabilities and ${LIMITS.agentTags} groups.`,
    );
  for (const tag of tags) checkName(tag, what);
  return Object.freeze([...new Set<string>(tags)].sort());
}

export type CheckedQuery = AgentQuery & { readonly limit: number };

const AGENT_QUERY: OptionRules<AgentQuery> = { capability: 'any', limit: 'any', after: 'any' };

/** Validates a query and fills in the page size. */
export function checkQuery(query: AgentQuery): CheckedQuery {
  checkOptions('gateway.find', query, AGENT_QUERY);
  const { capability, after, limit = 100 } = query;
  if (capability !== undefined) checkName(capability, 'capability');
  if (after !== undefined) checkName(after, 'page cursor');
  checkInteger(limit, 'The page size', 1, LIMITS.agentPageSize);
  return { capability, after, limit };
}

export const WATCH_OPTIONS: OptionRules<AgentWatchOptions> = { capability: 'any', signal: 'signal?' };

export function checkHandler(handler: unknown): void {
  if (typeof handler !== 'function') throw new HyperSyncError(codes.invalidUsage, 'A handler must be a function.');
}

/** A message on its way to an agent or a group. */
export interface Envelope {
  readonly to: string;
  readonly from: string | null;
  readonly payload: Uint8Array;
}

/** `envelopeOf` and the gateways check the values. */
export const SEND_OPTIONS: OptionRules<SendOptions> = { from: 'any' };
export const REQUEST_OPTIONS: OptionRules<RequestOptions> = { timeoutMs: 'any', ...SEND_OPTIONS };

/** Validates a message. `what` says which kind of name `to` is. */
export function envelopeOf(to: string, what: string, payload: Payload, { from }: SendOptions = {}): Envelope {
  checkName(to, what);
  if (from !== undefined) checkName(from, 'sender name');
  return { to, from: from ?? null, payload: copyPayload(payload) };
}

export const isPayload = (value: unknown): value is Payload => typeof value === 'string' || value instanceof Uint8Array;

/** Copies a payload, so that the caller can reuse its buffer while the message is queued. */
export function copyPayload(payload: Payload): Uint8Array {
  if (!isPayload(payload)) throw new HyperSyncError(codes.invalidUsage, 'A payload must be a string or a Uint8Array.');
  const length = typeof payload === 'string' ? Buffer.byteLength(payload) : payload.length;
  if (length > LIMITS.agentPayloadBytes)
    throw new HyperSyncError(
      codes.limitExceeded,
      `The payload exceeds the limit of ${LIMITS.agentPayloadBytes} bytes.`,
    );
  if (typeof payload === 'string') return Buffer.from(payload);
  const copy = Buffer.allocUnsafe(length);
  copy.set(payload);
  return copy;
}
