/** @file The configuration of the cluster's servers. All paths are those inside the sandbox. */
import { PAUSE_IMAGE } from './image.ts';
import { CNI_PLUGINS } from './programs.ts';
import { NODE_ADDRESS } from './sandbox.ts';

export const API_ADDRESS = `https://${NODE_ADDRESS}:6443`;
export const CONFIG = '/var/lib/cluster';
/** The API server's certificate, which is its own CA. */
export const CERTIFICATE = `${CONFIG}/tls.crt`;
const KEY = `${CONFIG}/tls.key`;
const KUBECONFIG = `${CONFIG}/kubeconfig`;
const POD_NETWORK = '10.244.0.0/24';
const SERVICE_NETWORK = '10.96.0.0/24';
const ADVERTISED_CORES = 16;

const CONTROLLERS = [
  'statefulset',
  'deployment',
  'replicaset',
  'job',
  'cronjob',
  'ttl-after-finished',
  'disruption',
  'endpointslice',
  'namespace',
  'garbagecollector',
  'serviceaccount',
  'root-ca-cert-publisher',
  'resourcequota',
  'persistentvolume-binder',
  'pvc-protection',
  'pv-protection',
  'ephemeral-volume',
];

/** A script that prepares the sandbox for the servers. */
export const PREPARE_NODE = `
  if [ -e /sys/fs/cgroup/cgroup.controllers ] && ! grep -qw cpu /sys/fs/cgroup/cgroup.controllers; then
    echo 'No control group passes on the controllers cpu, memory and pids. In a container, run .ci/delegate-cgroups.'
    exit 1
  fi
  cd ${CONFIG}
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=kubernetes -keyout ${KEY} \\
    -addext subjectAltName=IP:${NODE_ADDRESS},IP:10.96.0.1,DNS:kubernetes.default.svc -out ${CERTIFICATE}
  install -D -m 600 ${KUBECONFIG} ~/.kube/config
  ip route add ${SERVICE_NETWORK} dev node0
  cp /etc/resolv.conf .
  printf 'search default.svc.cluster.local svc.cluster.local cluster.local\\noptions ndots:3\\n' >>/etc/resolv.conf

  # The kubelet insists on these values. It reads them from private files, so the kernel's stay as they are.
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \\
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=$(mktemp)
    echo "\${setting#*=}" >"$file"
    mount -o bind,ro "$file" "/proc/sys/\${setting%=*}"
  done

  # The kubelet counts these folders to learn the node's capacity. Containers mount a sysfs of their own.
  mkdir -p system/cpu/cpu{0..${ADVERTISED_CORES - 1}}
  cp /sys/devices/system/cpu/{online,possible,present} system/cpu
  mount -o bind,ro system /sys/devices/system`;

/** The flags of each server. */
export const SERVERS = {
  etcd: ['--data-dir=/run/etcd', '--heartbeat-interval=500', '--election-timeout=2500'],
  containerd: [`--config=${CONFIG}/containerd.toml`, '--log-level=warn'],
  'kube-apiserver': [
    '--etcd-servers=http://127.0.0.1:2379',
    '--etcd-count-metric-poll-period=0',
    `--bind-address=${NODE_ADDRESS}`,
    `--advertise-address=${NODE_ADDRESS}`,
    `--tls-cert-file=${CERTIFICATE}`,
    `--tls-private-key-file=${KEY}`,
    `--token-auth-file=${CONFIG}/tokens.csv`,
    '--authorization-mode=RBAC',
    `--service-cluster-ip-range=${SERVICE_NETWORK}`,
    '--service-account-issuer=https://kubernetes.default.svc',
    `--service-account-key-file=${CERTIFICATE}`,
    `--service-account-signing-key-file=${KEY}`,
    '--enable-priority-and-fairness=false',
    // No controller runs that would remove the taint of a new node.
    '--disable-admission-plugins=TaintNodesByCondition',
  ],
  'kube-controller-manager': [
    `--kubeconfig=${KUBECONFIG}`,
    '--secure-port=0',
    '--leader-elect=false',
    `--controllers=${CONTROLLERS.join()}`,
    `--root-ca-file=${CERTIFICATE}`,
    `--flex-volume-plugin-dir=${CONFIG}/plugins`,
    '--kube-api-qps=200',
    '--pvclaimbinder-sync-period=5s',
  ],
  'kube-scheduler': [`--kubeconfig=${KUBECONFIG}`, '--secure-port=0', '--leader-elect=false'],
  kubelet: [
    `--kubeconfig=${KUBECONFIG}`,
    `--config=${CONFIG}/kubelet.json`,
    `--node-ip=${NODE_ADDRESS}`,
    '--node-labels=topology.kubernetes.io/zone=a',
    '--housekeeping-interval=60s',
  ],
  'kube-proxy': [
    `--kubeconfig=${KUBECONFIG}`,
    `--cluster-cidr=${POD_NETWORK}`,
    '--iptables-sync-period=10m',
    // Zero leaves each of these as it is.
    '--oom-score-adj=0',
    '--conntrack-max-per-core=0',
    '--conntrack-tcp-timeout-established=0',
    '--conntrack-tcp-timeout-close-wait=0',
  ],
  coredns: ['-conf', `${CONFIG}/Corefile`],
} as const;

