import { createSecureContext, type SecureContext } from 'node:tls';

/** Where a Docker engine listens. `url` names it in messages. */
export type EngineAddress =
  | { readonly url: string; readonly socketPath: string }
  | { readonly url: string; readonly host: string; readonly port: number; readonly secureContext?: SecureContext };

interface TlsFiles {
  readonly ca: string;
  readonly cert?: string;
  readonly key?: string;
}

/**
 * The contents of each context's files. They are kept out of the address, so that printing it cannot reveal the key.
 */
const tlsFiles = new WeakMap<SecureContext, TlsFiles>();

/** Creates a TLS context that {@link requestOptionsFor} can describe to another process. */
export function createEngineContext(files: TlsFiles): SecureContext {
  const context = createSecureContext(files);
  tlsFiles.set(context, files);
  return context;
}

/** Returns serializable options for `http.request`, or null if the address has a TLS context from another source. */
export function requestOptionsFor(address: EngineAddress): object | null {
  if ('socketPath' in address) return { socketPath: address.socketPath };
  const { host, port, secureContext } = address;
  if (secureContext === undefined) return { host, port };
  const files = tlsFiles.get(secureContext);
  return files === undefined ? null : { host, port, ...files };
}
