// Four tellers book transfers while the cluster migrates from raft to pbft, which tolerates Byzantine members.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '@hypersync/client';
import { runExample } from '../cluster.ts';
import { open, readBook, transfer, type Transfer } from './ledger.ts';

const ACCOUNTS = ['ada', 'bob', 'cleo'] as const;
const TRANSFERS = Array.from({ length: 24 }, (_, i): Transfer => {
  const [from, to] = [ACCOUNTS[i % 3]!, ACCOUNTS[(i + 1) % 3]!];
  return { id: `t${i + 1}`, from, to, cents: 100 + 10 * i };
});

async function mechanismOf(client: Client): Promise<string> {
  const { mechanism } = await client.status();
  return mechanism.id;
}

await runExample(async (clients, folder) => {
  const tellers = [...clients.values()];
  const [first] = tellers as [Client];
  await open(first, { ada: 10_000, bob: 10_000, cleo: 10_000 });
  const before = await mechanismOf(first);

  // Each request goes to two tellers, as if a customer had retried after a timeout.
  const work = tellers.map(async (teller, i) => {
    let booked = 0;
    for (const [n, order] of TRANSFERS.entries()) {
      if (n % 4 === i || (n + 1) % 4 === i) booked += (await transfer(teller, order)) ? 1 : 0;
    }
    return booked;
  });
  await first.admin('migrate', { mechanism: 'pbft' });
  const booked = (await Promise.all(work)).reduce((sum, count) => sum + count);

  const { balances } = await readBook(first);
  const total = Object.values(balances).reduce((sum, cents) => sum + cents);
  console.log(`${2 * TRANSFERS.length} requests for ${TRANSFERS.length} transfers: ${booked} booked`);
  console.log(`migrated from ${before} to ${await mechanismOf(first)}`);
  for (const [name, cents] of Object.entries(balances)) console.log(`${name} has ${(cents / 100).toFixed(2)}`);
  console.log(`total: ${(total / 100).toFixed(2)}`);

  const { receipt } = await first.kv.put('payments/closing', { to: 'ada', cents: balances['ada'] }, { receipt: true });
  writeFileSync(join(folder, 'payment.receipt'), receipt!);
  console.log('wrote payment.receipt');
});
