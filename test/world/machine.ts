import { createPrivateKey, hash, sign, verify, type KeyObject } from 'node:crypto';
import { concatBytes, toUtf8, type HyperSyncError } from '@hypersync/base';
import { AbiWriter, type MechanismPlugin, type NodeId } from '@hypersync/interface';
import type { Realm } from '@hypersync/sandbox';
import { OPERATIONS } from '../../packages/runtime/sandbox/src/abi.ts';
import { publicKeyOf as rawPublicKeyOf, type KeyRing } from '../../packages/runtime/host/src/driver/key-ring.ts';
import { Dispatcher } from '../../packages/runtime/sandbox/src/prelude/dispatcher.ts';
import type { Simulation } from './simulation.ts';

/**
 * Runs a plugin on this thread, with the sandbox's encoding but no isolation. As from a worker, replies are
 * asynchronous and ordered, and stop after release.
 *
 * @param wrap Turns the plugin into that of a Byzantine node.
 */
export async function openRealm(
  simulation: Simulation,
  honest: MechanismPlugin,
  wrap = (plugin: MechanismPlugin) => plugin,
): Promise<Realm> {
  const plugin = wrap(honest);
  await simulation.take('start');
  const dispatcher = new Dispatcher(plugin);
  const writer = new AbiWriter(64 * 1024 * 1024);
  let ended: HyperSyncError | null = null;
  let busyUntil = 0;
  return {
    call: async (operation, request) => {
      if (ended !== null) throw ended;
      simulation.work.pluginCalls++;
      writer.reset();
      // The check before a migration is a simulation of its own, and has no reply.
      if (operation !== 'rehearse') dispatcher.dispatch(OPERATIONS[operation], request)(writer);
      const reply = writer.written().slice();
      const { clock } = simulation;
      busyUntil = Math.max(busyUntil, clock.now) + simulation.delay('call');
      return new Promise((resolve, reject) =>
        clock.after(busyUntil - clock.now, () => (ended === null ? resolve(reply) : reject(ended))),
      );
    },
    release: async (reason) => void (ended ??= reason),
  };
}

const PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex');
const keyPairs = new Map<NodeId, { readonly privateKey: KeyObject; readonly publicKey: string }>();

function keyPairOf(id: NodeId): { readonly privateKey: KeyObject; readonly publicKey: string } {
  return keyPairs.getOrInsertComputed(id, () => {
    const key = Buffer.concat([PKCS8_PREFIX, hash('sha256', id, 'buffer')]);
    const privateKey = createPrivateKey({ key, format: 'der', type: 'pkcs8' });
    return { privateKey, publicKey: rawPublicKeyOf(privateKey) };
  });
}

/** Returns the Ed25519 key of a node whose signatures a client or an auditor is to verify. */
export const publicKeyOf = (id: NodeId): string => keyPairOf(id).publicKey;

/** Signs as a node with `publicKeyOf`, as a Byzantine one may do with any statement. */
export const signAs = (id: NodeId, message: Uint8Array): Uint8Array => sign(null, message, keyPairOf(id).privateKey);

const isForOutsiders = (message: Uint8Array): boolean =>
  /^.hypersync (receipt|verdicts|endorsement) 1/s.test(String.fromCharCode(...message.subarray(0, 24)));

/**
 * Replaces Ed25519, whose threads finish in any order, with a digest of signer and message. A mechanism can sign only
 * as itself. A member that is listed with `publicKeyOf` really signs what is verified outside the cluster.
 *
 * @param wrongKey The public key of the members whose signatures do not verify.
 */
export function simulatedKeys(
  simulation: Simulation,
  members: readonly { readonly id: NodeId; readonly publicKey: string }[] = [],
  wrongKey?: string,
): KeyRing {
  const listedKeyOf = (signer: NodeId): string | undefined => members.find(({ id }) => id === signer)?.publicKey;
  const isReal = (signer: NodeId, message: Uint8Array): boolean =>
    isForOutsiders(message) && listedKeyOf(signer) === publicKeyOf(signer);
  const digestOf = (signer: NodeId, message: Uint8Array): Buffer =>
    hash('sha512', concatBytes([toUtf8(`${signer}\n`), message]), 'buffer');
  const isValid = (signer: NodeId, message: Uint8Array, signature: Uint8Array): boolean =>
    isReal(signer, message)
      ? verify(null, message, keyPairOf(signer).privateKey, signature)
      : digestOf(signer, message).equals(signature);
  const later = <T>(value: T): Promise<T> => simulation.take('signature').then(() => value);
  return {
    sign: (self, message) => later(isReal(self, message) ? signAs(self, message) : digestOf(self, message)),
    verify: (signer, message, signature) =>
      later((wrongKey === undefined || listedKeyOf(signer) !== wrongKey) && isValid(signer, message, signature)),
  };
}
