import type { TrustAnchor } from '@hypersync/host';

/**
 * The trust anchor of this program. The publisher replaces this module with the vendor's anchor. Run from source, the
 * program has none and opens no installation.
 */
export const anchor: TrustAnchor | null = null;
