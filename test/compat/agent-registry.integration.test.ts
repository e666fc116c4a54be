import { join } from 'node:path';
import { expect, it } from 'vitest';
import { openGateway } from '../../packages/services/agents/src/index.ts';
import { AGENTS } from './content.ts';
import { fixture, Scratch } from './harness/fixture.ts';
import { isSince020, RELEASES } from './releases.ts';
import { withNats } from './harness/services.ts';

it.for(RELEASES.filter(isSince020))(
  'the agent registry of $version keeps its registrations, and a new gateway can take them over',
  async (release) => {
    using copy = new Scratch(await fixture(release, 'services'));
    await withNats(join(copy.path, 'nats'), async (url) => {
      const gateway = await openGateway({ nats: { servers: [url] } });
      try {
        for (const agent of AGENTS) {
          expect(await gateway.lookup(agent.id)).toMatchObject({ ...agent, presence: 'offline' });
          await gateway.register(agent, () => 'current');
          expect(Buffer.from(await gateway.request(agent.id, 'who')).toString()).toBe('current');
        }
      } finally {
        await gateway.close();
      }
    });
  },
);
