/** @file Decides whether a host may join with its name and address, and which member it then replaces. */
import { codes, HyperSyncError } from '@hypersync/base';
import { authorityHash } from '@hypersync/base/enrollment';
import { isClientKey } from '@hypersync/base/key-records';
import { caChangeOf } from './ca-change.ts';
import type { FullView } from './cluster-access.ts';
import type { IssuerDeps } from './deps.ts';
import type { Use } from './folder.ts';
import { findInvitation } from './invitations.ts';
import { authorityId, isLive, isHostRevoked, listIssued } from './issued.ts';
import { apiAddressOf, probe } from './ports.ts';
import { ISSUER_NAME, type Member } from './protocol.ts';

const refusal = (message: string, hint: string): HyperSyncError =>
  new HyperSyncError(codes.enrollmentRefused, message, { hint });

/**
 * Returns the member that an invitation was made to replace, if any.
 * @throws HS-2905 if that member runs, or has been replaced or removed since.
 */
export function memberToReplace({ folder }: IssuerDeps, invitation: string, view: FullView | null): Member | undefined {
  const replaced = findInvitation(folder, invitation)?.replaces;
  if (replaced === undefined) return undefined;
  const { id, publicKey } = replaced;
  if (!view?.members.some((member) => member.id === id && member.publicKey === publicKey))
    throw refusal(
      `The invitation replaces the member "${id}", which has been replaced or removed since.`,
      "Run sudo hypersync invite on the issuer's host for a new one.",
    );
  if (view.up.includes(id))
    throw refusal(
      `The invitation replaces the member "${id}", whose node still runs.`,
      `Run sudo systemctl disable --now hypersync@${id} on the old host, and repeat this command.`,
    );
  return replaced;
}

/**
 * Returns the member that a host replaces, if any. A reinstalled host, which has the name and the address of a member
 * that is down, may use any invitation.
 */
export function predecessorOf(
  deps: IssuerDeps,
  host: Member,
  invitation: string,
  view: FullView | null,
): Member | undefined {
  const invited = memberToReplace(deps, invitation, view);
  if (invited !== undefined && invited.id !== host.id)
    throw refusal(`The invitation replaces "${invited.id}", not "${host.id}".`, `Pass --name ${invited.id}.`);
  const isReinstalled = ({ id, address }: Member): boolean => id === host.id && address === host.address;
  return invited ?? view?.members.find((member) => isReinstalled(member) && !view.up.includes(member.id));
}

/**
 * Checks that a host may have its name and address.
 * @throws HS-2905 if either is taken, or the host's keys are revoked.
 */
export function checkUnique({ folder, registry, clock }: IssuerDeps, { member, predecessor }: Use): void {
  const { id, address, publicKey } = member;
  const { founders, members } = registry.state;
  const others = (registry.isFounded ? members : founders).filter(
    (other) => ![publicKey, predecessor].includes(other.publicKey),
  );
  const rival = others.find((other) => other.id === id) ?? others.find((other) => other.address === address);
  if (rival !== undefined) {
    const [problem, flag] =
      rival.id === id
        ? [`The cluster already has a member named "${id}".`, '--name']
        : [`The address ${address} belongs to the member "${rival.id}".`, '--address'];
    const replacement = registry.isFounded
      ? `If this host is to replace that member, use an invitation from sudo hypersync invite --replace ${rival.id}.`
      : `If that founder is lost, run sudo hypersync members remove ${rival.id} on the first host.`;
    throw refusal(problem, `Pass another ${flag}. ${replacement}`);
  }
  const keys = listIssued(folder);
  if (isHostRevoked(keys, publicKey))
    throw refusal("This host's keys are revoked.", 'Run sudo hypersync leave --force here, and repeat this command.');
  // A member's certificate also acts as a client of the same name, so the member would get that client's sessions and
  // rules.
  if (id === ISSUER_NAME || keys.some((key) => key.name === id && isClientKey(key) && isLive(key, clock.now())))
    throw refusal(`The name "${id}" belongs to a client.`, 'Pass another --name.');
}

/** Returns the members that would refuse a new host's certificate, because it is from a CA that they do not trust. */
function distrustingMembers({ folder, registry, signer }: IssuerDeps): readonly Member[] {
  const { untrusting } = caChangeOf(folder);
  if (untrusting.length === 0 || (signer.trustedFor('member') ?? signer.authority) !== signer.authority) return [];
  // A host that has just joined has not reported its CAs yet, but it got the new CA along with its certificate.
  const newest = authorityId(signer.certificate);
  const certified = listIssued(folder).filter(({ authority, issued }) => authority === newest && issued > 0);
  return registry.state.members.filter(
    ({ id, publicKey }) => untrusting.includes(id) && !certified.some(({ signingKey }) => signingKey === publicKey),
  );
}

/**
 * Checks that every member would accept a new host's certificate. A member that is down counts, because it would come
 * back unable to connect to that host.
 * @param predecessor The signing key of the member that the host replaces.
 * @throws HS-2905 otherwise.
 */
export function requireTrust(deps: IssuerDeps, predecessor: string | undefined): void {
  const names = distrustingMembers(deps).flatMap(({ id, publicKey }) => (publicKey === predecessor ? [] : `"${id}"`));
  if (names.length === 0) return;
  const { address } = deps.folder.readSettings();
  const caHash = authorityHash(deps.folder.readAuthority().certificate);
  throw refusal(
    `These members do not trust the new CA yet, so they could not connect to this host: ${names.join(', ')}.`,
    `On each, run sudo hypersync issuer use ${address} --ca-hash ${caHash}, and then repeat this command. If such a host is lost, first run sudo hypersync members remove NAME on a member. The last of them can be replaced instead, with sudo hypersync invite --replace NAME.`,
  );
}

/**
 * Like {@link requireTrust}, for a host that has not given its name yet. Unless its invitation names a member, it may
 * turn out to be the reinstalled host of one whose node is not running.
 */
export async function requireTrustOfUnnamed(deps: IssuerDeps, replaced: Member | undefined): Promise<void> {
  const [only, ...others] = replaced === undefined ? distrustingMembers(deps) : [];
  const isAlone = only !== undefined && others.length === 0 && only.address !== '';
  if (isAlone && (await probe(only.address)).kind !== 'open') return;
  requireTrust(deps, replaced?.publicKey);
}

/** Throws unless the issuer can connect to a host's peer port and API port. */
export async function requireOpenPorts(peerAddress: string): Promise<void> {
  const addresses = [peerAddress, apiAddressOf(peerAddress)];
  const results = await Promise.all(addresses.map(probe));
  const problems = results.flatMap((result, i) => (result.kind === 'open' ? [] : [`${addresses[i]} (${result.why})`]));
  if (problems.length > 0)
    throw new HyperSyncError(codes.portClosed, `The cluster cannot connect to this host at ${problems.join(' or ')}.`);
}
