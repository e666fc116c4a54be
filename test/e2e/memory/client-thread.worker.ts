/** @file Makes the calls of a `ClientThread`. */
import { parentPort } from 'node:worker_threads';
import { clientsOf, type ListenerClient, type Target } from './listeners.ts';

/** `client` is a number that `open` has returned. */
export type Order =
  | { type: 'open'; target: Target }
  | { type: 'put'; client: number; key: string; bytes: number; previous: boolean | undefined }
  | { type: 'list'; client: number; prefix: string }
  | { type: 'close'; client: number };

export interface Results {
  open: { client: number; name: string }[];
  put: void;
  list: void;
  close: void;
}

/** A failure is plain data, because a cloned error loses its code. */
export type Answer = { id: number } & ({ result: unknown } | { failure: { text: string; code?: string | undefined } });

const clients: ListenerClient[] = [];

async function perform(order: Order): Promise<Results[Order['type']]> {
  if (order.type === 'open')
    return clientsOf(order.target).map((client) => ({ client: clients.push(client) - 1, name: client.name }));
  const client = clients[order.client]!;
  if (order.type === 'put') await client.put(order.key, order.bytes, order.previous);
  else if (order.type === 'list') await client.list(order.prefix);
  else client[Symbol.dispose]();
}

const port = parentPort!;
const send = (answer: Answer): void => port.postMessage(answer);

port.on('message', ({ id, order }: { id: number; order: Order }) => {
  perform(order).then(
    (result) => send({ id, result }),
    (thrown: unknown) => send({ id, failure: { text: String(thrown), code: (thrown as { code?: string }).code } }),
  );
});
