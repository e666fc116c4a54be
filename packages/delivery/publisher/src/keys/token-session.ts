import { createRequire } from 'node:module';
import { codes, HyperSyncError } from '@hypersync/base';
import type * as Binding from 'pkcs11js';
import { pinFor } from './token-pin.ts';
import { parseTokenUri, tokenError } from './token-uri.ts';

/** An authenticated session, with the binding's constants in `ck`. */
export interface TokenSession {
  readonly ck: typeof Binding;
  readonly api: Binding.PKCS11;
  readonly slot: Buffer;
  readonly handle: Buffer;
}

/** Logs in to a token, runs `use` and unloads the module, so that no session outlives an operation. */
export function withToken<T>(uri: string, use: (session: TokenSession) => T): T {
  const address = parseTokenUri(uri);
  const pin = pinFor(address);
  const ck = loadBinding();
  const api = new ck.PKCS11();
  const cleanup: (() => void)[] = [];
  try {
    api.load(address.modulePath);
    cleanup.unshift(() => api.close());
    api.C_Initialize();
    cleanup.unshift(() => api.C_Finalize());
    const [slot, other] = api.C_GetSlotList(true).filter((id) => api.C_GetTokenInfo(id).label.trim() === address.label);
    if (slot === undefined || other !== undefined)
      throw tokenError(`Exactly one token must have the label ${JSON.stringify(address.label)}.`);
    const handle = api.C_OpenSession(slot, ck.CKF_SERIAL_SESSION | ck.CKF_RW_SESSION);
    api.C_Login(handle, ck.CKU_USER, pin.reveal());
    return use({ ck, api, slot, handle });
  } catch (cause) {
    if (cause instanceof HyperSyncError) throw cause;
    throw tokenError(`The token ${JSON.stringify(address.label)} failed: ${(cause as Error).message}`, cause);
  } finally {
    for (const step of cleanup) step();
  }
}

function loadBinding(): typeof Binding {
  try {
    return createRequire(import.meta.url)('pkcs11js') as typeof Binding;
  } catch (cause) {
    throw new HyperSyncError(codes.tokenUnusable, 'The optional native module pkcs11js is missing or not built.', {
      cause,
      hint: 'Where the publisher is installed, run: npm install pkcs11js@2.1.7 --ignore-scripts=false. In a checkout, run: npm rebuild pkcs11js --ignore-scripts=false. Both need a C++ compiler, make and Python.',
    });
  }
}
