/** The domains of the partitions of AWS, as `partitions.js` of `@aws-sdk/core` lists them. */
const DOMAINS = [
  ['amazonaws.com', 'api.aws'],
  ['amazonaws.com.cn', 'api.amazonwebservices.com.cn'],
  ['amazonaws.eu', 'api.amazonwebservices.eu'],
  ['c2s.ic.gov', 'api.aws.ic.gov'],
  ['sc2s.sgov.gov', 'api.aws.scloud'],
  ['cloud.adc-e.uk', 'api.cloud-aws.adc-e.uk'],
  ['csp.hci.ic.gov', 'api.aws.hci.ic.gov'],
].flat();

/** Whether a host name belongs to AWS, in any of its partitions. */
export function isAwsHost(hostname: string): boolean {
  return DOMAINS.some((domain) => hostname.endsWith(`.${domain}`));
}
