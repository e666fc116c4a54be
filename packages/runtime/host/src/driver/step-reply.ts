import { codes, HyperSyncError } from '@hypersync/base';
import { decodeEffects, type Effects, type StepReply } from '@hypersync/interface';
import type { Work } from '@hypersync/state';
import type { NodePort } from './node-port.ts';

/** Decodes a step's reply. It comes from the sandbox, so a decoding error is a plugin fault. */
export function readReply(bytes: Uint8Array): StepReply {
  try {
    return decodeEffects(bytes);
  } catch (cause) {
    throw new HyperSyncError(
      codes.pluginViolatedInterface,
      `The plugin's reply cannot be decoded: ${(cause as Error).message}.`,
      {
        cause,
      },
    );
  }
}

// oxlint-disable-next-line require-yield -- It is work only so that it waits behind the deliveries.
export function* reportTo(port: NodePort, { evidence, membership, sealed }: Effects): Work {
  for (const report of evidence) port.evidence(report);
  if (membership !== null) port.membership(membership);
  if (sealed !== null) port.sealed(sealed);
}
