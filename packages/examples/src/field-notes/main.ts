// Three stations concurrently count animals and edit one report, each through its own node. No write waits for another
// station, and none is lost.
import type { Client } from '@hypersync/client';
import { decodeValue, encodeMutation, type CrdtValue, type Mutation } from '@hypersync/mechanism-crdt/types';
import { runExample } from '../cluster.ts';

const SEEN = new Map([
  ['north', { wolves: 3, species: ['wolf', 'lynx'] }],
  ['river', { wolves: 2, species: ['otter', 'wolf'] }],
  ['south', { wolves: 0, species: ['lynx', 'boar'] }],
]);

const change = (client: Client, object: string, mutation: Mutation): Promise<void> =>
  client.mutate(object, encodeMutation(mutation));

async function valueOf(client: Client, object: string): Promise<CrdtValue | null> {
  const { value } = await client.read(object);
  return value === undefined ? null : decodeValue(value.bytes);
}

await runExample(async (stations) => {
  await Promise.all(
    [...stations].map(async ([name, client]) => {
      const { wolves, species } = SEEN.get(name)!;
      await change(client, 'wolves', { type: 'g-counter', action: 'add', amount: wolves });
      for (const element of species) await change(client, 'species', { type: 'or-set', action: 'add', element });
      await change(client, 'report', { type: 'text', action: 'insert', index: 0, text: `${name}: ${wolves} wolves. ` });
    }),
  );
  // Other stations' writes arrive asynchronously. Each station wrote the report last, so a complete report means that
  // all writes have arrived.
  for (const [name, client] of stations) {
    let report = '';
    while ([...SEEN.keys()].some((station) => !report.includes(station))) {
      const value = await valueOf(client, 'report');
      if (value?.type === 'text') report = value.text;
    }
    const [wolves, species] = await Promise.all([valueOf(client, 'wolves'), valueOf(client, 'species')]);
    const total = wolves?.type === 'g-counter' ? wolves.total : 0;
    const kinds = species?.type === 'or-set' ? species.elements.join(', ') : '';
    console.log(`${name}: ${total} wolves; ${kinds}; report of ${report.length} characters`);
  }
});
