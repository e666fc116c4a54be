import { graceEnd, licenseDates, type License } from '@hypersync/entitlement';
import type { TrustedCatalog } from '@hypersync/trust';
import { pass, warning, type Finding } from './findings.ts';
import { AFTER_TRIAL } from './license-advice.ts';

const DAY_MS = 86_400_000;
const LICENSE_WARNING_MS = 30 * DAY_MS;
/**
 * The time before an expiry at which the warning starts. The publisher renews every role but the timestamp at least 30
 * days ahead, so less time means that a metadata renewal is overdue.
 */
const METADATA_WARNING_MS = 28 * DAY_MS;

/** Reports a license's dates, and warns from 30 days before it expires. */
export function licenseFinding(license: License, now: number): Finding {
  const left = license.expires - now;
  const dates = licenseDates(license, now);
  if (left > LICENSE_WARNING_MS) return pass('license', `license: active. ${dates}`);
  const renew =
    license.trial === true ? AFTER_TRIAL : 'Ask your vendor for a renewed license, and run hyper-install license FILE.';
  if (left > 0) return warning('license', `license: expires ${inDays(left)}. ${dates}`, renew);
  const effect =
    now < graceEnd(license)
      ? 'Only upgrades and joins are still possible.'
      : 'Only the replacement of a member can still be installed.';
  return warning('license', `license: expired. ${dates}`, `${effect} Running nodes are not affected. ${renew}`);
}

/** Where a catalog came from, which decides who can renew it. */
export type MetadataSource = 'registry' | 'bundle' | 'host';

const SOURCES = {
  registry: {
    name: 'the signed metadata in the registry',
    fix: 'After that date nothing can be installed or upgraded. Ask your vendor to renew the metadata, or check that your mirror is up to date.',
  },
  bundle: {
    name: 'the signed metadata in the offline bundle',
    fix: 'After that date the bundle cannot be installed. Make a new one with hyper-install bundle, or ask your vendor for one.',
  },
  host: {
    name: 'the signed metadata on this host',
    fix: 'Running nodes are not affected, but this host may not know of recent recalls. Run hyper-install upgrade, with --offline and a new bundle if there is no network.',
  },
} as const;

/** Reports when a catalog expires, and warns once any role is overdue for renewal. */
export function metadataFinding(catalog: TrustedCatalog, source: MetadataSource, now: number): Finding {
  const { name, fix } = SOURCES[source];
  const roles = catalog.expiries().toSorted((a, b) => Date.parse(a.expires) - Date.parse(b.expires));
  const due = roles.find(({ role, expires }) => {
    const end = Date.parse(expires);
    // A timestamp is renewed after half of its lifetime, which may be shorter than the warning period of other roles.
    const ahead = role === 'timestamp' ? (end - catalog.latestSignedTime) / 3 : Infinity;
    return end - now <= Math.min(ahead, METADATA_WARNING_MS);
  });
  const { role, expires } = due ?? roles[0]!;
  const left = Date.parse(expires) - now;
  const when = left > 0 ? `expires on ${expires.slice(0, 10)}, ${inDays(left)}` : `expired on ${expires.slice(0, 10)}`;
  const message = `${name} ${when} (role ${role})`;
  return due === undefined ? pass('metadata', message) : warning('metadata', message, fix);
}

function inDays(ms: number): string {
  const days = Math.round(ms / DAY_MS);
  if (days === 0) return 'in less than a day';
  return days === 1 ? 'in 1 day' : `in ${days} days`;
}
