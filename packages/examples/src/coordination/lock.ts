import { op, type Client } from '@hypersync/client';

/** Issues the next invoice number. Only one process at a time does so. */
export async function nextInvoice(client: Client): Promise<number> {
  for (;;) {
    await using lock = await client.lock('locks/invoices');
    const next = Number((await client.kv.get('invoices/last'))?.value.text() ?? 0) + 1;
    // This process may have been paused for longer than the TTL, so the write itself checks the lock.
    const { succeeded } = await client.kv.txn().if(lock.isHeld).success(op.put('invoices/last', next)).commit();
    if (succeeded) return next;
  }
}
