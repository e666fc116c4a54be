import type { TrustMaterial } from '@sigstore/verify';

type Certificate = TrustMaterial['certificateAuthorities'][number]['certChain'][number];

/**
 * Makes a parsed certificate remember its encodings and which issuers signed it. The library otherwise recomputes them
 * several times for each timestamp of each bundle. They depend only on the certificates; validity periods are still
 * checked every time.
 */
export function memoizeCertificate(certificate: Certificate): void {
  // The encoding of a value is built from the encodings of its parts.
  for (const value of [certificate.root, certificate.tbsCertificate, ...certificate.tbsCertificate.subs]) {
    const encode = value.toDER.bind(value);
    let der: Buffer | undefined;
    value.toDER = () => (der ??= encode());
  }
  const verify = certificate.verify.bind(certificate);
  const results = new WeakMap<Certificate, boolean>();
  certificate.verify = (issuer = certificate) => {
    const isSigned = results.get(issuer) ?? verify(issuer);
    results.set(issuer, isSigned);
    return isSigned;
  };
}
