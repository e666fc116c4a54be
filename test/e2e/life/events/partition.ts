import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { isUnavailable } from '../failures.ts';
import { ACME } from '../identities.ts';
import type { LifeEvent } from '../life.ts';
import { until } from '../wait.ts';

/** One member is cut off from the others, but not from clients. It must acknowledge no write meanwhile. */
export const partition: LifeEvent = {
  name: 'partition',
  interrupts: true,
  async happen(life) {
    const { lan, members } = life.cluster;
    // A member reaches those that joined after it at their common address, where the network cannot tell the caller.
    const isolable = members.filter(({ host }) => {
      const configuration = readFileSync(host.config, 'utf8');
      return members.every(({ id }) => configuration.includes(`{ id: ${id},`));
    });
    const member = life.random.pick(isolable);
    await life.without(member, async () => {
      lan.plug(member.id, 'down');
      let isAcknowledged = false;
      const write = member.store('rest', ACME.client).put(`${ACME.prefix}partitioned`, 'x');
      const outcome = write.then(
        () => void (isAcknowledged = true),
        (thrown: unknown) => thrown,
      );
      await life.work();
      await until(`"${member.id}" has noticed the partition`, async () => {
        return (await member.get('/v1/cluster')).mayStillFail < 0;
      });
      assert.ok(!isAcknowledged, `"${member.id}" acknowledged a write without a quorum.`);
      lan.plug(member.id, 'up');
      const failure = await outcome;
      if (failure !== undefined && !isUnavailable(failure)) throw failure;
    });
  },
};
