/** @file Runs discovery inside a sandbox, and prints each result as a line of JSON. Its argument is the source. */
import { discover } from '../../packages/runtime/network/src/discovery/discovery.ts';
import type { DiscoveryResult } from './discovery.ts';

const print = (result: DiscoveryResult): void => void process.stdout.write(`${JSON.stringify(result)}\n`);

discover(JSON.parse(process.argv[2]!), {
  found: (peers) => print({ peers: peers.map(({ id, address }) => `${id}=${address}`).toSorted() }),
  failed: ({ message }) => print({ failure: message }),
});
process.stdin.resume();
