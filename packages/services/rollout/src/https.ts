import type { IncomingMessage } from 'node:http';
import { request, type RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';

/** A response with a status other than 2xx. */
export class HttpError extends Error {
  readonly status: number;

  constructor(status: number, body: string) {
    super(messageIn(body) ?? `The server answered with status ${status}.`);
    this.status = status;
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

/** Returns the message in an error response of the Kubernetes API or of a node. */
function messageIn(body: string): string | undefined {
  try {
    const { message, detail } = JSON.parse(body) as { readonly message?: string; readonly detail?: string };
    return detail ?? message;
  } catch {
    // The body is not a JSON object, so the error names only the status.
    return undefined;
  }
}
