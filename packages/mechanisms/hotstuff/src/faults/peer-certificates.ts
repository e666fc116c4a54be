import type { StateWriter } from '@hypersync/consensus-kit';
import { cloneFields } from '@hypersync/consensus-kit/replica';
import type { QuorumCertificate, TimeoutCertificate } from '../chain/certificate.ts';

/** Certificates received in peers' testimonies. */
export class PeerCertificates {
  readonly qcs = new Map<string, QuorumCertificate>();
  readonly tcs = new Map<string, TimeoutCertificate>();

  clone(): PeerCertificates {
    return cloneFields(this);
  }

  writeTo(state: StateWriter): void {
    state.set(new Set(this.qcs.keys())).set(new Set(this.tcs.keys()));
  }
}
