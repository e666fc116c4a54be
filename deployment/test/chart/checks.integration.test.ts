import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { copyChart, template } from './rendering.ts';
import { ALL_VALUES } from './values.ts';

const { backups: BUCKET } = ALL_VALUES;
const DIGEST = `sha256:${'a'.repeat(64)}`;
const mounted = (name: string, mountPath: string, more: object = {}): object => ({
  extraVolumes: [{ name, emptyDir: {} }],
  extraVolumeMounts: [{ name, mountPath, ...more }],
});

const REFUSED: readonly (readonly [values: object, message: string])[] = [
  [{ tier: 'Gold' }, 'Set tier to one of: CORE, Basic'],
  [{ tier: 'PRO' }, 'PRO needs a license'],
  [{ license: `eyJ.${'a'.repeat(200)}.${'b'.repeat(66)}\n` }, 'not a complete license'],
  [{ license: 'a', licenseSecret: 'b' }, 'either license'],
  [{ license: 'license.jwt' }, '--set-file'],
  [{ mechanism: 'simple-bft', replicas: 3 }, 'needs at least 4 members'],
  [{ mechanism: 'geometric-consensus', replicas: 14 }, 'allows at most 13 members'],
  [{ mechanism: 'raft', config: { protocol: { type: 'paxos' } } }, 'Remove config.protocol.type'],
  [{ mechanism: 'raft', rollout: { job: false } }, 'needs rollout.job'],
  [{ config: { state: { quotta: '1GiB' } } }, 'config.state.quotta is no setting'],
  [{ policy: 'policy.yaml' }, 'not a YAML mapping'],
  [{ policy: 'version: 1' }, 'unlisted'],
  [{ policy: 'unlisted: deny', files: { 'policy.yaml': '' } }, 'either policy'],
  [{ config: { security: { ca_file: 'ours.crt' } } }, 'config.security.ca_file'],
  [{ backups: { every: '6h' } }, 'Set backups.to'],
  [{ backups: { credentialsSecret: 'bucket' } }, 'Set backups.to'],
  [{ backups: { to: '/tmp/backups' } }, 'extraVolumeMounts'],
  [{ backups: { to: '/b/shop' }, ...mounted('b', '/b', { readOnly: true }) }, 'remove readOnly'],
  [{ backups: { ...BUCKET, passphraseFile: '/p' } }, 'backups.keysTo'],
  [{ restore: { backup: 'a' } }, 'restore.from'],
  [{ backups: { to: 's3://backups/shop' } }, 'backups.endpoint'],
  [{ backups: { endpoint: 'http://minio:9000' }, restore: { backup: 'a', from: 'azure://old' } }, 'backups.endpoint'],
  [{ backups: { to: 's3://backups/shop', endpoint: 'https://minio.example' } }, 'credentialsSecret'],
  [{ backups: { ...BUCKET, to: 's3://b/shop' } }, '/backups/to'],
  [{ backups: { ...BUCKET, region: 'us east' } }, '/backups/region'],
  [{ certificates: { dnsNames: ['lb.example:443'] } }, 'dnsNames'],
  [{ certificates: { dnsNames: ['10.0.0.300'] } }, 'dnsNames'],
  [{ certificates: { dnsNames: ['lb..example'] } }, 'dnsNames'],
  [{ identitiesSecret: 'own', config: { log_level: 'debug' } }, 'node.yaml'],
  [{ podMonitor: { enabled: true }, clients: { metrics: 'none' } }, 'clients.metrics'],
  [{ resources: { requests: { memory: '1025Mi' } } }, 'Raise resources.limits.memory'],
  [{ rollout: { resources: { requests: { cpu: 0.6 } } } }, 'Raise rollout.resources.limits.cpu'],
  [{ resources: { limits: { memory: '2GB' } } }, '/resources/limits/memory'],
  [{ podLabels: { 'app.kubernetes.io/name': 'shop' } }, 'from podLabels'],
  [{ commonLabels: { team: 'a b' } }, '/commonLabels/team'],
  [{ podSecurityContext: { runAsUser: 0 } }, 'runAsNonRoot'],
  [{ serviceAccount: { name: 'own', annotations: { a: 'b' } } }, 'serviceAccount.annotations'],
  [{ service: { loadBalancerSourceRanges: ['10.0.0.0/8'] } }, 'service.type'],
  [mounted('data', '/more'), 'already have a volume named data'],
  [mounted('more', '/etc/hypersync/'), 'already has a mount at /etc/hypersync'],
  [{ extraVolumeMounts: [{ name: 'more', mountPath: '/more' }] }, 'which extraVolumes lacks'],
  [{ image: { repository: 'images.example:5000/hypersync:1' } }, 'image.tag'],
  [{ image: { digest: DIGEST, tag: `1@sha256:${'b'.repeat(64)}` } }, 'different digests'],
];

const ACCEPTED: readonly object[] = [
  { tier: ' qm_VENTURE', extraEnv: [{ name: 'HYPERSYNC_LICENSE', value: '/opt/license.jwt' }], mechanism: 'our-own' },
  // A vendor may put raft into CORE.
  { mechanism: 'raft', allowWeaker: 'gossip', restore: { backup: 'none' } },
  { mechanism: 'simple-bft', replicas: 0, backups: { every: 'off' } },
  // These found no cluster, but one that exists keeps running.
  { replicas: 3, identitiesSecret: 'own', policy: 'version: 1' },
  { policy: 'unlisted: deny\nrules: [{ actions: [keys:write], prefixes: ["${tenant}/"] }]' },
  { resources: { requests: { memory: 1_073_741_824, cpu: '1500m' }, limits: { cpu: 1.5 } } },
  { backups: { ...BUCKET, to: '' }, restore: { from: BUCKET.to }, ...mounted('key', '/etc/hypersync/keys') },
];

describe("the chart's checks", () => {
  it.each(REFUSED)('refuse %j', (values, message) => expect(() => template(values)).toThrow(message));

  it.each(ACCEPTED)('accept %j', (values) => expect(template(values)).toContain('kind: StatefulSet'));

  it('refuse two aliases with the same name', () => {
    const folder = copyChart('charts/hypersync');
    const dependencies = ['a', 'b'].map((alias) => ({ name: 'hypersync', version: '*', alias }));
    const chart = { apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies };
    writeFileSync(join(folder, 'Chart.yaml'), JSON.stringify(chart));
    expect(() => template({}, folder)).toThrow('Give each a different fullnameOverride');
  });
});
