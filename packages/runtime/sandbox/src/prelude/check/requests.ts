/** @file Sends each kind of request that a descriptor declares. */
import {
  encodeUtf8,
  type Json,
  type Outcome,
  type ScanRequest,
  type StateRequest,
  type StateResult,
} from '@hypersync/interface';
import { OPTIONAL, proposal, reading, stateRequest } from './client.ts';
import { CheckFailure } from './failure.ts';
import type { Member } from './member.ts';
import { holds, strongestLevel, takesRequests, Values, type Workload } from './workload.ts';

type JsonObject = Readonly<Record<string, Json>>;

/** Sends a member every kind of read and request that its build declares, and checks the answers. */
export function sendRequests(workload: Workload, member: Member): void {
  const { client, cluster } = workload;
  const { reads, operations, guarantee } = member.build.descriptor;
  for (const level of reads) client.send(member, reading('value', level), OPTIONAL);
  if (operations.includes('delete')) client.send(member, proposal({ kind: 'delete', key: 'absent' }));
  client.finish();
  if (guarantee === 'total-order' || !takesRequests(cluster)) return;
  // These requests involve other members, whose build may not know them yet.
  const all = cluster.members.map(({ build }) => build.descriptor.capabilities);
  if (all.every(({ keyed, exports }) => keyed !== undefined || exports === true)) scan(workload, member);
  if (all.every(({ keyed }) => keyed !== undefined) && workload instanceof Values) changeKey(workload, member);
  if (all.every(({ continues }) => continues !== undefined)) compareDigests(workload);
}

/** Sends a request, and repeats it until its result is right. */
function expect<Request extends StateRequest>(
  { client }: Workload,
  member: Member,
  request: Request,
  isRight: (result: StateResult<Request['type']>) => boolean = () => true,
): void {
  const problemOf = (outcome: Outcome): string | null =>
    outcome.kind === 'result' &&
    outcome.result.type === request.type &&
    isRight(outcome.result as StateResult<Request['type']>)
      ? null
      : 'gave a wrong result to';
  client.send(member, stateRequest(request), { problemOf });
  client.finish();
}

function scan(workload: Workload, member: Member): void {
  const { descriptor } = member.build;
  const level = strongestLevel(descriptor) ?? 'eventual';
  const keys = descriptor.capabilities.keyed !== undefined && workload instanceof Values ? workload.written.size : 0;
  for (const form of ['keys', 'values', 'saved'] as const) {
    const request: ScanRequest = { type: 'scan', from: '', to: null, limit: 1000, maxBytes: 1 << 20, form, level };
    expect(workload, member, request, ({ entries, more }) => {
      if (form === 'saved' && entries.length > 0)
        workload.client.send(member, stateRequest({ type: 'import', entries }), OPTIONAL);
      return more || entries.length >= keys;
    });
  }
}

/** Imports a key and deletes it. Another member must see both changes. */
function changeKey(workload: Values, member: Member): void {
  const other = workload.cluster.members.find((peer) => peer !== member) ?? member;
  const key = 'imported';
  const value = encodeUtf8('an imported value');
  const get = { type: 'get', key, level: strongestLevel(other.build.descriptor) ?? 'eventual' } as const;
  expect(workload, member, { type: 'import', entries: [{ key, values: [{ value }] }] });
  expect(workload, other, get, ({ values }) => values.some((typed) => holds(typed.value, value)));
  expect(workload, member, { type: 'delete', key });
  expect(workload, other, get, ({ values }) => values.length === 0);
}

/** The wait for equal digests doubles from a millisecond, up to a minute. */
const MAX_DIGEST_WAIT = 60e6;

function compareDigests(workload: Workload): void {
  for (let wait = 1000; wait < MAX_DIGEST_WAIT; wait *= 2) {
    const digests = new Set<string>();
    for (const member of workload.cluster.members)
      expect(workload, member, { type: 'digest' }, ({ digest }) => digests.add(digest).size > 0);
    if (digests.size === 1) return;
    workload.cluster.runFor(wait);
  }
  throw new CheckFailure('the members disagree: the digests of their states stay different');
}

/** Calls the mechanism's own operations. Their meaning is unknown here, so only an exception is a finding. */
export function callOperations({ cluster }: Workload, member: Member): void {
  if (!takesRequests(cluster)) return;
  for (const [i, [name, spec]] of Object.entries(member.build.descriptor.api ?? {}).entries()) {
    const input = sampleOf(spec.input, name);
    if (input === undefined || (spec.featureVersion ?? 1) > (cluster.plan.featureVersion ?? 1)) continue;
    const ask = stateRequest({ type: 'call', name, input: input as JsonObject });
    cluster.request(
      member,
      (ticket) => ask(ticket, i + 1),
      () => {},
    );
    cluster.runFor(10_000);
  }
}

const PLAIN_KEYWORDS = new Set(
  'type description default enum properties required additionalProperties minimum maximum'.split(' '),
);

/** Returns a small value that a JSON Schema allows, or undefined if the schema has constraints that are not handled. */
function sampleOf(schema: JsonObject, text: string): Json | undefined {
  if (!Object.keys(schema).every((keyword) => PLAIN_KEYWORDS.has(keyword))) return undefined;
  if (Array.isArray(schema['enum'])) return schema['enum'][0] as Json;
  const [type] = [schema['type']].flat();
  if (type === 'string') return text;
  if (type === 'boolean') return true;
  if (type === 'number' || type === 'integer')
    return Math.min(Math.max(1, Number(schema['minimum'] ?? 1)), Number(schema['maximum'] ?? Infinity));
  if (type !== 'object') return undefined;
  const properties = (schema['properties'] ?? {}) as Readonly<Record<string, JsonObject>>;
  const names = (schema['required'] ?? []) as readonly string[];
  const fields = names.map((name) => [name, sampleOf(properties[name] ?? {}, text)] as const);
  return fields.some(([, value]) => value === undefined) ? undefined : (Object.fromEntries(fields) as JsonObject);
}
