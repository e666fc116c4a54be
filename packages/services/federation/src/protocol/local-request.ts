/** @file Tells the requests from a server's own host from those that may have come over a network. */
import type { IncomingHttpHeaders } from 'node:http';

const PROXY_HEADERS = ['forwarded', 'via', 'x-forwarded-for', 'x-forwarded-host', 'x-real-ip'];

/** Whether a host name or an IP address is that of the loopback interface. */
export function isLocalName(host: string): boolean {
  return /^(localhost|\[?::1\]?|(::ffff:)?127(\.\d{1,3}){3})$/i.test(host);
}

/** Whether a proxy says that it has forwarded the request. */
export function isProxied({ headers }: { readonly headers: IncomingHttpHeaders }): boolean {
  return PROXY_HEADERS.some((name) => name in headers);
}
