/**
 * @file What a caller of the REST API needs: the types that are generated from the contract, and the HTTP request for
 * an operation. The CLI and the dashboard both use this module, so it imports neither the server nor Node.js.
 */
import { ROUTES } from './generated/rest-routes.ts';
import type { Requests } from './generated/rest-types.ts';

export type * from './generated/rest-types.ts';

/** The arguments that follow the operation's ID in a call. A request without a required part may be left out. */
export type CallArguments<Id extends keyof Requests> = object extends Requests[Id]
  ? [request?: Requests[Id]]
  : [request: Requests[Id]];

/** A request in the form that an HTTP library sends. */
export interface HttpRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** The path, with its query string. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  /** The JSON text; null if the operation has no body. */
  readonly body: string | null;
}

/** The parts that the request of any operation can have. */
interface RequestParts {
  readonly params?: Readonly<Record<string, string | number>>;
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: object;
}

/** Returns the HTTP request that calls an operation. */
export function httpRequestOf<Id extends keyof Requests>(id: Id, ...[request]: CallArguments<Id>): HttpRequest {
  const { params = {}, query = {}, headers = {}, body }: RequestParts = request ?? {};
  const [method, template] = ROUTES[id];
  const path = template.replaceAll(/\{(\w+)\}/g, (_, name: string) => encodeURIComponent(params[name]!));
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) if (value !== undefined) search.set(name, String(value));
  return {
    method,
    path: search.size === 0 ? path : `${path}?${search.toString()}`,
    headers: body === undefined ? headers : { ...headers, 'content-type': 'application/json' },
    body: body === undefined ? null : JSON.stringify(body),
  };
}
