// Four robots divide up pallets and stop together. Each robot is a node, and simple-bft tolerates one Byzantine robot.
import { runExample } from '../cluster.ts';

const PALLETS = Array.from({ length: 8 }, (_, i) => `pallet/${i + 1}`);

await runExample(async (robots) => {
  // Every robot claims every pallet concurrently. Only the first claim finds the key empty, so each pallet gets one
  // owner.
  const taken = await Promise.all(
    [...robots].map(async ([name, client]) => {
      const claims = PALLETS.map((pallet) => client.propose(pallet, name, { expected: null }));
      return (await Promise.all(claims)).filter(({ success }) => success).length;
    }),
  );
  const maps = await Promise.all(
    [...robots.values()].map(async (client) => {
      const owners = PALLETS.map(async (pallet) => (await client.read(pallet)).value?.text());
      return (await Promise.all(owners)).join();
    }),
  );
  console.log(`${taken.reduce((sum, count) => sum + count)} successful claims for ${PALLETS.length} pallets`);
  console.log(`all ${robots.size} robots see the same assignment: ${new Set(maps).size === 1}`);

  await robots.get('r3')?.propose('stop', 'person in aisle 2');
  for (const [name, client] of robots) {
    const { value } = await client.read('stop');
    console.log(`${name} ${value === undefined ? 'keeps driving' : `stopped: ${value.text()}`}`);
  }
});
