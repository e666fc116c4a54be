import { examples } from '@hypersync/base/command-line';
import { Option } from 'commander';
import type { EndFlags } from '../commands/hosts/ca-change.ts';
import type { ClientRenewFlags } from '../commands/hosts/client-renewal.ts';
import type { IssueFlags, RevokeFlags } from '../commands/hosts/clients.ts';
import type { InitFlags } from '../commands/hosts/init.ts';
import type { InviteFlags } from '../commands/hosts/invite.ts';
import type { StartFlags, UseFlags } from '../commands/hosts/issuer.ts';
import type { JoinFlags } from '../commands/hosts/join.ts';
import type { LeaveFlags } from '../commands/hosts/leave.ts';
import type { RenewFlags } from '../commands/hosts/renew.ts';
import type { NodeFlags } from '../remote/endpoints.ts';
import type { Add, AddGroup } from './add.ts';
import { PARTIAL, viaApi } from './cluster.ts';

const hosts = () => import('../commands/hosts/index.ts');

const DRY_RUN = 'check the flags against this host, and change nothing';
const NAME = "name of this host's node (default: the host name)";
const CA_HASH = "trust the issuer's new CA, which must have this hash";
const ISSUER_ADDRESS = "where the members reach it (default: the host of this member's address, port 7443)";
const LIFETIME = "validity of the members' certificates, which renew themselves (default: 365d)";

/** Registers the commands that make a host a member of a cluster, and keep its credentials. */
export function addHosts(add: Add, addGroup: AddGroup): void {
  add<InitFlags>('init', 'found a cluster on this host, and run its node as a service', async (context, flags) =>
    (await hosts()).init(context, flags),
  )
    .option('--name <name>', NAME)
    .option(
      '--address <host[:port]>',
      'where other hosts reach this one (default: that of the default route, port 7000)',
    )
    .option('--mechanism <id>', 'initial mechanism (default: the installed one with the strongest guarantee)')
    .option('--expect <count>', 'start only when this many founders, including this host, have joined (default: 1)')
    .option('--invitation <file>', 'also write an invitation for the other founders, or else for two more hosts')
    .option('--certificate-lifetime <duration>', LIFETIME)
    .option('--issuer-backup <file>', 'keep the CA and the clients of a former cluster, from hypersync issuer backup')
    .option('--new-cluster', 'found a cluster even if the members of another are calling this host')
    .option('--dry-run', DRY_RUN)
    .addHelpText('after', INIT);
  addInvitations(addGroup('invite', 'issue, list and revoke the invitations with which other hosts join'));
  add<JoinFlags>(
    'join [file]',
    'make this host a member, with the invitation in a file or, for -, on standard input',
    async (context, flags, [file]) => (await hosts()).join(context, flags, file),
  )
    .option('--name <name>', NAME)
    .option(
      '--address <host[:port]>',
      'where other hosts reach this one (default: its address toward the cluster, port 7000)',
    )
    .option('--wait', 'wait until all founders have joined; a host that has already joined needs no file')
    .addOption(new Option('--dry-run', DRY_RUN).conflicts('wait'))
    .addHelpText('after', JOIN);
  add<LeaveFlags>('leave', 'remove this host from its cluster, and delete its keys and data', async (context, flags) =>
    (await hosts()).leave(context, flags),
  )
    .option('--force', 'also if the cluster cannot remove the member, or this is its last member')
    .option('--remove-issuer', "also delete this host's issuer, with the key of the cluster's CA")
    .option('--yes', 'confirm the deletion; required without a terminal, unless --force is given')
    .addHelpText('after', LEAVE);
  add<RenewFlags>('renew', "renew this member's certificate if that is due; a timer runs it", async (context, flags) =>
    (await hosts()).renew(context, flags),
  )
    .option('--now', 'renew it even if that is not due')
    .addHelpText('after', '\nExample:\n  sudo hypersync renew --now\n');
  addClients(addGroup('clients', 'issue, renew, list and revoke the certificates of clients'));
  addIssuer(addGroup('issuer', "run, back up, move or replace the service that holds the cluster's CA"));
}

function addInvitations(add: Add): void {
  add<InviteFlags>('issue', 'print an invitation with which another host can join', async (context, flags) =>
    (await hosts()).invite(context, flags),
  )
    .option('--uses <count>', 'number of hosts that it admits (default: 1)')
    .option('--expires <duration>', 'how long it is valid, such as 30m or 7d (default: 24h)')
    .addOption(
      new Option('--replace <name>', "the host takes this member's place, name and settings").conflicts('uses'),
    )
    .addHelpText('after', INVITE);
  add('list', 'list the invitations', async (context) => (await hosts()).invite(context, { list: true })).addHelpText(
    'after',
    examples('sudo hypersync invite list'),
  );
  add('revoke <id>', 'revoke an invitation', async (context, _, [id]) =>
    (await hosts()).invite(context, { revoke: id! }),
  ).addHelpText('after', examples('sudo hypersync invite revoke 5f0c2a9e'));
}

