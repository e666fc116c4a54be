import type { StateWriter } from '@hypersync/consensus-kit';
import type { QuorumCertificate, TimeoutCertificate } from '../chain/certificate.ts';

/** Certificates received in peers' testimonies. */
export class PeerCertificates {
  readonly qcs = new Map<string, QuorumCertificate>();
  readonly tcs = new Map<string, TimeoutCertificate>();

  clone(): PeerCertificates {
    const copy = new PeerCertificates();
    for (const [key, qc] of this.qcs) copy.qcs.set(key, qc);
    for (const [key, tc] of this.tcs) copy.tcs.set(key, tc);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.set(new Set(this.qcs.keys())).set(new Set(this.tcs.keys()));
  }
}
