import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Closes an HTTP/1 connection as soon as it is idle. Node.js offers that only for all connections of a server. */
export function closeAfterResponse(socket: Socket & { readonly _httpMessage?: ServerResponse | null }): void {
  const response = socket._httpMessage;
  if (response == null) socket.destroySoon();
  else if (response.headersSent) response.once('close', () => socket.destroySoon());
  else response.shouldKeepAlive = false;
}
