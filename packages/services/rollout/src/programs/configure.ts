/**
 * @file Runs before each start of a node. It writes the cluster file and, for generated identities, `node.yaml`. It
 * prints whether the node may only join.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { ordinalOf, RECORD_KEY, sha256, type ClusterRecord, type Member } from '../record.ts';

/** The chart's values for the node. */
interface NodeValues {
  readonly name: string;
  readonly tier: string;
  /** The domain of the pods' full DNS names. */
  readonly domain: string;
  readonly config: { readonly protocol?: { readonly config?: object }; readonly security?: object };
}

/** The exit code of sysexits.h for a wrong configuration. */
const EX_CONFIG = 78;
const HOME = '/run/hypersync';
const pod = requiredVariable('POD_NAME');
const uid = requiredVariable('POD_UID');
const dataDir = requiredVariable('CONSENSUS_DATA_DIR');
// The chart renders this file from values that Helm has validated against values.schema.json.
const values = JSON.parse(readFileSync('/settings/node.json', 'utf8')) as NodeValues;

/** Returns a variable that the chart sets. Without it, the pod cannot tell whether it may found a cluster. */
function requiredVariable(name: string): string {
  const value = process.env[name];
  if (value !== undefined && value !== '') return value;
  console.error(`error: ${name} is not set. Remove the patch that takes this variable from the chart's pod.`);
  return process.exit(EX_CONFIG);
}

const readIfThere = (path: string): string | null => (existsSync(path) ? readFileSync(path, 'utf8') : null);

/**
 * Waits for the record of the cluster. A node with data starts without the rollout. A node without data needs a record
 * that is no older than its pod, so that it cannot found a second cluster.
 */
async function awaitRecord(): Promise<ClusterRecord | null> {
  const hasData = globSync(`${dataDir}/epochs/*`).length > 0;
  for (let attempt = 0; ; attempt++) {
    const text = readIfThere(`/record/${RECORD_KEY}`);
    const record = text === null ? null : (JSON.parse(text) as ClusterRecord);
    const isCurrent = text !== null && readIfThere('/record/digest') === sha256(text);
    if (hasData || (isCurrent && (record!.founded !== null || record!.founders[pod] === uid))) return record;
    if (attempt === 10)
      console.error(`This pod has no data, and waits. See kubectl logs deployment/${values.name}-rollout.`);
    await sleep(200);
  }
}

/** Chooses a mechanism as `hypersync init` does. One without linearizable reads must be chosen by name. */
function recommend(size: number): string {
  for (const consistency of ['order', 'linearizable']) {
    const needs = [`--nodes=${size}`, `--failures=${size > 2 ? 1 : 0}`, `--consistency=${consistency}`];
    const answer = execFileSync('hypersync', ['recommend', `--tier=${values.tier}`, ...needs, '--output=json'], {
      encoding: 'utf8',
      stdio: 'pipe',
    });
    const { mechanisms } = JSON.parse(answer) as { mechanisms: readonly { mechanism: string; fits: boolean }[] };
    const best = mechanisms.find(({ fits }) => fits);
    if (best !== undefined) return best.mechanism;
  }
  console.error(
    `error: The tier ${values.tier} has no mechanism with linearizable reads for ${size} members. Change replicas or tier, or set mechanism.`,
  );
  return process.exit(EX_CONFIG);
}

/**
 * Returns a node's peers. A founder knows the other founders. A new member knows the present members and the pods that
 * are added before it.
 */
function peersOf({ founders, founded, candidates }: ClusterRecord, founds: boolean): readonly Member[] {
  if (founds || founded === null) return candidates.filter(({ id }) => id in founders);
  const earlier = candidates.filter(({ id }) => ordinalOf(values.name, id)! <= ordinalOf(values.name, pod)!);
  const members = founded.members.map((member) => candidates.find(({ id }) => id === member.id) ?? member);
  return [...new Set([...members, ...earlier])];
}

function configurationOf(record: ClusterRecord | null, founds: boolean): object {
  const { config, name, domain } = values;
  const peers = record === null ? [] : peersOf(record, founds);
  const type = record?.founded?.mechanism || record?.mechanism || recommend(Math.max(1, peers.length));
  const files = { cert_file: 'node.crt', key_file: 'node.key', ca_file: 'ca.crt', signing_key_file: 'signing.key' };
  return {
    ...(process.env['CONSENSUS_ETCD_ADDRESS'] !== undefined && { etcd_advertised_address: `${pod}.${domain}:2379` }),
    ...config,
    node_id: pod,
    bind_address: '[::]:7000',
    client_address: '[::]:7100',
    peers: peers.map(({ id, address, publicKey }) => ({
      id,
      address: address || `${id}.${name}-peers:7000`,
      public_key: publicKey || undefined,
    })),
    // The mechanism's settings count only at the founding. After a migration, they would be invalid for the new
    // mechanism.
    protocol: { ...config.protocol, type, config: founds ? config.protocol?.config : undefined },
    security: { ...config.security, ...files },
  };
}

const record = await awaitRecord();
const founded = record?.founded ?? null;
const clusterFile = `${HOME}/cluster.json`;
const founds = record?.founders[pod] === uid && (founded?.epoch ?? 1) <= 1 && !existsSync(clusterFile);
// A member that lost its data learns its cluster from this file. The field `incarnation` is the storage ID.
if (!founds && founded?.clusterId != null && founded.members.some(({ id }) => id === pod))
  writeFileSync(clusterFile, JSON.stringify({ ...founded, incarnation: '' }));
if (!existsSync('/settings/node.yaml'))
  writeFileSync(`${HOME}/node.yaml`, JSON.stringify({ consensus: configurationOf(record, founds) }, null, 2));
console.log(founds ? 'founds' : 'joins');
