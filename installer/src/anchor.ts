import type { TrustAnchor } from '@hypersync/trust';

/**
 * The vendor's trust anchor. The publisher replaces this module when it bundles an installer, so it is null when
 * running from source (HS-1201).
 */
export const anchor: TrustAnchor | null = null;
