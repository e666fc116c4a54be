/** @file Describes an issuer, the phase of its change of the CA, and the next steps. */
import type { CaChange } from '@hypersync/enrollment';
import { quotedList } from '../../report.ts';

export interface IssuerStatus extends CaChange {
  readonly address: string;
  readonly caHash: string;
  readonly expires: string;
  /** The clients with a certificate from the old CA. */
  readonly clients: readonly { readonly name: string; readonly sha256: string }[];
  /** Sentences about clients that may depend on the old CA without being listed. */
  readonly untracked: readonly string[];
}

/** Returns the command that points a member at the issuer. During a CA change, it includes the CA's hash. */
export const memberCommand = ({ address, caHash, phase }: IssuerStatus): string =>
  `sudo hypersync issuer use ${address}${phase === 'complete' ? '' : ` --ca-hash ${caHash}`}`;

/** Returns the command that renews a client's certificate at the issuer and trusts its CA. */
export const clientRenewCommand = ({ address, caHash }: IssuerStatus): string =>
  `hypersync clients renew DIRECTORY --issuer ${address} --ca-hash ${caHash}`;

/** Lists the clients in the issuer's status, each with the start of its key's digest. */
export const namesOf = ({ clients }: IssuerStatus): string =>
  clients.map(({ name, sha256 }) => `"${name}" (key ${sha256.slice(0, 12)})`).join(', ');

const TITLES = {
  trusting: 'phase 1 of 3: the members learn to trust the new CA',
  clients: 'phase 2 of 3: the clients move to the new CA',
  members: 'phase 3 of 3: the members move to the new CA',
} as const;

/** Describes the issuer, the phase of its CA change and the operator's next step. */
export function caChangeLines(status: IssuerStatus, hasMoved: boolean): readonly string[] {
  const { address, caHash, expires, phase, unrenewed, untracked } = status;
  const head = `The issuer listens at ${address}. Its CA is ${caHash}, and is valid until ${expires}.`;
  const move = hasMoved && phase !== 'trusting' ? ['On every other member, run:', `  ${memberCommand(status)}`] : [];
  if (phase === 'complete')
    return [
      head,
      'No change of the CA is in progress. Keep a backup of this CA, from sudo hypersync issuer backup FILE.',
      ...move,
    ];
  return [
    head,
    `The change of the CA is in ${TITLES[phase]}.`,
    `Members that depend on the old CA: ${quotedList(unrenewed) || 'none'}.`,
    `Clients that depend on the old CA: ${namesOf(status) || 'none'}.`,
    ...untracked,
    '',
    ...move,
    ...nextSteps(status, hasMoved),
  ];
}

function nextSteps(status: IssuerStatus, hasMoved: boolean): readonly string[] {
  const { phase, untrusting, unrenewed, clients, untracked } = status;
  const ifLost = 'If such a host is lost, replace it with sudo hypersync invite --replace NAME.';
  const again = 'Then run sudo hypersync issuer status here for the next step.';
  if (phase === 'trusting')
    return [
      `On ${hasMoved ? 'every other member' : quotedList(untrusting)}, run:`,
      `  ${memberCommand(status)}`,
      ifLost,
      again,
    ];
  if (phase === 'members')
    return [
      `On ${quotedList(unrenewed) || 'any member'}, run this, or wait an hour for the timer:`,
      '  sudo hypersync renew',
      ifLost,
      'The last of them retires the old CA, which also ends the invitations from before the change. Then save the new CA with sudo hypersync issuer backup FILE.',
    ];
  const renewal = [
    'On the host of each of those clients, run this with the directory of its credentials:',
    `  ${clientRenewCommand(status)}`,
    'Restart the applications that do not reload their files. End a key that is not in use with sudo hypersync clients revoke --key-id KEY.',
  ];
  return [
    ...(clients.length > 0 ? renewal : []),
    ...(untracked.length > 0
      ? [
          "Give each client with a token a copy of a member's /etc/hypersync/NAME/ca.crt, and each unlisted client new credentials.",
        ]
      : []),
    'When no client depends on the old CA, run this here:',
    `  sudo hypersync issuer finish${untracked.length > 0 ? ' --yes' : ''}`,
  ];
}
