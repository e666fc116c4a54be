import { X509Certificate } from 'node:crypto';
import type { AuditLog } from '../audit/audit-log.ts';
import type { Host } from '../plugins/host.ts';
import { each, info, single, type Family } from './family.ts';

/** What is installed, who vouched for it, and what expires. `certificates`: name to PEM. */
export function installationMetrics(
  host: Host,
  certificates: Readonly<Record<string, string>>,
  audit: AuditLog | null,
): readonly Family[] {
  const { generation, tier, runtimeVersion, manifest, limits } = host;
  const plugins = host.mechanisms.map(({ id }) => host.plugin(id));
  return [
    info('hypersync_generation_info', 'What is installed and running.', [
      { generation: String(generation), tier, runtime: runtimeVersion, release: String(manifest.release) },
    ]),
    info(
      'hypersync_trust_key_info',
      'Which key admitted which plugin.',
      plugins.flatMap(({ id, evidence }) => evidence.keys.map((key) => ({ mechanism: id, key }))),
    ),
    single(
      'gauge',
      'hypersync_license_expiry_timestamp_seconds',
      'When the license expires; a running cluster goes on.',
      limits.license === null ? null : limits.license.expires / 1000,
    ),
    each(
      ['gauge', 'hypersync_certificate_expiry_timestamp_seconds', 'When a certificate expires.'],
      'certificate',
      Object.entries(certificates),
      ([name, pem]) => [name, Date.parse(new X509Certificate(pem).validTo) / 1000],
    ),
    single('counter', 'hypersync_audit_entries_total', 'Entries of the audit log.', audit?.head.number ?? null),
    single(
      'gauge',
      'hypersync_audit_failing',
      'Whether entries wait for a disk that fails.',
      audit === null ? null : audit.problem !== null,
    ),
  ];
}
