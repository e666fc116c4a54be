/** @file Calls the REST API of the node that served this page. */
import { httpRequestOf, type CallArguments, type Problem, type Results } from '../rest.ts';

const TOKEN_KEY = 'hypersync token';

/** A client whose calls all have the same timeout. */
export class NodeApi {
  readonly #timeoutMs: number;

  constructor({ timeoutMs }: { readonly timeoutMs: number }) {
    this.#timeoutMs = timeoutMs;
  }

  /** @throws The `Problem` of an error response, or the network error. */
  async call<Id extends keyof Results>(id: Id, ...request: CallArguments<Id>): Promise<Results[Id]> {
    const { method, path, headers, body } = httpRequestOf(id, ...request);
    const signal = AbortSignal.timeout(this.#timeoutMs);
    const response = await fetch(path, { method, headers: { ...headers, ...authorization() }, body, signal });
    const json: unknown = await response.json();
    if (response.ok) return json as Results[Id];
    throw json;
  }
}

/** Stores the token that every later request sends, until the tab is closed. */
export function storeToken(token: string): void {
  sessionStorage.setItem(TOKEN_KEY, token);
}

/** Returns the header with the user's token, or no header if the user has not signed in. */
export function authorization(): Readonly<Record<string, string>> {
  const token = sessionStorage.getItem(TOKEN_KEY);
  return token === null ? {} : { authorization: `Bearer ${token}` };
}

/** Whether a call has thrown the node's error response, as opposed to a network error. */
export function isProblem(thrown: unknown): thrown is Problem {
  return typeof (thrown as Problem | null)?.code === 'string';
}

/** Describes what a call has thrown. */
export function problemText(thrown: unknown): string {
  return isProblem(thrown) ? `${thrown.code}: ${thrown.detail}` : 'The node did not respond.';
}
