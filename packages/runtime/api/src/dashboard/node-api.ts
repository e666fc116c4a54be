/** @file Calls the REST API of the node that served this page. */
import { httpRequestOf, type CallArguments, type Problem, type Results } from '../rest.ts';
import { storedToken } from './session.ts';

/** An error response that is not the node's. */
class ProxyError extends Error {}

/**
 * Returns a function that calls an operation with this timeout. That function throws the `Problem` of an error
 * response, or the network error.
 */
export function callerWith(timeoutMs: number) {
  return async <Id extends keyof Results>(id: Id, ...request: CallArguments<Id>): Promise<Results[Id]> => {
    const { method, path, headers, body } = httpRequestOf(id, ...request);
    const token = storedToken();
    // The address is relative, so that the page also works below a reverse proxy's path prefix.
    const response = await fetch(`.${path}`, {
      method,
      headers: token === null ? headers : { ...headers, authorization: `Bearer ${token}` },
      body,
      cache: 'no-store',
      signal: AbortSignal.timeout(timeoutMs),
    });
    if (response.ok) return (await response.json()) as Results[Id];
    if (response.headers.get('content-type')?.includes('problem+json') === true) throw await response.json();
    throw new ProxyError(`A proxy in front of the node answered with the status ${response.status}.`);
  };
}

/** Calls an operation that the node answers by itself, without the other members. */
export const callNode = callerWith(3000);

/** Whether a call has thrown the node's error response, as opposed to a network error. */
export function isProblem(thrown: unknown): thrown is Problem {
  return typeof (thrown as Problem | null)?.code === 'string';
}

/** Describes what a call has thrown. */
export function problemText(thrown: unknown): string {
  if (isProblem(thrown)) return `${thrown.code}: ${thrown.detail}`;
  return thrown instanceof ProxyError ? thrown.message : 'The node did not respond.';
}
