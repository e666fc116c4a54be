import { codes, type ErrorCode } from '@hypersync/base';
import { type Role, permissionsFor, type Action, type Permission } from '@hypersync/access';

/** A JSON Schema 2020-12 object. */
export type Schema = Readonly<Record<string, unknown>>;

/** A parameter in the path or the query string of an operation. */
export interface Parameter {
  readonly in: 'path' | 'query';
  readonly description: string;
  readonly schema: Schema;
  /** The examples of an operation make one valid request, so a parameter that excludes another has none. */
  readonly example?: string | number | boolean | undefined;
  /** Set on a parameter that ends the path and takes the rest of it, including slashes. */
  readonly spansSegments?: true;
}

/** A successful response of an operation. */
export interface Answer {
  readonly description: string;
  /** Name of a schema component; null if the response has no JSON schema. */
  readonly schema: string | null;
  /** Media type of a response that has no schema and is not a stream. */
  readonly type?: string;
  /** Schema component of each event, if the operation can respond with `text/event-stream`. */
  readonly stream?: string;
  /** Schema components of the events that report on the stream itself. */
  readonly notices?: readonly string[];
}

/** One method on one path. It drives both request validation and the published OpenAPI documents. */
export type Operation = Route & Protection;

/** A route is public, or names the action that the policy must allow and the role that has it by default. */
type Protection = { readonly role: null; readonly action?: never } | { readonly role: Role; readonly action: Action };

interface Route {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** Path template, with `{name}` for a parameter. */
  readonly path: string;
  readonly tag: 'catalogue' | 'cluster' | 'data' | 'leases' | 'personal-data' | 'node';
  readonly summary: string;
  readonly description?: string;
  /** Set if the handler checks the keys that a request touches. Otherwise an action on keys needs all keys. */
  readonly checksKeys?: true;
  /** Set if the right to read, write or delete some key admits a request, in place of `action`. */
  readonly anyKeyAction?: true;
  /** The role that some bodies need. Without a policy, an open API serves a certificate below it as `local`. */
  readonly highestRole?: Role;
  readonly parameters?: Readonly<Record<string, Parameter>>;
  /** Schema component of the request body, and a valid example. `carries` gives it the limits of the store. */
  readonly body?: { readonly schema: string; readonly example: unknown; readonly carries?: 'value' | 'transaction' };
  /**
   * Set if the operation accepts an Idempotency-Key. `cluster`: the cluster deduplicates retries as far as its
   * mechanism can. `node`: this node replays its earlier response.
   */
  readonly idempotent?: 'cluster' | 'node';
  /** Set if the handler honors If-Match and If-None-Match. Any other operation refuses them. */
  readonly conditional?: true;
  /**
   * Preconditions on the mechanism named in the path or body: the tier includes it, and it can run on this many nodes.
   */
  readonly guards?: readonly ('tier' | 'resources')[];
  readonly answers: Readonly<Record<number, Answer>>;
  /** Error codes in addition to those that `errorsOf` derives. */
  readonly errors?: readonly ErrorCode[];
}

/** Returns the permissions that are checked before the body of a request is read. */
export function permissionsOf({ action, checksKeys }: Operation): readonly Permission[] {
  if (action === undefined) return [];
  return checksKeys === true ? [{ action }] : permissionsFor(action);
}

/** Returns the name of the parameter that takes the rest of an operation's path, if there is one. */
export function restParameterOf({ parameters = {} }: Operation): string | undefined {
  return Object.keys(parameters).find((name) => parameters[name]?.spansSegments === true);
}

/** Returns a pattern for the paths of an operation. */
export function pathPatternOf(operation: Operation): RegExp {
  const rest = restParameterOf(operation);
  const parameter = (_: string, name: string): string => (name === rest ? '.*' : '[^/]+');
  return new RegExp(`^${operation.path.replaceAll('.', '\\.').replaceAll(/\{(\w+)\}/g, parameter)}$`);
}

/** Returns every error code that an operation can respond with. */
export function errorsOf({
  role,
  parameters,
  body,
  idempotent,
  conditional,
  guards = [],
  errors = [],
}: Operation): readonly ErrorCode[] {
  const possible: ErrorCode[] = [
    codes.unexpected,
    codes.rateLimited,
    codes.invalidRequest,
    codes.originNotAllowed,
    ...(role === null ? [] : ([codes.apiUnauthenticated, codes.apiForbidden, codes.auditUnavailable] as const)),
    ...(parameters === undefined ? [] : ([codes.routeNotFound] as const)),
    ...(body === undefined ? [] : ([codes.malformedJson, codes.limitExceeded, codes.unsupportedMediaType] as const)),
    ...(idempotent === undefined ? [] : ([codes.idempotencyKeyReused] as const)),
    ...(conditional === undefined ? [] : ([codes.preconditionFailed] as const)),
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
