import { sha512Hex, toUtf8 } from '@hypersync/base';
import type { Transport } from '@hypersync/network';
import { describe, expect, it } from 'vitest';
import { eventually } from '../../../../../test/world/member.ts';
import { encodeGenesis, encodeEpoch, type Epoch } from '../../src/epoch/epoch.ts';
import type { Node } from '../../src/node/node.ts';
import { decodePeerMessage, encodePeerMessage, PEER_CHANNEL, type PeerMessage } from '../../src/epoch/peer-messages.ts';
import { withNodes, type SimulatedNodes } from '../simulated-nodes.ts';

const CLUSTER = { mechanism: 'raft', others: ['paxos'], size: 3 };

/** Takes over the last node's name and address, and sends arbitrary messages. */
class Impostor implements AsyncDisposable {
  readonly heard: { readonly from: string; readonly message: PeerMessage }[] = [];
  readonly #transport: Transport;

  private constructor(transport: Transport) {
    this.#transport = transport;
  }

  static async replace(
    { world, nodes }: SimulatedNodes,
    answer: (message: PeerMessage) => PeerMessage | null,
  ): Promise<Impostor> {
    const last = nodes.at(-1)!;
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
    const transport = world.network.open(last.id, last.id, handlers);
    const impostor = new Impostor(transport);
    transport.connect(others);
    await eventually(() => expect(transport.peers().every(({ connected }) => connected)).toBe(true));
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
  ])('does not disrupt the others by offering %s', (_, offer) =>
    withNodes(CLUSTER, async (cluster) => {
      const [first, second] = cluster.nodes;
      // A node reports an epoch that it refuses as a failure, which the oracle allows in no honest cluster.
      cluster.world.isJudged = () => false;
      const bytes = offer(first.epoch.members);
      const digest = sha512Hex(bytes);
      await using impostor = await Impostor.replace(cluster, (message) =>
        message.t === 'want' && message.digest === digest
          ? { t: 'part', digest, offset: 0, total: bytes.length, bytes }
          : null,
      );
      for (const { id } of [first, second]) impostor.say(id, { t: 'at', epoch: 9, digest, runs: true });
      const asked = (): number => impostor.heard.filter(({ message }) => message.t === 'want').length;
      await eventually(() => expect(asked()).toBeGreaterThanOrEqual(2));
      await works(first);
      await works(second);
      await first.restart();
      await works(first);
    }),
  );

  it('cannot flood the logs of the others', () =>
    withNodes(CLUSTER, async (cluster) => {
      const [first] = cluster.nodes;
      await using impostor = await Impostor.replace(cluster, () => null);
      for (let i = 0; i < 1000; i++)
        impostor.say(first.id, { t: 'handshake', epoch: 1, record: `${i}`, introduction: `${i}` });
      impostor.say(first.id, { t: 'prepare', id: 1, epoch: new Uint8Array() });
      await eventually(() => expect(impostor.heard.some(({ message }) => message.t === 'ready')).toBe(true));
      expect(first.record.count('stranger')).toBe(16);
      await works(first);
    }));

  it('is throttled when it floods migration requests', () =>
    withNodes(CLUSTER, async (cluster) => {
      const [first] = cluster.nodes;
      await using impostor = await Impostor.replace(cluster, () => null);
      const { members } = first.epoch;
      for (let id = 1; id <= 200; id++) {
        const epoch = { ...epochOf(id % 2 === 0 ? 'raft' : 'paxos', members), number: id + 1 };
        impostor.say(first.id, { t: 'prepare', id, epoch: encodeEpoch(epoch) });
      }
      const answers = (): readonly string[] =>
        impostor.heard.flatMap(({ message }) => (message.t === 'ready' ? [message.problem] : []));
      await eventually(() => expect(answers()).toHaveLength(200));
      expect(answers().filter((problem) => problem !== 'has too many pending migration requests').length).toBeLessThan(
        20,
      );
      await works(first);
    }));
});
