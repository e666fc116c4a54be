// @module-tag slow
import { sha512Hex, toUtf8 } from '@hypersync/base';
import { openTransport, type GrpcTransport } from '@hypersync/network';
import { beforeAll, describe, expect, it } from 'vitest';
import type { Host } from '../../src/plugins/host.ts';
import { encodeGenesis, encodeEpoch, type Epoch } from '../../src/epoch/epoch.ts';
import type { Node } from '../../src/node/node.ts';
import { decodePeerMessage, encodePeerMessage, PEER_CHANNEL, type PeerMessage } from '../../src/epoch/peer-messages.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { startNodes, type RunningNodes } from '../running-nodes.ts';

/** Takes over the last node's name and address, and sends arbitrary messages. */
class Impostor implements AsyncDisposable {
  readonly heard: { readonly from: string; readonly message: PeerMessage }[] = [];
  readonly #transport: GrpcTransport;

  private constructor(transport: GrpcTransport) {
    this.#transport = transport;
  }

  static async replace(
    { nodes }: RunningNodes,
    answer: (message: PeerMessage) => PeerMessage | null,
  ): Promise<Impostor> {
    const [first, last] = [nodes[0]!, nodes.at(-1)!];
    const { address } = first.peers.find(({ id }) => id === last.id)!;
    const others = nodes.filter((node) => node !== last).map(({ id }) => ({ id, address: '' }));
    await last.stop({ drainMs: 0 });
    const message = (from: string, channel: number, bytes: Uint8Array): void => {
      const told = channel === PEER_CHANNEL ? decodePeerMessage(bytes) : null;
      if (told === null) return;
      impostor.heard.push({ from, message: told });
      const reply = answer(told);
      if (reply !== null) impostor.say(from, reply);
    };
    const handlers = { message, suspicion: () => {}, changed: () => {} };
    const transport = await openTransport({
      self: last.id,
      listen: address,
      insecure: true,
      cluster: 'hypersync',
      handlers,
    });
    const impostor = new Impostor(transport);
    transport.connect(others);
    await expect.poll(() => transport.peers().every(({ connected }) => connected)).toBe(true);
    return impostor;
  }

  say(to: string, message: PeerMessage): void {
    this.#transport.send(to, PEER_CHANNEL, encodePeerMessage(message), 'control');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#transport.close({ drainMs: 0 });
  }
}

describe('an authenticated but Byzantine member', () => {
  let host: Host;
  beforeAll(async () => {
    host = await fixtureHost(await Promise.all(['raft', 'paxos'].map((id) => realMechanism(id))));
  });

  const works = async (node: Node): Promise<void> => {
    await node.propose({ key: 'color', value: 'blue' }, { timeoutMs: 20_000 });
    expect(node.epoch.number).toBe(1);
  };

  const epochOf = (mechanism: string, members: Epoch['members']): Epoch => ({
    number: 9,
    mechanism,
    config: {},
    members,
  });

  it.each<[string, (members: Epoch['members']) => Uint8Array]>([
    ['noise', () => toUtf8('no beginning of anything')],
    [
      'an epoch of a mechanism that is not installed',
      (members) => encodeGenesis({ epoch: epochOf('unheard-of', members), transferred: { kind: 'nothing' } }),
    ],
    [
      'an epoch whose configuration the mechanism refuses',
      (members) => {
        const epoch = { ...epochOf('raft', members), config: { electionTimeoutMs: -1 } };
        return encodeGenesis({ epoch, transferred: { kind: 'nothing' } });
      },
    ],
    [
      'an epoch with malformed members',
      (members) =>
        encodeGenesis({ epoch: epochOf('raft', [members[0]!, {} as never]), transferred: { kind: 'nothing' } }),
    ],
  ])('does not disrupt the others by offering %s', async (_, offer) => {
    await using running = await startNodes({ host, mechanism: 'raft', nodes: 3 });
    const [first, second] = running.nodes as [Node, Node];
    const bytes = offer(first.epoch.members);
    const digest = sha512Hex(bytes);
    await using impostor = await Impostor.replace(running, (message) =>
      message.t === 'want' && message.digest === digest
        ? { t: 'part', digest, offset: 0, total: bytes.length, bytes }
        : null,
    );
    for (const { id } of [first, second]) impostor.say(id, { t: 'at', epoch: 9, digest, runs: true });
    const asked = (): number => impostor.heard.filter(({ message }) => message.t === 'want').length;
    await expect.poll(asked).toBeGreaterThanOrEqual(2);
    await works(first);
    await works(second);
    await first.restart();
    await works(first);
  });

  it('cannot flood the logs of the others', async () => {
    await using running = await startNodes({ host, mechanism: 'raft', nodes: 3 });
    const [first] = running.nodes as [Node];
    await using impostor = await Impostor.replace(running, () => null);
    for (let i = 0; i < 1000; i++) impostor.say(first.id, { t: 'life', epoch: 1, record: `${i}`, life: `${i}` });
    impostor.say(first.id, { t: 'prepare', id: 1, epoch: new Uint8Array() });
    await expect
      .poll(() => impostor.heard.some(({ message }) => message.t === 'ready'), { timeout: 20_000 })
      .toBe(true);
    expect(first.record.count('stranger')).toBe(16);
    await works(first);
  });

  it('is throttled when it floods migration requests', async () => {
    await using running = await startNodes({ host, mechanism: 'raft', nodes: 3 });
    const [first] = running.nodes as [Node];
    await using impostor = await Impostor.replace(running, () => null);
    const { members } = first.epoch;
    for (let id = 1; id <= 200; id++) {
      const epoch = { ...epochOf(id % 2 === 0 ? 'raft' : 'paxos', members), number: id + 1 };
      impostor.say(first.id, { t: 'prepare', id, epoch: encodeEpoch(epoch) });
    }
    const answers = (): readonly string[] =>
      impostor.heard.flatMap(({ message }) => (message.t === 'ready' ? [message.problem] : []));
    await expect.poll(() => answers().length).toBe(200);
    expect(answers().filter((problem) => problem !== 'has too many pending migration requests').length).toBeLessThan(
      20,
    );
    await works(first);
  });
});
