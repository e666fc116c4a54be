/** @file Reads the pods' keys and certificates from their Secrets, and keeps the generated ones up to date. */
import { codes, HyperSyncError } from '@hypersync/base';
import { addressesOf, clientFiles, copyToNamespaces } from './clients.ts';
import { accessList, Issuer, publicKeyInfo, renewAuthority, revokedIn, withoutMembers } from './issuer.ts';
import { decodeSecret, find, namespace, type DataObject, type Entries } from './kubernetes.ts';
import { openSecret, type OpenSecret } from './owned.ts';
import { sha256, type Member, type Settings } from './record.ts';

/** A pod's TLS files, in PEM. */
export interface Credentials {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** What one pod's Secrets say about it. */
export interface Identity {
  readonly member: Member;
  readonly credentials: Credentials;
  /** The digest of the files that take effect only in a new pod. prepare.sh computes the same digest. */
  readonly startDigest: string;
}

/** The license in a Secret. */
export interface SecretLicense {
  readonly secret: string;
  /** The content of `license.jwt`. */
  readonly bytes: Uint8Array;
}

/** The identities of all pods. */
export interface Identities {
  readonly byPod: ReadonlyMap<string, Identity>;
  /** Null if the chart has no license. */
  readonly license: SecretLicense | null;
  /** A digest that changes whenever one of the pods' files does. */
  readonly version: string;
  /** The pods that have generated keys, including those that are gone. */
  readonly generated: readonly string[];
  /**
   * The record of credentials: the token file and the digests of the clients' keys. The ConfigMap keeps a copy, because
   * a Secret may be restored from an old backup.
   */
  readonly access: Entries;
}

/** Which identities to read or generate. */
export interface IdentityRequest {
  /** The pods that the StatefulSet asks for. Only they get new keys. */
  readonly wanted: readonly string[];
  /** The wanted pods, and the pods that are still stopping. */
  readonly pods: readonly string[];
  /**
   * Whether the cluster is founded. Its members then have keys already, and newly generated keys could not replace
   * them.
   */
  readonly isFounded: boolean;
  /** The copies of the record of credentials outside the Secret. */
  readonly copies: readonly Entries[];
}

const ED25519_KEY_BYTES = 32;

const findSecret = (name: string): Promise<DataObject | null> => find('secrets', name);

/** Returns the pods' identities. Unless the operator provides them, it first generates or renews what is due. */
export async function syncIdentities(settings: Settings, request: IdentityRequest): Promise<Identities> {
  const { pods } = request;
  const { name, identitiesSecret, licenseSecret } = settings;
  const provided = await findSecret(identitiesSecret);
  const encoded = licenseSecret === '' ? null : ((await findSecret(licenseSecret))?.data?.['license.jwt'] ?? '');
  const license = encoded === null ? null : { secret: licenseSecret, bytes: Buffer.from(encoded, 'base64') };
  const issued = settings.usesCertManager ? await readIssued(pods) : {};
  const isProvided = !settings.mayGenerate || provided?.data?.[`${name}-0.node.yaml`] !== undefined;
  if (isProvided) checkNoClients(settings);
  const { secret = {}, access = {} } = (isProvided ? null : await generate(settings, request, issued)) ?? {};
  const files = { ...(isProvided ? decodeSecret(provided) : secret), ...issued };

  const byPod = new Map<string, Identity>();
  for (const id of pods) {
    const [ca, cert, key, signing] = ['ca.crt', 'node.crt', 'node.key', 'signing.key'].map(
      (one) => files[`${id}.${one}`],
    );
    if (!ca || !cert || !key || !signing) continue;
    const readAtStart = (isProvided ? provided?.data?.[`${id}.node.yaml`] : undefined) ?? '';
    byPod.set(id, {
      member: { id, address: `${id}.${name}-peers:7000`, weight: 1, publicKey: publicKeyOf(id, signing) },
      credentials: { ca, cert, key },
      startDigest: sha256(Buffer.from(readAtStart, 'base64')),
    });
  }
  const generated = podsIn(secret);
  return { byPod, license, version: sha256(JSON.stringify(files) + (encoded ?? '')), generated, access };
}

/** Revokes and deletes the generated keys of these pods. */
export async function revokeMembers(name: string, pods: readonly string[]): Promise<void> {
  const members = await openSecret({ name }, 'members');
  await members.write(withoutMembers(members.present, pods));
}

function publicKeyOf(pod: string, signingKey: string): string {
  try {
    return publicKeyInfo(signingKey).subarray(-ED25519_KEY_BYTES).toString('hex');
  } catch (cause) {
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `${pod}.signing.key in the identities Secret is not a private key in PEM format.`,
      { cause },
    );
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

/**
 * Brings the generated Secrets up to date. Returns null, and generates nothing, if the members' Secret of a founded
 * cluster is lost.
 */
async function generate(
  settings: Settings,
  { wanted, pods, isFounded, copies }: IdentityRequest,
  issued: Entries,
): Promise<Generated | null> {
  const { name } = settings;
  if (isFounded && (await findSecret(`${name}-members`)) === null) return null;
  // All are opened first, so that nothing is issued or revoked if one belongs to somebody else.
  const members = await openSecret(settings, 'members');
  const stored = await openSecret(settings, 'authority');
  const secrets = new Map<string, OpenSecret>();
  for (const client of Object.keys(settings.clients))
    secrets.set(client, await openSecret(settings, `client-${client}`, settings.secrets?.clients[client]));

  const now = Date.now();
  const authority = { ...stored.present, ...renewAuthority(stored.present, now) };
  await stored.write(authority);
  const issuer = new Issuer(authority, settings, now);
  const revoked = revokedIn(members.present, ...copies);
  const clients = new Map<string, Entries>();
  for (const [client, { present }] of secrets)
    clients.set(client, issuer.client(client, settings.clients[client]!, present, revoked));
  const access = accessList(clients, members.present, ...copies);

  const secret = { ...members.present, ...access };
  for (const pod of pods)
    if (wanted.includes(pod) || `${pod}.signing.key` in secret)
      Object.assign(secret, issuer.member(pod, namespace(), secret));

  const ca = issued[`${name}-0.ca.crt`] ?? authority['tls.crt']!;
  const addresses = addressesOf(settings, namespace(), podsIn(secret));
  const contents = new Map<string, Entries>();
  for (const [client, { present, write }] of secrets) {
    contents.set(client, clientFiles({ ...present, ...clients.get(client), 'ca.crt': ca }, addresses));
    await write(contents.get(client)!);
  }
  await members.write(secret);
  await copyToNamespaces(settings, contents);
  return { secret, access };
}

interface Generated {
  /** The content of the members' Secret. */
  readonly secret: Entries;
  readonly access: Entries;
}

/** Returns the pods that have keys in the members' Secret. */
function podsIn(secret: Entries): readonly string[] {
  return Object.keys(secret).flatMap((file) => /^(.+)\.signing\.key$/.exec(file)?.[1] ?? []);
}

/**
 * Refuses clients that the operator's own identities would leave without a Secret. Without a cluster to ask, the chart
 * cannot tell whether the Secret of the default name exists.
 */
function checkNoClients({ identitiesSecret, secrets }: Settings): void {
  const [client] = Object.keys(secrets?.clients ?? {});
  if (client === undefined) return;
  throw new HyperSyncError(
    codes.invalidConfiguration,
    `The Secret ${identitiesSecret} has your own identities, so the chart cannot issue the client ${client}. Remove it from the value clients.`,
  );
}
