import type { LookupAddress, SrvRecord } from 'node:dns';
import { formatAddress } from '../primitives/address.ts';
import type { PeerSource } from './source.ts';

/** The subset of `node:dns` that discovery uses. */
export interface Resolver {
  /** Uses the system resolver, which honors search domains and the hosts file. */
  lookup(name: string, options: { readonly all: true }): Promise<LookupAddress[]>;
  resolveSrv(name: string): Promise<SrvRecord[]>;
}

/** Minimum interval between lookups, however many members are unreachable. */
const MIN_INTERVAL_MS = 1000;

/** Discovers peers from A and AAAA records, or from SRV records. */
export function dnsSource(
  source:
    | { readonly kind: 'dns'; readonly name: string; readonly port: number }
    | { readonly kind: 'srv'; readonly name: string },
  names: Resolver,
  pause: (ms: number) => Promise<void>,
  missed: () => Promise<void>,
): PeerSource {
  return {
    async list() {
      if (source.kind === 'dns') {
        const found = await names.lookup(source.name, { all: true });
        return found.map(({ address }) => ({ id: null, address: formatAddress({ host: address, port: source.port }) }));
      }
      const records = await names.resolveSrv(source.name);
      // The target "." means that the service is not available (RFC 2782).
      return records
        .filter(({ name }) => name !== '' && name !== '.')
        .map(({ name, port }) => ({
          id: name.toLowerCase().split('.')[0] ?? null,
          address: formatAddress({ host: name, port }),
        }));
    },
    /** DNS has no change notifications, so it is queried only when a member needs to be reached. */
    change: () => pause(MIN_INTERVAL_MS).then(missed),
  };
}
