import { codes, HyperSyncError } from '@hypersync/base';
import { decodeEffects, type StepReply } from '@hypersync/interface';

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
