import { DAY, needsRenewal, type TufHeads } from './tree/tuf-author.ts';

/** When a role's signed metadata expires. It is `due` once half of its lifetime has passed. */
export interface RoleExpiry {
  readonly role: string;
  readonly expires: string;
  /** The whole days until it expires. It is negative afterwards. */
  readonly daysLeft: number;
  readonly state: 'valid' | 'due' | 'expired';
}

/** Lists the expiry of every published role, starting with the root. */
export function roleExpiries({ root, targets, tiers, snapshot, timestamp }: TufHeads, now: number): RoleExpiry[] {
  const roles = [
    ['root', root?.document.signed ?? null],
    ['targets', targets],
    ...[...tiers].map(([slug, document]) => [`tier-${slug}`, document] as const),
    ['snapshot', snapshot],
    ['timestamp', timestamp],
  ] as const;
  return roles.flatMap(([role, document]) => {
    if (document === null) return [];
    const expires = Date.parse(document.expires);
    const unexpired = needsRenewal(document, role, now) ? 'due' : 'valid';
    const state = expires <= now ? 'expired' : unexpired;
    return { role, expires: new Date(expires).toISOString(), daysLeft: daysUntil(expires, now), state };
  });
}

/** Returns the whole days from `now` to `time`, which are negative once `time` has passed. */
export function daysUntil(time: number, now: number): number {
  return Math.floor((time - now) / DAY);
}

/** Formats an expiry as the end of a sentence, such as "expires on 2030-01-31, in 12 days". */
export function expiryPhrase({ expires, daysLeft }: Pick<RoleExpiry, 'expires' | 'daysLeft'>): string {
  const date = expires.slice(0, 10);
  if (daysLeft < 0) return `expired on ${date}`;
  return `expires on ${date}, in ${['less than a day', '1 day'][daysLeft] ?? `${daysLeft} days`}`;
}

/** Formats the expiry dates as a table. */
export function formatExpiries(expiries: readonly RoleExpiry[]): string {
  return ['Signed metadata', ...expiries.map((one) => `  ${one.role.padEnd(17)} ${expiryPhrase(one)}`)].join('\n');
}

/** Like `formatExpiries`, but with one line for the roles that expire on the same day. */
export function summarizeExpiries(expiries: readonly RoleExpiry[]): string {
  const lines = [...Map.groupBy(expiries, expiryPhrase)].map(([phrase, group]) => {
    const roles = group.map(({ role }) => role);
    const tiers = roles.filter((role) => role.startsWith('tier-'));
    const names =
      tiers.length > 1 ? [...roles.filter((role) => !tiers.includes(role)), `${tiers.length} tiers`] : roles;
    return `  ${names.join(', ').padEnd(17)} ${phrase}`;
  });
  return ['Signed metadata', ...lines].join('\n');
}

/** Returns a warning for each role that is due for renewal or has expired. */
export function expiryWarnings(expiries: readonly RoleExpiry[]): string[] {
  return expiries
    .filter(({ state }) => state !== 'valid')
    .map((one) => {
      const effect = one.state === 'expired' ? 'Installers reject it' : 'Installers will then reject it';
      const action = one.role === 'root' || one.role === 'targets' ? `Mount the ${one.role} keys and run` : 'Run';
      return `The ${one.role} metadata ${expiryPhrase(one)}. ${effect}. ${action} hyper-publish publish --renew.`;
    });
}
