import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, type Client } from '@hypersync/client';
import { parse } from 'yaml';

interface Configuration {
  readonly consensus: { readonly client_address: string };
}

/** One client per node, keyed by node name. Each prefers its own node. */
export type Clients = ReadonlyMap<string, Client>;

interface Options {
  /** Whether a client uses the other nodes when its own is down. @default true */
  readonly failsOver?: boolean;
}

/** Connects to a local cluster, using the files created by `hypersync certs --clients app=... --out <folder>`. */
export function connectToAll(folder: string, { failsOver = true }: Options = {}): Clients {
  const nodes = readdirSync(folder).filter((name) => existsSync(join(folder, name, 'node.yaml')));
  const file = (...path: readonly string[]): string => readFileSync(join(folder, ...path), 'utf8');
  const own = (name: string): string => file('clients', 'app', name);
  const credentials = { ca: own('ca.crt'), certificate: own('client.crt'), key: own('client.key') };
  const addressOf = (node: string): string =>
    (parse(file(node, 'node.yaml')) as Configuration).consensus.client_address;
  return new Map(
    nodes.sort().map((node) => {
      const others = failsOver ? nodes.filter((other) => other !== node) : [];
      return [
        node,
        connect({
          addresses: [node, ...others].map(addressOf),
          credentials,
          timeoutMs: 30_000,
        }),
      ];
    }),
  );
}

/** Runs an example against the cluster directory given on the command line. */
export async function runExample(
  example: (clients: Clients, folder: string) => Promise<void>,
  options?: Options,
): Promise<void> {
  const [folder] = process.argv.slice(2);
  if (folder === undefined) {
    process.stderr.write('Pass the directory that hypersync certs created.\n');
    process.exitCode = 64;
    return;
  }
  const clients = connectToAll(folder, options);
  try {
    await example(clients, folder);
  } finally {
    for (const client of clients.values()) client.close();
  }
}