function addClients(add: Add): void {
  add<IssueFlags>('issue <name>', "write a client's key and certificate", async (context, flags, [name]) =>
    (await hosts()).issueClient(context, flags, name!),
  )
    .addOption(
      new Option('--role <role>', 'what the client may do').choices(['read', 'write', 'admin']).default('write'),
    )
    .option('--out <dir>', 'directory for ca.crt, client.crt and client.key (default: the name)')
    .option('--expires <duration>', 'validity of the certificate (default: 365d)')
    .option('--temporary', 'do not let the client renew it')
    .addHelpText('after', '\nExample:\n  sudo hypersync clients issue grafana --role read\n');
  add<ClientRenewFlags>(
    'renew <dir>',
    "renew a client's certificate if that is due; run it from a timer",
    async (context, flags, [dir]) => (await hosts()).renewClient(context, flags, dir!),
  )
    .option('--now', 'renew it even if that is not due')
    .option('--issuer <host[:port]>', 'where the issuer is (default: as the directory says)')
    .option('--ca-hash <hash>', CA_HASH)
    .addHelpText('after', examples('hypersync clients renew /etc/shop/credentials'));
  viaApi(
    add<NodeFlags>('list', 'list the certificates that the issuer has signed', async (context, flags) =>
      (await hosts()).listClients(context, flags),
    ),
  ).addHelpText('after', '\nExample:\n  sudo hypersync clients list\n');
  viaApi(
    add<RevokeFlags>(
      'revoke [name]',
      'revoke the certificates of a client on all members',
      async (context, flags, [name]) => (await hosts()).revokeClient(context, flags, name),
    )
      .option('--file <file>', 'revoke this certificate (PEM) instead, which works on any member and with any CA')
      .option('--key-id <digest>', 'revoke only the key that clients list shows with this digest')
      .option('--member', 'also if the name is that of a member, which is then cut off until it is replaced')
      .option('--yes', 'do not ask for confirmation')
      .option('--partial', PARTIAL),
  ).addHelpText('after', REVOKE);
}

function addIssuer(add: Add): void {
  add('status', 'show the CA, the phase of its change, who depends on the old CA, and the next step', async (context) =>
    (await hosts()).showIssuer(context),
  ).addHelpText('after', examples('sudo hypersync issuer status'));
  add('backup <file>', "write the issuer's files, with the CA's key, to one file", async (context, _, [file]) =>
    (await hosts()).backUpIssuer(context, file!),
  ).addHelpText('after', examples('sudo hypersync issuer backup issuer.backup'));
  add<StartFlags>('restore <file>', 'start an issuer on this host from its backup', async (context, flags, [file]) =>
    (await hosts()).restoreIssuer(context, flags, file!),
  )
    .option('--address <host:port>', ISSUER_ADDRESS)
    .addHelpText('after', examples('sudo hypersync issuer restore issuer.backup'));
  add<StartFlags>('start', 'start an issuer on this host, after a move or with a new CA', async (context, flags) =>
    (await hosts()).startIssuer(context, flags),
  )
    .option('--new-ca', 'create a new CA, to replace one that is lost, compromised or expiring')
    .option('--address <host:port>', ISSUER_ADDRESS)
    .option('--certificate-lifetime <duration>', LIFETIME)
    .addHelpText('after', START);
  add<UseFlags>('use <host:port>', 'make this member renew at another issuer', async (context, flags, [address]) =>
    (await hosts()).useIssuer(context, flags, address!),
  )
    .option('--ca-hash <hash>', CA_HASH)
    .addHelpText('after', '\nExample:\n  sudo hypersync issuer use 10.0.0.2:7443\n');
  add<EndFlags>('finish', 'end the old CA, unless a client still depends on it', async (context, flags) =>
    (await hosts()).finishChange(context, flags),
  )
    .option('--yes', 'confirm that the clients which the issuer cannot track have the new CA')
    .addHelpText('after', examples('sudo hypersync issuer finish'));
  add<EndFlags>('retire', 'end the old CA, and cut off the clients that still depend on it', async (context, flags) =>
    (await hosts()).retireAuthority(context, flags),
  )
    .option('--yes', 'confirm that those clients are cut off; required without a terminal')
    .addHelpText('after', examples('sudo hypersync issuer retire'));
  add('serve', 'run the issuer until SIGTERM or SIGINT, as its service does', async (context) =>
    (await import('../commands/hosts/serve-issuer.ts')).serveIssuer(context),
  ).addHelpText('after', examples('hypersync issuer serve    # what hypersync-issuer.service runs'));
}

const INIT = `
The node listens on three ports: the one in --address for peers, that + 100 for clients, and that + 1000 for the REST API.
The issuer, which admits other hosts, listens on that + 443.

Examples:
  sudo hypersync init
  sudo hypersync init --mechanism simple-bft --expect 4 --invitation invitation.txt
`;

const INVITE = `
Anyone with an invitation can become a member, and so an administrator. Run this command on the host of the issuer.

Examples:
  sudo hypersync invite > invitation.txt
  sudo hypersync invite --replace h3 > invitation.txt
  sudo hypersync invite issue --uses 10 --expires 7d
`;

const JOIN = `
Examples:
  sudo hypersync join invitation.txt
  ssh first-host sudo hypersync invite | sudo hypersync join -
`;

const LEAVE = `
The installation, the audit log and the backups stay.

Example:
  sudo hypersync leave
`;

const REVOKE = `
Examples:
  sudo hypersync clients revoke grafana
  hypersync clients revoke --file client.crt
`;

const START = `
It prints the command to run on every member next.

Examples:
  sudo hypersync issuer start --new-ca    # on the issuer's host, or on any member if that is lost
  sudo hypersync issuer start             # after copying /var/lib/hypersync-issuer to this host
`;
