/** @file The steps for nodes in containers. The operator takes them outside the container. */
import { shellWord } from '../shell-word.ts';
import { recoverCommand, wipeCommand, type Steps } from './steps.ts';

/** The installer's flags, with the variable in Compose's `.env` and the chart's value that stand for each. */
const FLAGS = [
  ['license', 'HYPERSYNC_LICENSE', 'license'],
  ['yes', 'HYPERSYNC_ALLOW_LOSS=true', 'allowLoss=true'],
  ['tier', 'HYPERSYNC_TIER', 'tier'],
  ['release', 'HYPERSYNC_RELEASE', 'release'],
  ['channel', 'HYPERSYNC_CHANNEL', 'channel'],
  ['registry', 'HYPERSYNC_REGISTRY', 'install.registry'],
  ['offline', 'HYPERSYNC_OFFLINE', 'install.offline'],
  ['ca', 'HYPERSYNC_CA', 'install.ca'],
  ['token-file', 'HYPERSYNC_TOKEN_FILE', 'install.tokenSecret'],
] as const;

/** Replaces the installer's flags in a text. Those within a command stay. */
export function withContainerSettings(kind: 'compose' | 'pod', text: string): string {
  const mention = /(?:hyper-install|hypersync|helm|\w+\.sh) .*?(?=[,.;] |$)|--([a-z-]+)(?: [A-Z]+\b)?/g;
  return text.replaceAll(mention, (whole, flag?: string) => {
    const [, variable, value] = FLAGS.find(([name]) => name === flag) ?? [];
    if (variable === undefined) return whole;
    return kind === 'compose' ? `${variable} in .env` : `the chart's value ${value}`;
  });
}

