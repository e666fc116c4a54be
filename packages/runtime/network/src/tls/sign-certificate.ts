import { createHash, sign, type KeyObject, type X509Certificate } from 'node:crypto';
import type { Extension } from '@peculiar/x509';
import { invalidCredentials } from './credential-file.ts';
import { loadX509 } from './x509-library.cjs';

/** A CA's private key and certificate. The certificate is null while a CA signs its first. */
export interface Signer {
  readonly key: KeyObject;
  readonly certificate: X509Certificate | null;
}

/** The contents of a certificate to sign. */
export interface CertificateRequest {
  readonly serial: Uint8Array;
  readonly commonName: string;
  /** The subject's `serialNumber` attribute, which tells holders of the same name apart. */
  readonly subjectSerial?: string | undefined;
  readonly publicKey: KeyObject;
  readonly extensions: readonly Extension[];
  readonly notBefore: Date;
  readonly notAfter: Date;
}

interface SignatureAlgorithm {
  readonly id: string;
  readonly digest: string | null;
  /** Null encodes an ASN.1 NULL, which RSA requires. The other algorithms have no parameters. */
  readonly parameters?: null;
}

/** Signature algorithms by curve or key type (RFC 4055, RFC 5758 and RFC 8410). */
const ALGORITHMS: Readonly<Record<string, SignatureAlgorithm>> = {
  rsa: { id: '1.2.840.113549.1.1.11', digest: 'sha256', parameters: null },
  prime256v1: { id: '1.2.840.10045.4.3.2', digest: 'sha256' },
  secp384r1: { id: '1.2.840.10045.4.3.3', digest: 'sha384' },
  secp521r1: { id: '1.2.840.10045.4.3.4', digest: 'sha512' },
  ed25519: { id: '1.3.101.112', digest: null },
  ed448: { id: '1.3.101.113', digest: null },
};

/**
 * Builds and signs an X.509 v3 certificate, and returns it as PEM. The library's own generator signs with Web Crypto,
 * which is asynchronous, so this function fills in the library's schema and signs with `node:crypto`.
 * @throws HS-2202 if the signer's key type is not supported.
 */
export function signCertificate(request: CertificateRequest, signer: Signer): string {
  const { x509, asn1, AsnConvert } = loadX509();
  const { id, digest, ...parameters } = algorithmOf(signer.key);
  const signatureAlgorithm = new asn1.AlgorithmIdentifier({ algorithm: id, ...parameters });
  const publicKey = request.publicKey.export({ type: 'spki', format: 'der' });
  const serial =
    request.subjectSerial === undefined ? [] : [{ '2.5.4.5': [{ printableString: request.subjectSerial }] }];
  const subject = new x509.Name([{ CN: [{ utf8String: request.commonName }] }, ...serial]);
  const issuer = signer.certificate === null ? null : new x509.X509Certificate(signer.certificate.raw);
  // Verifiers find the issuer by its own key identifier, which CAs compute in different ways.
  const issuerKeyId = issuer?.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  // A CA that renews its own certificate keeps its identifier, which the certificates that it has issued name.
  const keptKeyId = signer.certificate?.publicKey.equals(request.publicKey) === true ? issuerKeyId : undefined;
  const extensions = [
    ...request.extensions,
    new x509.SubjectKeyIdentifierExtension(keptKeyId ?? createHash('sha1').update(publicKey).digest('hex')),
    ...(issuerKeyId === undefined ? [] : [new x509.AuthorityKeyIdentifierExtension(issuerKeyId)]),
  ];
  const tbsCertificate = new asn1.TBSCertificate({
    version: asn1.Version.v3,
    serialNumber: Uint8Array.from(request.serial).buffer,
    signature: signatureAlgorithm,
    issuer: AsnConvert.parse((issuer?.subjectName ?? subject).toArrayBuffer(), asn1.Name),
    validity: new asn1.Validity({ notBefore: request.notBefore, notAfter: request.notAfter }),
    subject: AsnConvert.parse(subject.toArrayBuffer(), asn1.Name),
    subjectPublicKeyInfo: AsnConvert.parse(publicKey, asn1.SubjectPublicKeyInfo),
    extensions: new asn1.Extensions(extensions.map(({ rawData }) => AsnConvert.parse(rawData, asn1.Extension))),
  });
  const signature = sign(digest, new Uint8Array(AsnConvert.serialize(tbsCertificate)), signer.key);
  const signatureValue = Uint8Array.from(signature).buffer;
  const certificate = new asn1.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue });
  return `${x509.PemConverter.encode(AsnConvert.serialize(certificate), 'CERTIFICATE')}\n`;
}

function algorithmOf({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): SignatureAlgorithm {
  const type = asymmetricKeyDetails?.namedCurve ?? asymmetricKeyType ?? 'unknown';
  const algorithm = ALGORITHMS[type];
  if (algorithm !== undefined) return algorithm;
  throw invalidCredentials(
    `The CA's key has the type ${type}, with which HyperSync cannot sign.`,
    "Use a CA with an RSA, ECDSA (P-256, P-384 or P-521) or EdDSA key, or issue the certificates with the CA's own tools.",
  );
}
