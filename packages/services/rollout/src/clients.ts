/** @file What an application finds in a client's Secret, and the copies of that Secret in other namespaces. */
import { X509Certificate } from 'node:crypto';
import { HttpError, messageOf } from './https.ts';
import { call, namespace, type DataObject, type Entries } from './kubernetes.ts';
import { writeSecret } from './owned.ts';
import { ordinalOf, type Settings } from './record.ts';

/** The keys that follow from the settings and from the other keys. */
const DERIVED = ['addresses', 'rest-url', 'etcd-endpoints', 'client.crt', 'client.key'];

/** The problems with copies that are in the log already. */
let reported: readonly string[] = [];

/**
 * Returns the keys of a client's Secret that say where the cluster is.
 *
 * The library gets every member, because under a Byzantine mechanism it must hear from several. It gets the Service
 * too, through which a running application reaches the members that are added later.
 */
export function addressesOf(
  { name, clusterDomain, secrets }: Settings,
  home: string,
  pods: readonly string[],
): Entries {
  const domain = `${home}.svc.${clusterDomain}`;
  const service = `${secrets?.service ?? `${name}-peers`}.${domain}`;
  const members = pods
    .toSorted((a, b) => ordinalOf(name, a)! - ordinalOf(name, b)!)
    .map((pod) => `${pod}.${name}-peers.${domain}`);
  return {
    addresses: [service, ...members].map((host) => `${host}:7100`).join(),
    'rest-url': `https://${service}:8443`,
    ...(secrets?.hasEtcd === true && { 'etcd-endpoints': `https://${service}:2379` }),
  };
}

/**
 * Adds the addresses to a client's credentials, and the certificate under the names that the library reads. Nodes with
 * cert-manager's CA would refuse that certificate. It is then left out, so that the library uses the token.
 */
export function clientFiles(credentials: Entries, addresses: Entries): Entries {
  const { 'ca.crt': bundle = '', 'tls.crt': certificate = '', 'tls.key': key = '' } = credentials;
  const authorities = bundle.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  const isTrusted = authorities.some((ca) =>
    new X509Certificate(certificate).verify(new X509Certificate(ca).publicKey),
  );
  return {
    ...Object.fromEntries(Object.entries(credentials).filter(([file]) => !DERIVED.includes(file))),
    ...addresses,
    ...(isTrusted && { 'client.crt': certificate, 'client.key': key }),
  };
}

/**
 * Fills the empty Secrets that templates/clients.yaml puts into the applications' namespaces. A failure is logged and
 * not thrown, because what happens to such a namespace must not stop the cluster's rollout.
 *
 * @param contents The content of each client's Secret.
 */
export async function copyToNamespaces(settings: Settings, contents: ReadonlyMap<string, Entries>): Promise<void> {
  const copies = [...contents].flatMap(([client, content]) =>
    (settings.secrets?.clients[client]?.namespaces ?? []).map((target) =>
      copy(`${settings.name}-client-${client}.${namespace()}`, target, content),
    ),
  );
  const problems = (await Promise.all(copies)).filter((problem) => problem !== null);
  for (const problem of problems) if (!reported.includes(problem)) process.stdout.write(`${problem}\n`);
  reported = problems;
}

/** Returns why the copy could not be written, or null. */
async function copy(name: string, target: string, content: Entries): Promise<string | null> {
  const resource = { kind: 'secrets', namespace: target } as const;
  try {
    await writeSecret(resource, await call<DataObject>('GET', resource, `/${name}`), content);
    return null;
  } catch (thrown) {
    const isMissing = thrown instanceof HttpError && [403, 404].includes(thrown.status);
    const remedy = isMissing ? ' If it is missing, apply the chart again once that namespace exists.' : '';
    return `Cannot update the Secret ${name} in the namespace ${target} (${messageOf(thrown)}).${remedy}`;
  }
}
