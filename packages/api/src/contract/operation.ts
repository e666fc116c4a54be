import { codes, type ErrorCode } from '@hypersync/base';
import type { Role } from '@hypersync/network';

/** JSON Schema 2020-12, as far as this contract uses it. */
export type Schema = Readonly<Record<string, unknown>>;

export interface Parameter {
  readonly in: 'path' | 'query';
  readonly description: string;
  readonly schema: Schema;
  readonly example: string | number;
}

export interface Answer {
  readonly description: string;
  /** Name of a component; null for an answer that is no JSON. */
  readonly schema: string | null;
  /** Where it is neither JSON nor a stream. */
  readonly type?: string;
  /** Name of what each event of a `text/event-stream` holds, where the operation can answer with one. */
  readonly stream?: string;
}

/** One method on one path: what requests are checked against, and what the published documents say. */
export interface Operation {
  readonly method: 'GET' | 'POST' | 'PUT';
  /** `{name}` for a parameter. */
  readonly path: string;
  readonly tag: 'catalogue' | 'cluster' | 'data' | 'node';
  readonly summary: string;
  readonly description?: string;
  /** Null: for everybody, also without a token. */
  readonly role: Role | null;
  readonly parameters?: Readonly<Record<string, Parameter>>;
  /** Name of a component, and a body that obeys it. */
  readonly body?: { readonly schema: string; readonly example: unknown };
  /**
   * Takes an Idempotency-Key. `cluster`: the cluster remembers it as well as its mechanism can. `node`: this node answers a
   * repetition as it answered before.
   */
  readonly idempotent?: 'cluster' | 'node';
  /** What is asked of the mechanism that path or body name: that the tier has it, and that it can run on so many nodes. */
  readonly guards?: readonly ('tier' | 'resources')[];
  readonly answers: Readonly<Record<number, Answer>>;
  /** Beside those that `errorsOf` adds. */
  readonly errors?: readonly ErrorCode[];
}

/** Every code that an operation can answer with. */
export function errorsOf({
  role,
  parameters,
  body,
  idempotent,
  guards = [],
  errors = [],
}: Operation): readonly ErrorCode[] {
  const possible: ErrorCode[] = [
    codes.unexpected,
    codes.rateLimited,
    codes.invalidRequest,
    codes.originNotAllowed,
    ...(role === null ? [] : ([codes.apiUnauthenticated, codes.apiForbidden] as const)),
    ...(parameters === undefined ? [] : ([codes.routeNotFound] as const)),
    ...(body === undefined ? [] : ([codes.malformedJson, codes.limitExceeded, codes.unsupportedMediaType] as const)),
    ...(idempotent === undefined ? [] : ([codes.idempotencyKeyReused] as const)),
    ...(guards.includes('tier') ? ([codes.unknownMechanism, codes.mechanismNotInTier] as const) : []),
    ...(guards.includes('resources')
      ? ([
          codes.mechanismNotInstalled,
          codes.nodeLimitExceeded,
          codes.unsupportedClusterSize,
          codes.clusterLicenseRequired,
        ] as const)
      : []),
    ...errors,
  ];
  return [...new Set(possible)].sort();
}
