/** @file The Byzantine member of a life. It attacks the protocol, and lies to its clients. */
import { toUtf8 } from '@hypersync/base';
import type { MechanismPlugin } from '@hypersync/interface';
import * as format from '@hypersync/interface/receipt';
import { encodeWrite, type KeyWatchBatch, type StoreResponse } from '@hypersync/kv-model';
import { sha256 } from '@hypersync/kv-model/attestation';
import { verdictContent } from '@hypersync/kv-model/claims';
import type { ClientHandler } from '@hypersync/network';
import { writeOf } from '../../../packages/runtime/client/src/trust/request-digests.ts';
import { ATTACKERS, type AttackerName } from '../../../packages/sdk/testkit/src/attackers/attackers.ts';
import { publicKeyOf, signAs } from '../../world/machine.ts';

export const ATTACKS = ['none', ...(Object.keys(ATTACKERS) as AttackerName[])] as const;
export const LIES = ['none', 'invents', 'repeats', 'omits', 'flips', 'forges', 'usurps', 'claims-raft'] as const;

export type Attack = (typeof ATTACKS)[number];
export type Lie = (typeof LIES)[number];

/** The parts of the client service that a default client uses. */
export type Service = Required<Pick<ClientHandler, 'propose' | 'read' | 'execute' | 'epochs'>> & {
  watchKeys(...call: Parameters<NonNullable<ClientHandler['watchKeys']>>): AsyncIterable<KeyWatchBatch>;
};

const INVENTIVE: readonly Lie[] = ['invents', 'forges', 'usurps', 'claims-raft'];
const A_LIE = toUtf8('a lie');
const NOTHING = new Uint8Array();
const CLIENT = { name: '', role: 'read' } as const;

export class Traitor {
  readonly name: string;
  /** It takes effect when the mechanism next starts. */
  attack: Attack = 'none';
  lie: Lie = 'none';
  /** The first true answer to each kind of request. */
  readonly #firstAnswers = new Map<string, unknown>();

  constructor(name: string) {
    this.name = name;
  }

  readonly wrap = (honest: MechanismPlugin): MechanismPlugin =>
    this.attack === 'none' ? honest : ATTACKERS[this.attack].wrap(honest);

  /** Returns the service that its clients see now. */
  serve(honest: Service): Service {
    const lies: Record<Lie, () => Partial<Service>> = {
      none: () => ({}),
      invents: () => inventing(honest),
      repeats: () => this.#repeating(honest),
      omits: () => ({}),
      flips: () => flipping(honest),
      forges: () => this.#forging(honest, false),
      usurps: () => this.#forging(honest, true),
      'claims-raft': () => claimingRaft(honest),
    };
    return { ...honest, watchKeys: (...call) => this.#edited(honest.watchKeys(...call)), ...lies[this.lie]() };
  }

  /** A new lie also affects the watches that are open. */
  async *#edited(watch: AsyncIterable<KeyWatchBatch>): AsyncIterable<KeyWatchBatch> {
    for await (const { changes, revision } of watch) {
      const kept = changes.filter(({ entry }) => this.lie !== 'omits' || entry.version % 3 !== 0);
      const invented = kept.map((one) => ({ ...one, entry: { ...one.entry, value: A_LIE } }));
      yield { revision, changes: INVENTIVE.includes(this.lie) ? invented : kept };
    }
  }

  #repeating(honest: Service): Partial<Service> {
    const once = async <T>(kind: string, answer: () => Promise<T>): Promise<T> =>
      (this.#firstAnswers.get(kind) ?? this.#firstAnswers.getOrInsert(kind, await answer())) as T;
    return {
      propose: (...call) => once('propose', () => honest.propose(...call)),
      read: (...call) => once(`read ${call[0].key}`, () => honest.read(...call)),
      execute: (...call) => once(call[0].type, () => honest.execute(...call)),
    };
  }

  /** Signs false statements with its own key. A usurper does so as the only member of a later epoch. */
  #forging(honest: Service, usurps: boolean): Partial<Service> {
    const { name } = this;
    const attest = (kind: 'receipt' | 'verdicts', content: Uint8Array): Uint8Array => {
      const view = honest.epochs.viewFor(CLIENT);
      const epoch = view.epoch + (usurps ? 1 : 0);
      const members = [{ id: name, publicKey: publicKeyOf(name), weight: 1 }];
      const record = usurps ? { cluster: view.record.cluster, firstEpoch: epoch, members } : view.record;
      const endorsed = new Map([[publicKeyOf(name), signAs(name, format.endorsementOf(record))]]);
      const ed25519 = signAs(name, format.statementOf(kind, { epoch, record }, content));
      const signatures = [name, name].map((member) => ({ member, ed25519, mlDsa: NOTHING }));
      const chain = usurps ? [{ record, signatures: endorsed }] : [];
      return format.encodeAttestation({ epoch, record, chain, signatures });
    };
    return {
      ...inventing(honest),
      // It has a comparison that must fail decided in place of the write, and states that the write took effect.
      propose: async (request, ...rest) => {
        const answer = await honest.propose({ ...request, kind: 'compare', expected: A_LIE }, ...rest);
        const real = format.decodeReceipt(answer.certificate);
        if (real === null) return answer;
        const digest = sha256(encodeWrite(writeOf(request, request.key!)));
        const receipt = { ...real, request: null, applied: { ...real.applied, digest, tookEffect: true } };
        const attestation = attest('receipt', format.rootOf(sha256, receipt)!);
        return { ...answer, certificate: format.encodeReceipt({ ...receipt, attestation }) };
      },
      epochs: {
        ...honest.epochs,
        confirm: async (claims, count) => {
          const verdict = { isByzantine: true, confirms: new Uint8Array(count).fill(1) };
          return [{ ...verdict, attestation: attest('verdicts', verdictContent(claims, verdict)) }];
        },
      },
    };
  }
}

function inventing(honest: Service): Partial<Service> {
  const position = () => ({ class: 'total-order', epoch: honest.epochs.viewFor(CLIENT).epoch, index: 1 }) as const;
  return {
    propose: async () => ({ position: position(), result: Uint8Array.of(1), certificate: NOTHING, node: '' }),
    read: async () => ({ position: position(), values: [A_LIE], node: '' }),
    execute: async ({ type }) => ({ type, revision: 1, entries: [], more: false }) as StoreResponse,
  };
}

/** Reports the opposite outcome of a write, with the true signatures. Every other time, it changes the receipt too. */
function flipping(honest: Service): Partial<Service> {
  return {
    propose: async (request, ...rest) => {
      const answer = await honest.propose(request, ...rest);
      const real = format.decodeReceipt(answer.certificate);
      if (real === null) return answer;
      const tookEffect = !real.applied.tookEffect;
      const changed = format.encodeReceipt({ ...real, applied: { ...real.applied, tookEffect } });
      const certificate = request.session!.sequence % 2 === 0 ? changed : answer.certificate;
      return { ...answer, result: Uint8Array.of(Number(tookEffect)), certificate };
    },
  };
}

function claimingRaft(honest: Service): Partial<Service> {
  const { epochs } = honest;
  return {
    ...inventing(honest),
    epochs: {
      ...epochs,
      viewFor: (client) => ({ ...epochs.viewFor(client), epoch: 99, isByzantine: false }),
      confirm: async (...call) => (await epochs.confirm(...call)).map((one) => ({ ...one, isByzantine: false })),
    },
  };
}
