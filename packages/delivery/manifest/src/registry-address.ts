/** @file The signed file that says where a vendor's registry is after it has moved. */
import { codes, HyperSyncError } from '@hypersync/base';
import * as shape from '@hypersync/base/shape';

/** The name of the TUF target that holds a {@link RegistryAddress}. A registry that has never moved has none. */
export const REGISTRY_ADDRESS_TARGET = 'registry-address.json';

/** The addresses of a vendor's registry, without trailing slashes. */
export interface RegistryAddress {
  readonly address: string;
  /** Every earlier address, because a host's installer may have any of them compiled in. */
  readonly former: readonly string[];
}

const isRegistryAddress = shape.record<RegistryAddress>({ address: shape.anyText, former: shape.list(shape.anyText) });

/**
 * Parses `registry-address.json`.
 * @throws HS-1103 if the file is malformed.
 */
export function parseRegistryAddress(bytes: Uint8Array): RegistryAddress {
  const parsed = shape.decode(bytes, isRegistryAddress);
  if (parsed === null) throw new HyperSyncError(codes.schemaViolation, `${REGISTRY_ADDRESS_TARGET} is malformed.`);
  return parsed;
}

/** Returns the current address for a former one. Any other address, such as a mirror's, is returned unchanged. */
export function currentAddress(signed: RegistryAddress | null, address: string): string {
  const normal = (url: string): string | undefined => URL.parse(url)?.href.replace(/\/+$/, '');
  return signed?.former.some((one) => normal(one) === normal(address)) === true ? signed.address : address;
}