const KUBELET = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  // Makes the kubelet tolerate settings and limits that it may not change.
  featureGates: { KubeletInUserNamespace: true },
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
  tlsCertFile: CERTIFICATE,
  tlsPrivateKeyFile: KEY,
  clusterDNS: [NODE_ADDRESS],
  clusterDomain: 'cluster.local',
  resolvConf: `${CONFIG}/resolv.conf`,
  volumePluginDir: `${CONFIG}/plugins`,
  cgroupDriver: 'cgroupfs',
  oomScoreAdj: 0,
  failSwapOn: false,
  // How soon a pod sees a changed Secret or ConfigMap.
  syncFrequency: '10s',
  nodeStatusUpdateFrequency: '60s',
  nodeLeaseDurationSeconds: 600,
  volumeStatsAggPeriod: '1h',
  imageGCHighThresholdPercent: 100,
  evictionHard: { 'memory.available': '10Mi' },
};

/** Pods are routed, because Services on a bridge would need the kernel module br_netfilter. */
const NETWORK = {
  cniVersion: '0.4.0',
  name: 'pods',
  plugins: [{ type: 'ptp', ipam: { type: 'host-local', subnet: POD_NETWORK, routes: [{ dst: '0.0.0.0/0' }] } }],
};

const CONTAINERD = `
  version = 2
  disabled_plugins = ["io.containerd.internal.v1.opt"]
  [plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${PAUSE_IMAGE}"
  restrict_oom_score_adj = true
  disable_apparmor = true
  stats_collect_period = 600
  cni = { bin_dir = ${JSON.stringify(CNI_PLUGINS)}, conf_dir = "${CONFIG}/cni" }`;

/** Returns the files of the folder `CONFIG`, by name. */
export function configFiles(adminToken: string, dnsTtlSeconds: number): Record<string, string> {
  return {
    'tokens.csv': `${adminToken},admin,admin,system:masters\n`,
    kubeconfig: JSON.stringify({
      clusters: [{ name: 'test', cluster: { server: API_ADDRESS, 'certificate-authority': CERTIFICATE } }],
      users: [{ name: 'test', user: { token: adminToken } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
      'current-context': 'test',
    }),
    'kubelet.json': JSON.stringify(KUBELET),
    'cni/pods.conflist': JSON.stringify(NETWORK),
    'containerd.toml': CONTAINERD,
    Corefile: `
      .:53 {
        bind ${NODE_ADDRESS}
        kubernetes cluster.local {
          kubeconfig ${KUBECONFIG} test
          ttl ${dnsTtlSeconds}
        }
        cache ${dnsTtlSeconds}
      }`,
  };
}

export const STORAGE_CLASS = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'local', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: 'kubernetes.io/no-provisioner',
  // Nothing expands a volume, but each has more capacity than a claim asks for.
  allowVolumeExpansion: true,
};

/** Returns a local volume. Unlike a hostPath volume, it gets the pod's fsGroup, as a cloud's disk does. */
export function localVolume(name: string, path: string): object {
  const anyNode = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name },
    spec: {
      storageClassName: STORAGE_CLASS.metadata.name,
      capacity: { storage: '1Ti' },
      accessModes: ['ReadWriteOnce', 'ReadWriteMany', 'ReadOnlyMany'],
      local: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [anyNode] } },
    },
  };
}
