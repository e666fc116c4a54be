import { expect, it } from 'vitest';
import { MemoryNetwork, type Transport } from '../src/index.ts';
import { eventually } from './members.ts';

it('the in-memory transport delivers messages until a link is cut', async () => {
  const network = new MemoryNetwork();
  const received: string[] = [];
  const open = (self: string): Transport =>
    network.open(self, {
      message: (from, channel, bytes, lane) => void received.push(`${self} <- ${from} ${channel} ${lane} ${bytes[0]}`),
      suspicion: () => {},
      changed: () => {},
    });
  const [n1, n2] = [open('n1'), open('n2')];
  const peers = ['n1', 'n2'].map((id) => ({ id, address: '' }));
  expect(n1.send('n2', 1, Uint8Array.of(0), 'control')).toBe(false); // not a member yet
  for (const transport of [n1, n2]) transport.connect(peers);
  expect(n1.send('n2', 1, Uint8Array.of(1), 'control')).toBe(true);
  expect(n1.send('n2', 1, Uint8Array.of(2), 'bulk')).toBe(true);
  expect(received).toEqual([]); // never from within send
  await eventually(() => expect(received).toEqual(['n2 <- n1 1 control 1', 'n2 <- n1 1 bulk 2']));

  network.cut('n1', 'n2');
  expect(n1.send('n2', 1, Uint8Array.of(3), 'control')).toBe(false);
  expect(n1.peers().find(({ id }) => id === 'n2')).toMatchObject({
    connected: false,
    dropped: 2,
    problem: 'the link is cut or the peer has stopped',
  });
  network.heal();
  expect(n1.send('n2', 1, Uint8Array.of(4), 'control')).toBe(true);
  n2.connect([]);
  expect(n1.peers().find(({ id }) => id === 'n2')?.problem).toBe(
    'HS-2205: node "n2" does not list node "n1" as a member',
  );
  n2.connect(peers);
  await n2.close();
  expect(n1.send('n2', 1, Uint8Array.of(5), 'control')).toBe(false);
});
