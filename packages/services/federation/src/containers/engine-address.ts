import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { SecureContext } from 'node:tls';
import { codes, errorFrom, HyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { createEngineContext, type EngineAddress } from './engine/address.ts';

export type { EngineAddress };

type Variables = Readonly<Record<string, string | undefined>>;

const DEFAULT_HOST = 'unix:///var/run/docker.sock';

/**
 * Reads the engine's address from the variables that the Docker client uses. Unlike that client, it always verifies
 * the certificate of an engine that serves TLS.
 * @throws HS-2540 for an invalid address or unusable TLS files.
 */
export function engineAddressFrom(variables: Variables): EngineAddress {
  const url = variables['DOCKER_HOST']?.trim() || DEFAULT_HOST;
  const socketPath = /^unix:\/\/(.+)$/.exec(url)?.[1];
  if (socketPath !== undefined) return { url, socketPath };

  const parsed = /^tcp:\/\/[^/?#@]+\/?$/.test(url) ? URL.parse(url) : null;
  if (parsed === null)
    throw new HyperSyncError(codes.invalidEngineAddress, `DOCKER_HOST ${JSON.stringify(url)} is not supported.`);
  const host = parsed.hostname.replace(/^\[(.*)\]$/, '$1');
  if (!variables['DOCKER_TLS_VERIFY'] && !variables['DOCKER_TLS'])
    return { url, host, port: Number(parsed.port || 2375) };
  const folder = variables['DOCKER_CERT_PATH'] || variables['DOCKER_CONFIG'] || join(homedir(), '.docker');
  return { url, host, port: Number(parsed.port || 2376), secureContext: loadCertificates(folder) };
}

function loadCertificates(folder: string): SecureContext {
  const read = (name: string): string => readUserText(join(folder, name), LIMITS.certificateBundleBytes);
  const hasIdentity = ['cert.pem', 'key.pem'].some((name) => existsSync(join(folder, name)));
  try {
    return createEngineContext({
      ca: read('ca.pem'),
      ...(hasIdentity && { cert: read('cert.pem'), key: read('key.pem') }),
    });
  } catch (cause) {
    throw new HyperSyncError(
      codes.invalidEngineAddress,
      `The TLS files for the Docker engine in ${folder} are unusable: ${errorFrom(cause).message}`,
      {
        cause,
        hint: 'Set DOCKER_CERT_PATH to a folder with ca.pem and, for a client certificate, cert.pem and key.pem.',
      },
    );
  }
}
