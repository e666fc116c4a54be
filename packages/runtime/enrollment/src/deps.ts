import type { Clock } from '@hypersync/base';
import type { ClusterAccess } from './cluster-access.ts';
import type { IssuerFolder } from './folder.ts';
import type { Registry } from './registry.ts';
import type { Signer } from './signer.ts';

/** The parts of a running issuer. */
export interface IssuerDeps {
  readonly folder: IssuerFolder;
  readonly registry: Registry;
  readonly signer: Signer;
  readonly cluster: ClusterAccess;
  readonly clock: Clock;
  readonly log: (event: string, message: string) => void;
}

/** A host that has signed a request. */
export interface Caller {
  readonly publicKey: string;
  /** Whether the request comes from the issuer's own host. */
  readonly isLocal: boolean;
}
