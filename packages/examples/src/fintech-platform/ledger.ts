import type { Client } from '@hypersync/client';

/** A request to move money between two accounts. */
export interface Transfer {
  /** Chosen by the requester and used to detect duplicate requests. */
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly cents: number;
}

interface Book {
  readonly balances: Readonly<Record<string, number>>;
  readonly booked: readonly string[];
}

const KEY = 'ledger';

/** Creates the accounts with their opening balances, unless they exist already. */
export async function open(client: Client, balances: Book['balances']): Promise<void> {
  await client.propose(KEY, { balances, booked: [] }, { expected: null });
}

/** Returns the balances and the IDs of the booked transfers. */
export async function readBook(client: Client): Promise<Book> {
  return (await client.read(KEY)).value?.json() as Book;
}

/**
 * Books a transfer. Safe to call concurrently.
 * @returns False if the transfer was already booked.
 * @throws RangeError if the balance is insufficient.
 */
export async function transfer(client: Client, { id, from, to, cents }: Transfer): Promise<boolean> {
  for (;;) {
    const expected = (await client.read(KEY)).value!.text();
    const { balances, booked } = JSON.parse(expected) as Book;
    if (booked.includes(id)) return false;
    if (balances[from]! < cents) throw new RangeError(`Account "${from}" has less than ${cents} cents.`);
    const moved = { ...balances, [from]: balances[from]! - cents, [to]: balances[to]! + cents };
    // Compare-and-swap: if another teller changed the ledger since the read, retry.
    const { success } = await client.propose(KEY, { balances: moved, booked: [...booked, id] }, { expected });
    if (success) return true;
  }
}
