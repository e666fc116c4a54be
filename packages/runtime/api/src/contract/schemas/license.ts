import { LIMITS } from '@hypersync/base';
import type { Schema } from '../operation.ts';
import { choice, count, flag, list, moment, object, orNull, ref, refOrNull, text } from '../schema.ts';

export const LICENSE_TOKEN = {
  type: 'string',
  minLength: 1,
  maxLength: LIMITS.licenseBytes,
  description: 'The token in the file that the vendor has sent.',
};

/** Schemas for the license of the cluster. */
export const LICENSE_SCHEMAS: Readonly<Record<string, Schema>> = {
  LicenseSummary: object('The terms of a license.', {
    serial: text('Serial number.'),
    customer: text('ID of the customer.'),
    name: text('Name of the customer.'),
    tier: text('ID of the highest tier that it covers.'),
    nodes: count('Node limit, or 0 for that of the tier.'),
    expires: orNull(moment('End of the license; null if it has none.')),
  }),
  LicenseNotice: object('A license that needs attention, as its member last reported it.', {
    member: text('Node ID.'),
    state: choice(
      ['expiring', 'grace', 'expired', 'unusable', 'replaced', 'differs'],
      '`unusable`: the node cannot start again. `replaced`: the vendor has issued a successor that the cluster cannot use as it is. `differs`: another member uses another license.',
    ),
    message: text('What is wrong, and what follows from it.'),
  }),
  MemberLicense: object('The license of one member, as it last reported it.', {
    id: text('Node ID.'),
    isReachable: flag('Whether the responding node can reach it.'),
    license: refOrNull('LicenseSummary', 'Null if it needs no license, has none, or has not reported it.'),
    isSaving: flag('Whether its updater has yet to save the license in the installation.'),
    problem: orNull(text('Why it cannot use the license that other members have; null if nothing prevents that.')),
  }),
  LicenseStatus: object('The licenses of the members, as seen by the responding node.', {
    members: list(ref('MemberLicense'), 'Every member.'),
    notices: list(ref('LicenseNotice'), 'The licenses that need attention.'),
  }),
  LicenseChange: object(
    'The license to give to the cluster.',
    {
      license: LICENSE_TOKEN,
      dryRun: flag('Checks the license, and changes nothing.'),
      force: flag('Accepts a license of another customer than the present one.'),
    },
    ['dryRun', 'force'],
  ),
  LicenseGiven: object('The license that the cluster was given.', {
    license: ref('LicenseSummary'),
    changed: flag('Whether a member had another license.'),
  }),
};
