import type { IncomingMessage } from 'node:http';
import { request, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';

/** The fields of an error response of the Kubernetes API or of a node. */
interface Problem {
  readonly message?: string;
  readonly detail?: string;
  readonly hint?: string;
  readonly details?: { readonly reason?: string };
}

/** A response with a status other than 2xx. */
export class HttpError extends Error {
  readonly status: number;
  readonly problem: Problem;

  constructor(status: number, body: string) {
    const problem = problemIn(body);
    super(problem.detail ?? problem.message ?? `The server answered with status ${status}.`);
    this.status = status;
    this.problem = problem;
  }
}

/**
 * Sends and receives JSON. Unlike `fetch`, it takes a CA and a client certificate. The response is not validated, so
 * `T` must follow the published schema of the Kubernetes API or of the node's API.
 */
export async function requestJson<T>(options: RequestOptions, body?: unknown): Promise<T> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(options, resolve).on('error', reject).end(JSON.stringify(body));
  });
  const answer = await text(response);
  if (response.statusCode! >= 300) throw new HttpError(response.statusCode!, answer);
  return JSON.parse(answer) as T;
}

export function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}

function problemIn(body: string): Problem {
  try {
    return { ...(JSON.parse(body) as Problem) };
  } catch {
    // The body is not JSON, so the error names only the status.
    return {};
  }
}