function installerSteps(commands: Record<'license' | 'upgrade' | 'tier' | 'rollback', string>): Steps['installer'] {
  const mention = (words: string): RegExp =>
    new RegExp(`(?:sudo )?hyper-install ${words}(?: --root [\\w/-]+)?(?: on each (?:host|member))?`, 'g');
  return [
    [mention('(?:license|again with --license) FILE(?! --force)'), commands.license],
    [mention('upgrade'), commands.upgrade],
    [mention('--tier ("[^"]+"|[\\w-]+)'), commands.tier],
    [/(?:sudo )?hypersync upgrade --tier ('[^']+'|[\w-]+)/g, commands.tier],
    [mention('rollback(?: --to \\w+)?'), commands.rollback],
  ];
}

export function composeSteps(node: string): Steps {
  const up = 'docker compose up --detach';
  const stopAnd = (command: string, name = node): string =>
    `docker compose stop ${name} && docker compose run --rm --no-deps ${name} ${command}`;
  const whileStopped = (command: string, name = node): string =>
    `run ${stopAnd(command, name)} && ${up} --no-deps ${name}`;
  const rejoin: Steps['rejoin'] = ({ name = node, forgets = false } = {}) =>
    `${forgets ? `set join: true in cluster/${name}/node.yaml, and ` : ''}${whileStopped(wipeCommand(forgets), name)}`;
  const client = (name: string, role = 'ROLE'): string =>
    `run docker compose run --rm --no-deps identities hypersync-compose client ${shellWord(name)} ${role}, and give the client the files in cluster/clients`;
  const license = `cp FILE license/license.jwt && ${up}`;
  return {
    hypersync: (name = node) => `docker compose exec ${name} hypersync`,
    restoreKey: (name) =>
      `put cluster/${name}/signing.key back, or run docker compose exec MEMBER hypersync members replace ${name} --public-key KEY with its new key`,
    renewMember: 'run docker compose run --rm --no-deps identities, which needs cluster/ca.key',
    renewClient: client,
    issueClient: client('NAME'),
    renewLicense: `run ${license}`,
    changeTier: (tier, licenseFile) =>
      `run ${licenseFile === undefined ? '' : `cp ${licenseFile} PROJECT/license/license.jwt && `}deploy.sh --compose PROJECT --tier ${shellWord(tier)}`,
    inspect: `run docker compose logs ${node} to see whether the node runs, or what it waits for`,
    start: (name) => `run ${up} --no-deps ${name}`,
    enable: (setting) => `set ${setting}: true in cluster/${node}/node.yaml, and run docker compose restart ${node}`,
    addMember: 'follow "Add a node" under "Containers and Compose" in the manual',
    replaceMember: (name) => rejoin({ name }),
    admit:
      'run docker compose exec MEMBER hypersync members add NAME=NAME:7000 --public-key KEY, with the key in its node.yaml',
    retire: `run ${stopAnd(wipeCommand(true))}, and delete its service from compose.yaml`,
    rejoin,
    joinOther: (name = node) => rejoin({ name, forgets: true }),
    recover: (survivor, flags) => whileStopped(recoverCommand(flags), survivor),
    rebuild: (mechanism) =>
      `make sure that FILE is outside the containers, and that each node.yaml names ${mechanism}, all peers and no join. Then run docker compose down --volumes && ${up} --wait && docker compose exec -T ${node} sh -c 'cat >/tmp/backup && hypersync snapshot restore /tmp/backup --exact && rm /tmp/backup' <FILE`,
    installer: installerSteps({
      license,
      upgrade: 'deploy.sh --compose PROJECT --tier TIER --revision NEXT',
      tier: 'deploy.sh --compose PROJECT --tier $1',
      rollback: 'rollback.sh --compose PROJECT',
    }),
  };
}

export function podSteps(pod: string, namespace: string): Steps {
  const set = pod.replace(/-\d+$/, '');
  const kubectl = `kubectl --namespace ${namespace}`;
  const upgrade = `helm upgrade RELEASE CHART --namespace ${namespace} --reuse-values`;
  const rollout = `run ${kubectl} logs deployment/${set}-rollout to see why the rollout has not`;
  const empty = (name = pod): string =>
    `run ${kubectl} delete pvc data-${name} --wait=false && ${kubectl} delete pod ${name}`;
  const license = `${upgrade} --set-file license=FILE`;
  return {
    hypersync: (name = pod) => `${kubectl} exec ${name} -- hypersync`,
    restoreKey: (name) =>
      `put ${name}.signing.key back into its Secret, or run ${kubectl} exec MEMBER -- hypersync members replace ${name} --public-key KEY with its new key`,
    renewMember: `${rollout} renewed it, or renew it in your own Secret or with cert-manager if you use those`,
    renewClient: (name) =>
      `give the client the present files of the Secret ${set}-client-${name}, which the rollout renews`,
    issueClient: `run ${upgrade} --set clients.NAME=ROLE, and mount the Secret ${set}-client-NAME`,
    renewLicense: `run ${license}, or update your licenseSecret`,
    changeTier: (tier, licenseFile) =>
      `run ${upgrade} --set tier=${shellWord(tier)}${licenseFile === undefined ? '' : ` --set-file license=${licenseFile}`}`,
    inspect: `run ${kubectl} logs ${pod} to see whether the node runs, or what it waits for`,
    start: (name) => `run ${kubectl} describe pod ${name} to see whether it starts`,
    enable: (setting) => `run ${upgrade} --set config.${setting}=true`,
    addMember: `run ${upgrade} --set replicas=COUNT`,
    replaceMember: empty,
    admit: `${rollout} added it`,
    retire: empty(),
    rejoin: ({ name } = {}) => empty(name),
    joinOther: empty,
    // The survivor becomes the only member, and the rollout adds the others.
    recover: (survivor, flags = '') =>
      `run ${kubectl} exec ${survivor} -- sh /settings/recover.sh --force-new-cluster ${flags.replace(/--members \S+/, '')}`.trim(),
    rebuild: (mechanism) =>
      `make sure that FILE is outside the pods, and run helm uninstall RELEASE --namespace ${namespace} --wait && ${kubectl} delete pvc,configmap --selector app.kubernetes.io/name=hypersync,app.kubernetes.io/instance=${set}. Install the chart again with mechanism=${mechanism}, which restores the newest backup in any backups.to. To take FILE instead, also set restore.backup=none, and run ${kubectl} exec -i ${pod} -- sh -c 'cat >/tmp/backup && hypersync snapshot restore /tmp/backup --exact && rm /tmp/backup' <FILE`,
    installer: installerSteps({
      license,
      upgrade: `${upgrade} --set revision=NEXT`,
      tier: `${upgrade} --set tier=$1`,
      rollback: `helm rollback RELEASE --namespace ${namespace}`,
    }),
  };
}
