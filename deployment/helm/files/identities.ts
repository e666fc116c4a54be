/** @file Reads the pods' identities from their Secrets, and keeps the generated ones up to date. */
import { accessList, Issuer, renewAuthority } from './issuer.ts';
import { decodeSecret, ensure, find, namespace, update, type DataObject, type Entries } from './kubernetes.ts';
import { labelsOf, sha256, type Member, type Settings } from './record.ts';
import { publicKeyInfo } from './x509.ts';

export interface Credentials {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

export interface Identity {
  readonly member: Member;
  readonly credentials: Credentials;
  /** Covers the files that take effect only in a new pod. prepare.sh computes it too. */
  readonly startDigest: string;
}

export interface Identities {
  readonly byPod: ReadonlyMap<string, Identity>;
  /** Changes whenever one of their files does. */
  readonly version: string;
}

const ED25519_KEY_BYTES = 32;

const findSecret = (name: string): Promise<DataObject | null> => find('secrets', name);

/** @param isFounded Whether the members have keys already, for which new ones would be no substitute. */
export async function syncIdentities(
  settings: Settings,
  pods: readonly string[],
  isFounded: boolean,
): Promise<Identities> {
  const { name, identitiesSecret, licenseSecret } = settings;
  const provided = await findSecret(identitiesSecret);
  const license = licenseSecret === '' ? null : await findSecret(licenseSecret);
  const issued = settings.usesCertManager ? await readIssued(pods) : {};
  const isProvided = !settings.mayGenerate || provided?.data?.[`${name}-0.node.yaml`] !== undefined;
  const own = isProvided ? decodeSecret(provided) : await generate(settings, pods, isFounded, issued);
  const files = { ...own, ...issued };

  const byPod = new Map<string, Identity>();
  for (const id of pods) {
    const [ca, cert, key, signing] = ['ca.crt', 'node.crt', 'node.key', 'signing.key'].map(
      (one) => files[`${id}.${one}`],
    );
    if (!ca || !cert || !key || !signing) continue;
    const readAtStart = [isProvided ? provided?.data?.[`${id}.node.yaml`] : '', license?.data?.['license.jwt']];
    byPod.set(id, {
      member: { id, address: `${id}.${name}-peers:7000`, weight: 1, publicKey: publicKeyOf(id, signing) },
      credentials: { ca, cert, key },
      startDigest: sha256(Buffer.concat(readAtStart.map((file = '') => Buffer.from(file, 'base64')))),
    });
  }
  return { byPod, version: sha256(JSON.stringify(files)) };
}

function publicKeyOf(pod: string, signingKey: string): string {
  try {
    return publicKeyInfo(signingKey).subarray(-ED25519_KEY_BYTES).toString('hex');
  } catch (cause) {
    throw new Error(`${pod}.signing.key in the identities Secret is not a private key in PEM format.`, { cause });
  }
}

/** Returns what cert-manager has issued, under the keys of an identities Secret. */
async function readIssued(pods: readonly string[]): Promise<Entries> {
  const files: Record<string, string> = {};
  for (const pod of pods) {
    const secret = decodeSecret(await findSecret(`${pod}-tls`));
    for (const key of ['ca.crt', 'tls.crt', 'tls.key'])
      if (secret[key]) files[`${pod}.${key.replace('tls', 'node')}`] = secret[key];
  }
  return files;
}

async function generate(
  settings: Settings,
  pods: readonly string[],
  isFounded: boolean,
  issued: Entries,
): Promise<Entries> {
  const { name } = settings;
  if (isFounded && (await findSecret(`${name}-members`)) === null) return {};
  const now = Date.now();
  const authority = await rewrite(name, 'authority', (present) => renewAuthority(present, now));
  const issuer = new Issuer(authority, settings, now);
  const ca = issued[`${name}-0.ca.crt`] ?? authority['tls.crt']!;

  const clients = new Map<string, Entries>();
  for (const [client, role] of Object.entries(settings.clients)) {
    const renew = (present: Entries): Entries => ({ ...issuer.client(client, role, present), 'ca.crt': ca });
    clients.set(client, await rewrite(name, `client-${client}`, renew));
  }
  return rewrite(name, 'members', (present) => ({
    ...Object.fromEntries(pods.flatMap((pod) => Object.entries(issuer.member(pod, namespace(), present)))),
    ...accessList(clients, present),
  }));
}

/** Sets keys of the Secret `<name>-<suffix>`, and leaves its others. A concurrent change makes it fail. */
async function rewrite(name: string, suffix: string, change: (present: Entries) => Entries): Promise<Entries> {
  const secret = await ensure('secrets', `${name}-${suffix}`, labelsOf(name));
  if (secret.metadata.labels?.['app.kubernetes.io/name'] !== 'hypersync')
    throw new Error(`The Secret ${name}-${suffix} belongs to another application. Set fullnameOverride.`);
  const present = decodeSecret(secret);
  const wanted = change(present);
  if (Object.entries(wanted).some(([key, value]) => present[key] !== value))
    await update('secrets', secret.metadata, { stringData: wanted });
  return wanted;
}
