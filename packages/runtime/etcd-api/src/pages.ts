import { keyAfter, type KeyEntry, type KeyRange } from '@hypersync/kv-model';
import { sizeOf } from './convert.ts';
import { etcdError } from './errors.ts';
import type { Exchange } from './exchange.ts';

/**
 * Reads a whole range into memory, page by page, at the revision of the first page. Until the last page is read, the
 * earlier pages count against the client's quota.
 */
export async function readAll(exchange: Exchange, range: KeyRange): Promise<{ entries: KeyEntry[]; revision: number }> {
  let page = await exchange.execute({ type: 'range', ...range });
  const { revision } = page;
  const entries = [...page.entries];
  using reserved = new DisposableStack();
  for (let last = entries.at(-1); page.more && last !== undefined; last = entries.at(-1)) {
    if (exchange.isOver) throw etcdError('timeout');
    reserved.defer(exchange.reserve(page.entries.reduce((sum, entry) => sum + sizeOf(entry), 0)));
    page = await exchange.execute(
      { type: 'range', ...range, key: keyAfter(last.key), revision },
      exchange.backend.local,
    );
    entries.push(...page.entries);
  }
  return { entries, revision };
}
