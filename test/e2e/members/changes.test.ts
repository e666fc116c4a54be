import { expect, it } from 'vitest';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { eventually } from '../../world/member.ts';
import { startInProcess, type InProcessMember } from '../conformance/cluster.ts';

const freeAddress = async () => `127.0.0.1:${await freePort()}`;

async function restartAt(member: InProcessMember, address: string) {
  await member.stop();
  member.edit((file) => file.setIn(['consensus', 'bind_address'], address));
  await member.start();
}

it('two members follow each other to new addresses, and a node with their old ones joins them', async () => {
  const [first, last] = await startInProcess(2, 'raft');
  for (const asked of [last, first]) {
    const address = await freeAddress();
    await restartAt(last, address);
    await asked.cli('members', 'update', `n2=${address}`);
    await eventually(async () => expect((await first.run('members')).stdout).toContain(address));
  }

  const later = await freeAddress();
  await first.cli('members', 'update', `n1=${later}`);
  await restartAt(first, later);
  await first.untilConnected();
  expect(await last.cli('members', 'update', `n1=${later}`)).toMatchObject({ effect: 'unchanged' });

  const joiner = await last.startJoiner('n0');
  await last.add(joiner);
  await joiner.untilConnected();
});

it('a member uses its configured address for a peer whose new one it cannot reach', async () => {
  const [first, last] = await startInProcess(2, 'raft');
  await first.cli('members', 'update', `n2=${await freeAddress()}`);
  // Nothing from the other member arrives here, so it cannot say where it is.
  await restartAt(first, await freeAddress());
  await first.untilConnected();
  await last.client.kv.put('color', 'blue');
});
