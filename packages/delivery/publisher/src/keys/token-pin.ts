import { AsyncLocalStorage } from 'node:async_hooks';
import { decodeUserText, LIMITS, readUserFile } from '@hypersync/base';
import { secretOf, type Secret } from '@hypersync/registry-client';
import { tokenError, type TokenAddress } from './token-uri.ts';

const commandPin = new AsyncLocalStorage<Secret | null>();

/** Runs a command whose tokens are opened with `pin`, or with their `pin-source` if it is null. */
export function withPin<T>(pin: Secret | null, command: () => T): T {
  return commandPin.run(pin, command);
}

/** Returns the PIN for a token. An empty PIN is never tried, because failed logins lock a token. */
export function pinFor({ pinFile }: TokenAddress): Secret {
  const pin = commandPin.getStore() ?? (pinFile === undefined ? null : readPinFile(pinFile));
  if (pin !== null) return pin;
  throw tokenError('The token needs a PIN from --pin-file, --pin-stdin, HYPERSYNC_PKCS11_PIN or its URI’s pin-source.');
}

/** Reads a PIN from the first line of a file. */
export function readPinFile(path: string): Secret {
  let bytes: Uint8Array;
  try {
    bytes = readUserFile(path, LIMITS.keyFileBytes);
  } catch (cause) {
    throw tokenError(`The PIN file ${(cause as Error).message}`);
  }
  return parsePin(bytes, path);
}

/** Returns the first line of a PIN's source. */
export function parsePin(bytes: Uint8Array, source: string): Secret {
  const [line] = decodeUserText(bytes, source).split('\n');
  if (!line) throw tokenError(`The PIN in ${source} is empty.`);
  return secretOf(line);
}
