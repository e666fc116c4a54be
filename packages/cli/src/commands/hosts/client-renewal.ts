/** @file `hypersync clients renew`, which runs on an application's host and needs only the client's directory. */
import { X509Certificate } from 'node:crypto';
import {
  closeSync,
  existsSync,
  fchmodSync,
  fchownSync,
  fsyncSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { cannotWrite, codes, HyperSyncError, isHyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { flushSync } from '@hypersync/base/durable-write';
import { IssuerClient } from '@hypersync/base/enrollment';
import { decode, list, record, text } from '@hypersync/base/shape';
import { requestClientRenewal, type ClientRenewAnswer } from '@hypersync/enrollment';
import { readCertificates, readPrivateKey } from '@hypersync/network/issuing';
import { absolute, usageError, type Context } from '../../context.ts';
import { plain } from '../../report.ts';
import { addressFlag, checkCaHash, ISSUER_PORT } from './flags.ts';

export interface ClientRenewFlags {
  readonly now?: boolean;
  readonly issuer?: string;
  readonly caHash?: string;
}

/** The file beside a client's credentials that says where its issuer may be. */
export const ISSUERS_FILE = 'issuers.json';

const ISSUERS = record<{ addresses: readonly string[] }>({ addresses: list(text) });

/** Returns the content of the file that tells a client where to renew its certificate. */
export const issuersText = (addresses: readonly string[]): string => `${JSON.stringify({ addresses }, null, 2)}\n`;

/** Runs `clients renew`, which renews the certificate in a client's directory if that is due. */
export async function renewClient(
  { environment, report }: Context,
  flags: ClientRenewFlags,
  named: string,
): Promise<number> {
  checkCaHash(flags.caHash);
  const folder = absolute(environment, named);
  const { key, ...before } = readClient(folder);
  const { interrupted: signal, clock } = environment;
  const { validToDate } = new X509Certificate(before.authorities);
  if (flags.caHash === undefined && validToDate.getTime() < clock.now())
    throw new HyperSyncError(
      codes.invalidCredentials,
      `The CA in ${folder}/ca.crt expired at ${validToDate.toISOString()}.`,
      {
        hint: "Run sudo hypersync issuer status on the issuer's host, which prints the steps to a new CA, and the flags for this command.",
      },
    );
  const { address, answer } = await askFirst(addressesOf(folder, flags), async (candidate) => {
    const issuer =
      flags.caHash === undefined
        ? new IssuerClient(candidate, before.authorities, signal)
        : await IssuerClient.pinned(candidate, flags.caHash, signal);
    return requestClientRenewal(issuer, { ...before, isForced: flags.now === true }, key);
  });

  const after = { authorities: answer.authorities, certificate: answer.certificate ?? before.certificate };
  // The key stays and the CAs come first, so the files fit together at every moment.
  replace(folder, 'ca.crt', after.authorities);
  replace(folder, 'client.crt', after.certificate);
  replace(folder, ISSUERS_FILE, issuersText([...new Set([address, ...answer.issuers])]));
  const renewed = answer.certificate !== null;
  // The issuer counts only what a client reports to have in its files.
  if (renewed)
    await requestClientRenewal(
      new IssuerClient(address, after.authorities, signal),
      { ...after, isForced: false },
      key,
    );

  const { name, usesOldCa, isTemporary } = answer;
  const expires = new X509Certificate(after.certificate).validToDate.toISOString();
  const changed = renewed || after.authorities !== before.authorities;
  const lines = [
    `The client "${name}" ${renewed ? 'has a new certificate' : 'keeps its certificate'}, which is valid until ${expires}.`,
    ...(isTemporary ? ['It was issued with --temporary, so that date does not change.'] : []),
    ...(usesOldCa ? ['It gets one from the new CA when this command runs again after all members trust that CA.'] : []),
  ];
  report.result(
    { schemaVersion: 1, kind: 'client-renewal', name, renewed, changed, expires },
    lines.map(plain).join('\n'),
  );
  return 0;
}

/** @throws HS-1004 or HS-2202 if a file is missing or damaged, or the key is not that of the certificate. */
function readClient(folder: string): Readonly<Record<'authorities' | 'certificate' | 'key', string>> {
  if (existsSync(folder) && !statSync(folder).isDirectory())
    throw usageError(`${folder} is not a directory.`, 'Name the directory that has ca.crt, client.crt and client.key.');
  const read = (name: string): { pem: string; source: string } => {
    const source = `${folder}/${name}`;
    return { pem: readUserText(source, LIMITS.keyFileBytes), source };
  };
  const [ca, certificate, key] = [read('ca.crt'), read('client.crt'), read('client.key')];
  readCertificates(ca);
  if (!readCertificates(certificate)[0].checkPrivateKey(readPrivateKey(key)))
    throw new HyperSyncError(codes.invalidCredentials, `${key.source} is not the key of ${certificate.source}.`, {
      hint: 'Use the files that one hypersync clients issue has written.',
    });
  return { authorities: ca.pem, certificate: certificate.pem, key: key.pem };
}

function addressesOf(folder: string, { issuer }: ClientRenewFlags): readonly string[] {
  if (issuer !== undefined) return [addressFlag(issuer, ISSUER_PORT, '--issuer')];
  const path = `${folder}/${ISSUERS_FILE}`;
  const content = existsSync(path) ? readUserText(path, LIMITS.keyFileBytes) : '';
  const addresses = decode(Buffer.from(content), ISSUERS)?.addresses ?? [];
  if (addresses.length > 0) return addresses;
  throw usageError(
    `${folder} has no usable ${ISSUERS_FILE}, which says where the issuer is.`,
    "Pass --issuer HOST once. sudo hypersync issuer status on the issuer's host prints its address.",
  );
}

/** Tries the addresses in turn. Only a server with a certificate of the issuer gets a request. */
async function askFirst(
  addresses: readonly string[],
  ask: (address: string) => Promise<ClientRenewAnswer>,
): Promise<{ readonly address: string; readonly answer: ClientRenewAnswer }> {
  const errors: HyperSyncError[] = [];
  for (const address of addresses) {
    try {
      return { address, answer: await ask(address) };
    } catch (thrown) {
      if (!isHyperSyncError(thrown) || (thrown.code !== codes.issuerUnreachable && thrown.code !== codes.wrongCluster))
        throw thrown;
      errors.push(thrown);
    }
  }
  const { code, message } = errors.find((error) => error.code === codes.wrongCluster) ?? errors[0]!;
  throw new HyperSyncError(code, message, {
    hint: 'If the issuer has moved or has a new CA, pass --issuer and --ca-hash as sudo hypersync issuer status prints them on its host. Otherwise check that this host may connect to that port.',
  });
}

/** Replaces a file atomically. It keeps its mode and owner, so the application can read what root's timer writes. */
function replace(folder: string, name: string, content: string): void {
  const [path, temporary] = [`${folder}/${name}`, `${folder}/${name}.${process.pid}.new`];
  if (existsSync(path) && readUserText(path, LIMITS.keyFileBytes) === content) return;
  try {
    const { uid, gid, mode } = statSync(existsSync(path) ? path : `${folder}/client.crt`);
    using cleanup = new DisposableStack();
    cleanup.defer(() => rmSync(temporary, { force: true }));
    const file = cleanup.adopt(openSync(temporary, 'wx', 0o600), closeSync);
    writeFileSync(file, content);
    if (process.geteuid?.() === 0) fchownSync(file, uid, gid);
    else if (process.getgroups?.().includes(gid) === true) fchownSync(file, -1, gid);
    fchmodSync(file, mode & 0o666);
    fsyncSync(file);
    renameSync(temporary, path);
    flushSync(folder);
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}
