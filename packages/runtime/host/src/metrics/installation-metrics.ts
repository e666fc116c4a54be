import { X509Certificate } from 'node:crypto';
import { hasEnd } from '@hypersync/entitlement';
import type { AuditLog } from '../audit/audit-log.ts';
import type { Host } from '../plugins/host.ts';
import { each, info, single, type Family } from './family.ts';
import { licenseWarning } from '../plugins/license-warning.ts';

/**
 * Returns metrics about the installation: versions, signing keys, expiry times and the audit log.
 *
 * @param certificates PEM certificates by name.
 */
export function installationMetrics(
  host: Host,
  certificates: Readonly<Record<string, string>>,
  audit: AuditLog | null,
  members: number,
): readonly Family[] {
  const { generation, tier, runtimeVersion, manifest, limits } = host;
  const plugins = host.mechanisms.map(({ id }) => host.plugin(id));
  return [
    info('hypersync_generation_info', 'Generation, tier, runtime version and release that this node runs.', [
      { generation: String(generation), tier, runtime: runtimeVersion, release: String(manifest.release) },
    ]),
    info(
      'hypersync_trust_key_info',
      'Signing keys that verified each plugin.',
      plugins.flatMap(({ id, evidence }) => evidence.keys.map((key) => ({ mechanism: id, key }))),
    ),
    single(
      'gauge',
      'hypersync_license_expiry_timestamp_seconds',
      'Expiry time of the license; absent if it has no end. Expiry does not stop a running cluster.',
      limits.license === null || !hasEnd(limits.license) ? null : limits.license.expires / 1000,
    ),
    single(
      'gauge',
      'hypersync_license_unusable',
      'Whether the node cannot start again, because its license is missing, revoked or too small.',
      licenseWarning(limits, members, Date.now())?.state === 'unusable',
    ),
    each(
      ['gauge', 'hypersync_certificate_expiry_timestamp_seconds', 'Expiry time of the TLS certificate.'],
      'certificate',
      Object.entries(certificates),
      ([name, pem]) => [name, Date.parse(new X509Certificate(pem).validTo) / 1000],
    ),
    single(
      'counter',
      'hypersync_audit_entries_total',
      'Number of entries in the audit log.',
      audit?.head.number ?? null,
    ),
    single(
      'gauge',
      'hypersync_audit_failing',
      'Whether writes to the audit log are failing.',
      audit === null ? null : audit.problem !== null,
    ),
  ];
}
