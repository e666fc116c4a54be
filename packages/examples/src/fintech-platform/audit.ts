// Verifies a receipt with the members' public keys, without contacting or trusting any node.
import { createPublicKey, verify, type KeyObject } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { asDecided, type Writable, type Written } from '@hypersync/client';
import { isDecided } from '@hypersync/mechanism-pbft/decision';
import { parse } from 'yaml';

interface Configuration {
  readonly consensus: { readonly peers: readonly { readonly id: string; readonly public_key: string }[] };
}

/** Reads the members' public keys from any member's configuration file. */
function membersIn(configuration: string): Map<string, KeyObject> {
  const { consensus } = parse(readFileSync(configuration, 'utf8')) as Configuration;
  const keyOf = (hex: string): KeyObject =>
    createPublicKey({
      key: { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(hex, 'hex').toString('base64url') },
      format: 'jwk',
    });
  return new Map(consensus.peers.map(({ id, public_key: key }) => [id, keyOf(key)]));
}

/** Whether the receipt proves that the cluster committed this value for this key. */
export async function verifyReceipt(
  configuration: string,
  { position, certificate }: Pick<Written<unknown>, 'position' | 'certificate'>,
  [key, value]: readonly [string, Writable],
): Promise<boolean> {
  const keys = membersIn(configuration);
  return isDecided({
    epoch: position.epoch,
    members: [...keys.keys()].map((id) => ({ id, weight: 1 })),
    value: asDecided(key, value),
    certificate,
    verify: (signer, message, signature) => verify(null, message, keys.get(signer)!, signature),
  });
}
