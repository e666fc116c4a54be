import { existsSync, lstatSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { codes, HyperSyncError, isHyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { authorityHash, formatInvitation, parseInvitation, requireUnexpired } from '@hypersync/base/enrollment';
import { createInvitation, deleteInvitation, readBackup, restoreBackup, takeOver } from '@hypersync/enrollment';
import { ISSUER_PORT_OFFSET, issuerAddressOf, probe } from '@hypersync/enrollment/ports';
import { checkNodes } from '@hypersync/host';
import { parseAddress } from '@hypersync/network';
import { readConfiguration, uncheckedOffer } from '../../configuration.ts';
import { confirm } from '../../confirm.ts';
import { absolute, integerFlag, usageError, type Context } from '../../context.ts';
import { installedOn, requireDefaultMechanism } from '../../default-mechanism.ts';
import { withInstallation } from '../../installation.ts';
import { checkWritable, writeForCaller } from './caller-files.ts';
import { reportDryRun, reportOutcome, type Outcome } from './enroll.ts';
import { addressFlag, certificateLifetime, defaultHost, nodeName, PEER_PORT, type NodeIdentityFlags } from './flags.ts';
import {
  hasIssuer,
  HOST_ISSUER,
  ownAuthorityHash,
  ownIssuerAddress,
  ownIssuerFolder,
  removeIssuer,
  runIssuer,
} from './host-issuer.ts';
import { HostNode, listenAddressesOf } from './host-node.ts';
import { INVITATION_LIFETIME_MS } from './invite.ts';
import { requireSameNode, resume } from './join.ts';
import { holdPorts, idsOf, lockHost, requireServices, runInstaller } from './machine.ts';
import { removeNode, requireVacant } from './node-services.ts';

export interface InitFlags extends NodeIdentityFlags {
  readonly mechanism?: string;
  readonly expect?: string;
  readonly invitation?: string;
  readonly certificateLifetime?: string;
  readonly issuerBackup?: string;
  readonly newCluster?: boolean;
}

/** The smallest cluster that tolerates a crash. The defaults assume that a single founder grows to it. */
const USUAL_SIZE = 3;

/** The members of a cluster dial a missing peer at least this often. */
const LISTENING_MS = 5000;

const INVITING =
  'To add a host, run sudo hypersync invite here, and pass what it prints to hyper-install --join there.';

/** Founds a cluster: starts an issuer, and enrolls this host with it as the first founder. */
export async function init(context: Context, flags: InitFlags): Promise<number> {
  const expect = integerFlag(flags.expect ?? '1', '--expect', { most: 100 });
  const lifetimeMs = certificateLifetime(flags.certificateLifetime);
  if (flags.invitation === '-') throw usageError('--invitation needs a file.', 'To print one, run hypersync invite.');
  const file = flags.invitation === undefined ? null : absolute(context.environment, flags.invitation);
  requireServices(context, 'init');
  if (file !== null) checkInvitationFile(file);
  if (flags.dryRun === true) return await previewInit(context, flags, expect);

  using _ = lockHost();
  const existing = HostNode.find();
  const changed = (existing?.enrollment.stage ?? 'joining') === 'joining';
  const node = existing ?? (await prepare(context, flags, expect, lifetimeMs));
  const outcome = await found(context, flags, node, expect);
  const uses = expect > 1 ? expect - 1 : USUAL_SIZE - 1;
  const advice = hasIssuer() ? [file === null ? INVITING : saveInvitation(context, file, uses, changed)] : [];
  return await reportOutcome(context, node, outcome, { changed, advice });
}

async function previewInit(context: Context, flags: InitFlags, expect: number): Promise<number> {
  const existing = HostNode.find();
  if (existing === null) {
    const { node, address } = await checkFounder(context, flags, expect);
    return reportDryRun(context, node, { address });
  }
  requireSameRequest(context, flags, existing, expect);
  requireSameNode(flags, existing);
  return reportDryRun(context, existing, existing.enrollment);
}

/** Checks the flags of a host without a node, and returns what they name. It changes nothing. */
async function checkFounder(context: Context, flags: InitFlags, expect: number) {
  const address = addressFlag(flags.address ?? defaultHost(), PEER_PORT);
  const node = new HostNode(nodeName(flags.name, address));
  requireVacant(node);
  const backup =
    flags.issuerBackup === undefined ? null : readBackup(absolute(context.environment, flags.issuerBackup));
  if (backup !== null) requireUnexpired(backup.authorities[0]!, context.environment.clock.now());
  return { node, address, backup, mechanism: await chooseMechanism(context, flags.mechanism, expect) };
}

async function prepare(context: Context, flags: InitFlags, expect: number, lifetimeMs: number): Promise<HostNode> {
  const { clock, random } = context.environment;
  const { node, address, backup, mechanism } = await checkFounder(context, flags, expect);
  const { port } = parseAddress(address);
  await discardUnusedIssuer(context);
  const ports = [...Object.values(listenAddressesOf(address)), `[::]:${port + ISSUER_PORT_OFFSET}`];
  {
    const callers = new Set<string>();
    await using _ = await holdPorts(ports, (host, calledPort) => {
      if (calledPort === port) callers.add(host);
    });
    await checkAddress(context, address);
    await Promise.all([runInstaller(context, ['services', 'install']), delay(LISTENING_MS)]);
    await refuseSecondCluster(context, flags, [...callers], node);
  }

  await ownIssuerFolder(context);
  const settings = { address: issuerAddressOf(address), certificateLifetimeMs: lifetimeMs };
  const founding = { settings, mechanism, expect, members: [], localMember: null };
  if (backup === null) HOST_ISSUER.create(founding, clock, random);
  else {
    restoreBackup(HOST_ISSUER, backup);
    HOST_ISSUER.refound(founding);
    takeOver(HOST_ISSUER, clock.now());
  }
  const { certificate } = HOST_ISSUER.readAuthority();
  node.create(
    { address, issuer: ownIssuerAddress(), command: 'init' },
    certificate,
    (await idsOf(context, 'hypersync')).gid,
  );
  return node;
}

/** A NAT may keep a host from reaching its own address, so that is only a warning. */
async function checkAddress({ report }: Context, address: string): Promise<void> {
  const result = await probe(address);
  if (result.kind === 'open') return;
  report.warn(
    `This host cannot reach itself at ${address}: ${result.why}. If the address is wrong, no other host can join. Then run sudo hypersync leave --force, and start again.`,
  );
}

/** A reinstalled member should return to its cluster, so founding a second one needs consent. */
export async function refuseSecondCluster(
  { environment }: Context,
  { newCluster }: InitFlags,
  callers: readonly string[],
  { name }: HostNode,
): Promise<void> {
  if (callers.length === 0 || newCluster === true) return;
  const danger = `Other hosts are calling the peer port (${callers.slice(0, 5).join(', ')}), so an existing cluster probably counts on this host.`;
  if (await confirm(environment, `${danger} Found a second, empty cluster here?`)) return;
  throw new HyperSyncError(codes.confirmationRequired, `${danger} No cluster was founded.`, {
    hint: `To return this host to that cluster, join with an invitation from sudo hypersync invite --replace ${name}. If the issuer was on this host, that command on a member says how to bring it back. To rebuild that cluster, first run sudo hypersync leave --force on those hosts. To found a second, empty cluster, pass --new-cluster.`,
  });
}

/** An issuer without founders is what an interrupted `init` leaves. Any other serves a cluster. */
async function discardUnusedIssuer(context: Context): Promise<void> {
  if (!HOST_ISSUER.exists) return;
  const { founders, members } = HOST_ISSUER.readState();
  if (founders.length + members.length === 0) return removeIssuer(context);
  throw new HyperSyncError(codes.hostNotReady, 'This host runs the issuer of another cluster.', {
    hint: 'Move the issuer to one of its members, and then run sudo hypersync leave --remove-issuer here.',
  });
}

function chooseMechanism(context: Context, named: string | undefined, expect: number): Promise<string> {
  return withInstallation(context, undefined, async (host) => {
    const catalog = installedOn(context.environment.catalog(), host);
    const id = named ?? requireDefaultMechanism(catalog, Math.max(expect, USUAL_SIZE), '--expect');
    const { entry } = host.plugin(id);
    const { minNodes } = entry.profile;
    if (expect < minNodes)
      throw new HyperSyncError(codes.unsupportedClusterSize, `${id} needs at least ${minNodes} founders.`, {
        hint: `Pass --expect ${minNodes}. The cluster then starts when that many hosts have joined.`,
      });
    checkNodes(expect, entry, host.limits);
    return id;
  });
}

/** Refuses a repeated command that asks for another cluster than the one that this host has founded or begun. */
function requireSameRequest(context: Context, flags: InitFlags, node: HostNode, expect: number): void {
  const { stage, command } = node.enrollment;
  if (command !== 'init')
    throw new HyperSyncError(codes.hostNotReady, `This host is already the member "${node.name}" of a cluster.`, {
      hint: 'To found another cluster here, first run sudo hypersync leave.',
    });
  if (stage === 'member') requireSameFounding(context, flags, node, expect);
  if (stage === 'member' || stage === 'left') return;
  const state = HOST_ISSUER.readState();
  if (state.expect !== expect || (flags.mechanism ?? state.mechanism) !== state.mechanism)
    throw usageError(
      `This host is already founding a cluster of ${state.expect} with ${state.mechanism}.`,
      'To start over, run sudo hypersync leave --force on each founder.',
    );
}

async function found(context: Context, flags: InitFlags, node: HostNode, expect: number): Promise<Outcome> {
  const { stage } = node.enrollment;
  requireSameRequest(context, flags, node, expect);
  // The issuer of a running cluster may have moved.
  if (stage === 'member' || stage === 'left') return resume(context, flags, node, null);

  const { clock, random } = context.environment;
  using cleanup = new DisposableStack();
  const own = createInvitation(HOST_ISSUER, { uses: 1, now: clock.now(), lifetimeMs: INVITATION_LIFETIME_MS }, random);
  const invitation = cleanup.adopt(own, ({ id }) => deleteInvitation(HOST_ISSUER, id));
  try {
    await runIssuer(context);
    return await resume(context, flags, node, invitation);
  } catch (thrown) {
    // A sole founder whose node has not started leaves nothing that another host relies on.
    if (stage === 'joining' && !isMemberByNow(node) && HOST_ISSUER.readState().founders.length <= 1) {
      await removeNode(context, node);
      await removeIssuer(context);
    }
    throw thrown;
  }
}

/** A repeated command must not seem to apply flags that only a new cluster can follow. */
function requireSameFounding(context: Context, flags: InitFlags, node: HostNode, expect: number): void {
  const { peers, protocol } = readConfiguration(context, { config: node.configuration }, uncheckedOffer(context));
  const [ca] =
    flags.issuerBackup === undefined ? [] : readBackup(absolute(context.environment, flags.issuerBackup)).authorities;
  const ignored = [
    ...(flags.expect !== undefined && expect > peers.length ? ['--expect'] : []),
    ...((flags.mechanism ?? protocol.type) !== protocol.type ? ['--mechanism'] : []),
    ...(changesLifetime(flags) ? ['--certificate-lifetime'] : []),
    ...(ca !== undefined && authorityHash(ca.toString()) !== node.enrollment.firstAuthority ? ['--issuer-backup'] : []),
  ];
  if (ignored.length > 0)
    throw usageError(
      `This host has already founded a cluster, so ${ignored.join(' and ')} can no longer apply.`,
      'To add hosts, run sudo hypersync invite. To change the mechanism, run hypersync migrate start, and for the lifetime, sudo hypersync issuer start. To delete the cluster and start again, first run sudo hypersync leave --force.',
    );
}

function changesLifetime({ certificateLifetime: given }: InitFlags): boolean {
  return (
    given !== undefined &&
    hasIssuer() &&
    certificateLifetime(given) !== HOST_ISSUER.readSettings().certificateLifetimeMs
  );
}

/** An invitation may replace only an invitation. */
function checkInvitationFile(file: string): void {
  checkWritable(file);
  if (!existsSync(file) || lstatSync(file).size === 0 || authorityOfInvitation(file) !== null) return;
  throw usageError(`${file} holds something other than an invitation.`, 'Pass another file to --invitation.');
}

const isMemberByNow = (node: HostNode): boolean => HostNode.find() !== null && node.enrollment.stage !== 'joining';

/** A repeated command keeps the invitation that it has written. A rebuilt cluster may find one with its CA too. */
function saveInvitation(context: Context, file: string, uses: number, isNew: boolean): string {
  const { clock, random } = context.environment;
  const usage = 'Copy it to each, and run install.sh or hyper-install there with --join FILE.';
  if (!isNew && authorityOfInvitation(file) === ownAuthorityHash())
    return `${file} already holds an invitation. For a new one, run sudo hypersync invite.`;
  const invitation = createInvitation(
    HOST_ISSUER,
    { uses, now: clock.now(), lifetimeMs: INVITATION_LIFETIME_MS },
    random,
  );
  writeForCaller(context, file, `${formatInvitation(invitation)}\n`);
  return `${file} admits ${uses === 1 ? 'one more host' : `${uses} more hosts`} within 24 hours. ${usage}`;
}

/** Returns the hash of the CA that a file's invitation names, or null if the file holds none. */
function authorityOfInvitation(file: string): string | null {
  if (!existsSync(file) || !lstatSync(file).isFile()) return null;
  try {
    return parseInvitation(readUserText(file, LIMITS.keyFileBytes), file).authority;
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}
