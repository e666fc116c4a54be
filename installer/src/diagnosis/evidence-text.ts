import { UNNAMED_SOURCE } from '@hypersync/manifest';
import type { AdditionalEvidence, AdmittedEvidence } from '@hypersync/trust';

interface AdmittedPackage {
  readonly name: string;
  readonly version: string;
  readonly evidence: AdmittedEvidence;
  readonly additionalEvidence?: AdditionalEvidence;
}

/** Describes what admitted a package: one line for its main signature, and one for each further piece of evidence. */
export function evidenceLines({
  name,
  version,
  evidence,
  additionalEvidence: more,
}: AdmittedPackage): readonly string[] {
  const { keys, provenance } = evidence;
  const from = provenance === null || provenance.source === UNNAMED_SOURCE ? '' : ` from ${provenance.source}`;
  const built = provenance === null ? '' : `, built by ${provenance.builder}${from}`;
  const head = `  ${name} ${version}: key ${keys.join(', ')}${built}`;
  if (more === undefined) return [head];
  const details = [
    `signature  ${more.algorithm}, key ${keys.join(', ')}${more.hsm ? ', in an HSM as stated by the vendor' : ''}`,
    ...(more.mlDsaKey === null ? [] : [`signature  ml-dsa-87, key ${more.mlDsaKey}`]),
    ...more.timestamps.map(({ time, authority }) => `timestamp  ${time}, certificate ${authority}`),
    ...more.logEntries.map(
      ({ index, log, time }) => `log entry  ${index} in ${log}${time === null ? '' : ` at ${time}`}`,
    ),
    ...(more.identity === null ? [] : [`identity   ${more.identity.identity}, issued by ${more.identity.issuer}`]),
  ];
  return [head, ...details.map((line) => `    ${line}`)];
}
