import { IS_STRICT } from '../../strict.ts';
import type { Lan } from './lan.ts';
import { LoopbackLan } from './loopback-lan.ts';
import { NamespaceLan, withoutNamespaces } from './namespace-lan.ts';

/** Uses network namespaces if available. Otherwise, or with HYPERSYNC_LAN=loopback, uses proxies. */
export function openLan(): Lan {
  if (process.env['HYPERSYNC_LAN'] === 'loopback') return new LoopbackLan();
  const reason = withoutNamespaces();
  if (reason === null) return new NamespaceLan();
  // CI must not silently fall back to a weaker test.
  if (IS_STRICT) throw new Error(`HYPERSYNC_STRICT=1 takes no proxies, and ${reason}.`);
  return new LoopbackLan();
}
