/** @file Asks the gateway that holds an ID whether it still runs. */
import { setTimeout as sleep } from 'node:timers/promises';
import { RequestError, TimeoutError, type NatsConnection } from '@nats-io/transport-node';

/** How long a gateway has to answer, and to reconnect after its server has restarted. */
const GRACE_MS = 1000;
const CLOSING_POLL_MS = 100;

/**
 * `gone` means that NATS has no connection to the gateway, as after a crash. A `silent` gateway is still connected, and
 * may only be busy.
 */
type Liveness = 'open' | 'closing' | 'silent' | 'gone';

/** Finds out what state a gateway is in. It pauses before it returns `closing`, so the caller may ask again at once. */
export async function livenessAt(connection: NatsConnection, subject: string): Promise<Liveness> {
  let liveness = await probe(connection, subject);
  if (liveness === 'gone') await sleep(GRACE_MS);
  if (liveness === 'gone' || liveness === 'silent') liveness = await probe(connection, subject);
  if (liveness === 'closing') await sleep(CLOSING_POLL_MS);
  return liveness;
}

async function probe(connection: NatsConnection, subject: string): Promise<Liveness> {
  try {
    const reply = await connection.request(subject, undefined, { timeout: GRACE_MS });
    return reply.json() === 'closing' ? 'closing' : 'open';
  } catch (thrown) {
    if (thrown instanceof RequestError && thrown.isNoResponders()) return 'gone';
    if (thrown instanceof TimeoutError) return 'silent';
    throw thrown;
  }
}
