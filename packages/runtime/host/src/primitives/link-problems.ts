/**
 * @file Interprets `PeerState.problem`. The transport reports why a connection failed only as a text, which comes from
 * the gRPC library or from a released peer. These functions are the host's only readers of that text's wording.
 */

type Problem = string | null | undefined;

/** Returns the error code with which a running node has refused the connection, or null for any other problem. */
export function refusalCodeOf(problem: Problem): string | null {
  return /^HS-\d{4}/.exec(problem ?? '')?.[0] ?? null;
}

/** Whether the peer's host has refused the TCP connection, which shows that no node listens there. */
export function isConnectionRefused(problem: Problem): boolean {
  return problem?.includes('ECONNREFUSED') === true;
}
