/** @file The steps for nodes that run directly on a host. */
import { shellWord } from '../shell-word.ts';
import { recoverCommand, wipeCommand, type Steps } from './steps.ts';

const WITH_CA = 'where DIRECTORY has the CA';
const ADD_MEMBER =
  'hypersync members add NAME=HOST:PORT --public-key KEY on a member, with the entry for that node in the peers of its node.yaml';

const tierFlags = (tier: string, licenseFile?: string): string =>
  `--tier ${shellWord(tier)}${licenseFile === undefined ? '' : ` --license ${licenseFile}`}`;

export const PROCESS_STEPS: Steps = {
  hypersync: () => 'hypersync',
  restoreKey: (name) =>
    `put its key back, or run hypersync members replace ${name} --public-key KEY with its new key on a member`,
  renewMember:
    "run hypersync certs --nodes NAME=HOST:PORT --out DIRECTORY, where DIRECTORY has the CA and that node's folder, and copy node.crt and node.key to the node, or ask your own CA",
  renewClient: (name, role = 'ROLE') =>
    `run hypersync certs --clients ${shellWord(name)}=${role} --out DIRECTORY, ${WITH_CA}, and give the client its new files`,
  issueClient: `run hypersync certs --clients NAME=ROLE --out DIRECTORY, ${WITH_CA}`,
  renewLicense: 'run hypersync license set FILE',
  changeTier: (tier, licenseFile) => `run hypersync upgrade ${tierFlags(tier, licenseFile)}`,
  inspect: 'check that the node is running (hypersync serve, or the application that embeds it)',
  start: (name) => `start node "${name}"`,
  enable: (setting) => `start it with --${setting} true`,
  addMember: 'create a node with hypersync certs, start it, and run the hypersync members add command that was printed',
  replaceMember: (name) =>
    `create and start the new node, and run hypersync members replace ${name} NEW=HOST:PORT --public-key KEY`,
  admit: `run ${ADD_MEMBER}`,
  retire: `stop it, and run ${wipeCommand(true)}`,
  rejoin: ({ forgets } = {}) => `stop it, run ${wipeCommand(forgets)}, and start it with --join true`,
  joinOther: () => PROCESS_STEPS.rejoin({ forgets: true }),
  recover: (survivor, flags) => `stop node "${survivor}", run ${recoverCommand(flags)} there, and start it`,
  rebuild: () =>
    `stop every member, and run ${wipeCommand(true)} on each. Start them, and run hypersync snapshot restore FILE --exact`,
  installer: [],
};

/** An application has no flags of `serve`, and `hypersync recover` cannot run its state machine. */
export const EMBEDDED_STEPS: Steps = {
  ...PROCESS_STEPS,
  renewLicense: 'run hyper-install license FILE on each host',
  changeTier: (tier, licenseFile) =>
    `run hyper-install ${tierFlags(tier, licenseFile)} on each host, and restart the applications one at a time`,
  enable: (setting) => `start it with the option ${setting}s: true of createNode`,
  rejoin: ({ forgets } = {}) => `stop it, run ${wipeCommand(forgets)}, and ${EMBEDDED_STEPS.enable('join')}`,
  joinOther: () => EMBEDDED_STEPS.rejoin({ forgets: true }),
  recover: (survivor) =>
    `stop node "${survivor}", and have its application call recover() once before start(), with the other members of the new cluster as its peers`,
};

/** @param configuration Null if commands find the node by themselves. */
export function serviceSteps(node: string, configuration: string | null): Steps {
  const where = (name: string): string => (name === node ? '' : ` on the host of "${name}"`);
  const stopAnd = (command: string, name = node): string => {
    const file = name === node ? configuration : configuration && `/etc/hypersync/${name}/node.yaml`;
    return `sudo systemctl stop hypersync@${name} && sudo ${command}${file === null ? '' : ` --config ${shellWord(file)}`}`;
  };
  const whileStopped = (command: string, name = node): string =>
    `run ${stopAnd(command, name)} && sudo systemctl start hypersync@${name}${where(name)}`;
  const rejoin: Steps['rejoin'] = ({ name, forgets } = {}) =>
    `${configuration === null ? '' : 'set join: true in its node.yaml, and '}${whileStopped(wipeCommand(forgets), name)}`;
  return {
    ...PROCESS_STEPS,
    hypersync: () => 'sudo hypersync',
    renewLicense: 'run sudo hypersync license set FILE',
    changeTier: (tier, licenseFile) => `run sudo hypersync upgrade ${tierFlags(tier, licenseFile)}`,
    inspect: `run systemctl status hypersync@${node}.service to see whether the node runs, or what it waits for`,
    start: (name) => `run sudo systemctl start hypersync@${name}${where(name)}`,
    enable: (setting) => `set ${setting}: true in its node.yaml, and run sudo systemctl restart hypersync@${node}`,
    replaceMember: (name) =>
      `move DIRECTORY/${name} away, ${WITH_CA}, and run hypersync certs --nodes ${name}=HOST:PORT --out DIRECTORY. Start the node with those files on the new host, and run sudo hypersync members replace ${name} --public-key KEY here, with the key that certs has printed`,
    admit: `run sudo ${ADD_MEMBER}`,
    retire: `run sudo systemctl disable hypersync@${node} && ${stopAnd(wipeCommand(true))}`,
    rejoin,
    joinOther: (name = node) => rejoin({ name, forgets: true }),
    recover: (survivor, flags) => whileStopped(recoverCommand(flags), survivor),
    rebuild: () =>
      `run ${stopAnd(wipeCommand(true), 'NAME')} on every member, and delete any join from its node.yaml. Then run sudo systemctl start hypersync@NAME on each, and sudo hypersync snapshot restore FILE --exact on one`,
  };
}

export const LOST_ISSUER =
  'If the issuer is lost too, first run sudo hypersync issuer restore FILE with its backup, or else sudo hypersync issuer start --new-ca.';

export function enrolledSteps(node: string): Steps {
  const invite = (flags: string, host: string): string =>
    `run sudo hypersync invite${flags} > invitation.txt on the issuer's host, and sudo hyper-install --join invitation.txt on ${host}`;
  const retire = 'run sudo hypersync leave --force on its host';
  const admit = `${retire}. Then ${invite('', 'the host that has left')}`;
  return {
    ...serviceSteps(node, null),
    renewMember: 'run sudo hypersync renew on its host',
    renewClient: () => "run hypersync clients renew DIRECTORY on the client's host",
    issueClient: "run sudo hypersync clients issue NAME on the issuer's host",
    addMember: invite('', 'the new host'),
    replaceMember: (name) => invite(` --replace ${name}`, 'the new host'),
    restoreKey: (name) =>
      `put its key back, or ${retire}. Then ${invite(` --replace ${name}`, 'the host that has left')}`,
    admit,
    retire,
    joinOther: () => admit,
    rebuild: (mechanism, members) =>
      `run sudo hypersync issuer backup issuer.backup on the issuer's host, and sudo hypersync leave --force --remove-issuer on every host. Run sudo hypersync init --issuer-backup issuer.backup --mechanism ${mechanism} --expect ${members} --invitation invitation.txt on one host, without the first flag if you have no such file, and sudo hypersync join invitation.txt on the others. Then run sudo hypersync snapshot restore FILE --exact`,
  };
}
