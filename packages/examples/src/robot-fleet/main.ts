// Robots share sensor readings through gossip. One works offline while another joins and a third is removed.
import type { Client } from '@hypersync/client';
import { runExample } from '../cluster.ts';
import { Fleet } from './fleet.ts';

/** What one robot has heard. */
class Logbook {
  readonly readings: string[] = [];
  #cursor: string | undefined;

  /** Reads on from the last cursor, until there are at least `count` readings. */
  async catchUp({ gossip }: Client, count: number): Promise<void> {
    for await (const page of gossip.subscribe({ cursor: this.#cursor, signal: AbortSignal.timeout(60_000) })) {
      for (const gap of page.gaps) console.log(`  missed ${gap.count} readings of ${gap.origin}`);
      this.readings.push(...page.events.map(({ value }) => value.text()));
      this.#cursor = page.cursor;
      if (this.readings.length >= count) return;
    }
  }
}

await runExample(
  async (robots, folder) => {
    const taken: string[] = [];
    const logbooks = new Map([...robots.keys()].map((robot) => [robot, new Logbook()]));

    async function measure(robot: string): Promise<void> {
      for (let aisle = 1; aisle <= 10; aisle++) {
        const reading = JSON.stringify({ number: taken.length, robot, aisle, celsius: 18 + aisle / 10 });
        taken.push(reading);
        await robots.get(robot)!.gossip.publish(reading);
      }
    }

    async function report(robot: string, count: number): Promise<void> {
      const client = robots.get(robot)!;
      const logbook = logbooks.get(robot)!;
      await logbook.catchUp(client, count);
      const lacking = taken.filter((reading) => !logbook.readings.includes(reading));
      const members = (await client.gossip.members()).map(({ id }) => id).join(' ');
      console.log(
        `  ${robot} has ${logbook.readings.length} readings and lacks ${lacking.length}; members: ${members}`,
      );
    }

    await using fleet = new Fleet(folder);
    console.log('r1, r2 and r3 start');
    await Promise.all(['r1', 'r2', 'r3'].map((robot) => fleet.bringOnline(robot)));
    await Promise.all(['r1', 'r2', 'r3'].map(measure));
    await report('r1', 30);
    await report('r3', 30);

    console.log('r3 works offline, while r4 joins and r2 is removed');
    await fleet.takeOffline('r3');
    await fleet.add('r4', 'r1');
    await Promise.all(['r2', 'r3', 'r4'].map(measure));
    await fleet.remove('r2', 'r1');
    await report('r3', 40);
    await report('r4', 50);

    console.log('r3 returns');
    await fleet.bringOnline('r3');
    for (const robot of ['r1', 'r3', 'r4']) await report(robot, taken.length);
  },
  { failsOver: false },
);
