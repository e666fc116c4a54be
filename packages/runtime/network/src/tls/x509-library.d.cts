import type { AsnConvert } from '@peculiar/asn1-schema' with { 'resolution-mode': 'import' };
import type * as asn1 from '@peculiar/asn1-x509' with { 'resolution-mode': 'import' };
import type * as x509 from '@peculiar/x509' with { 'resolution-mode': 'import' };

export function loadX509(): {
  readonly x509: typeof x509;
  readonly asn1: typeof asn1;
  readonly AsnConvert: typeof AsnConvert;
};
