/** @file Restores a backup into the cluster of an application, whose members start a new epoch from it. */
import { randomUUID } from 'node:crypto';
import type { Client } from '@hypersync/client';
import type { SnapshotPart, SnapshotReceipt } from '@hypersync/kv-model';
import { usageError, type Context } from '../context.ts';
import { authorizersOf, type AuthorizerFlags } from '../remote/authorizers.ts';
import { withClient } from '../remote/client.ts';
import { namedApis, ownNode } from '../remote/endpoints.ts';
import type { Remote } from '../remote/remote.ts';
import { plain } from '../report.ts';
import type { SnapshotResult } from './file.ts';
import { partsOf } from './import-state.ts';
import { restoreRevocations } from './restore-revocations.ts';
import { restoreSecurity, type SecurityFlags } from './restore-security.ts';
import { restoreAskersOf, type Restorable } from './restore.ts';

/** The time that the members get for each byte, to fetch and load it. It is that of a link with 8 Mbit/s. */
const MS_PER_BYTE = 1 / 1000;

export interface ApplicationFlags extends SecurityFlags, AuthorizerFlags {}

type Send = (part: SnapshotPart) => Promise<SnapshotReceipt>;

/**
 * Sends the file to every member that must be asked, and then asks them all at once.
 *
 * @param words The command that the operator has given, for the advice to repeat it on other hosts.
 */
export async function restoreApplication(
  context: Context,
  flags: ApplicationFlags,
  source: Restorable,
  words: readonly string[],
): Promise<SnapshotResult> {
  const hasApi =
    namedApis(context, flags) !== null || (flags.clients === undefined && ownNode(context, flags)?.apiAddress != null);
  if (!hasApi)
    return withClient(context, flags, async (client) => {
      await requireOneIsEnough(client);
      return restoreThrough(context, flags, source, [(part) => client.restore(part)]);
    });
  const { security, allowWeaker, force } = flags;
  const remotes = await authorizersOf(context, flags, { words, flags: { security, allowWeaker, force } });
  const extraMs = 60_000 + source.survey.bytes * MS_PER_BYTE;
  return restoreThrough(
    context,
    flags,
    source,
    remotes.map((remote) => overRest(remote.withExtraTime(extraMs))),
  );
}

async function requireOneIsEnough(client: Client): Promise<void> {
  const askers = await restoreAskersOf(client);
  if (askers !== null && askers > 1)
    throw usageError(
      `${askers} members must each receive this restore, through their REST APIs. Nothing was restored.`,
      'Name their APIs with --api URL,URL.',
    );
}

function overRest(remote: Remote): Send {
  return ({ data, ...part }) =>
    remote.call('restoreSnapshot', { body: { ...part, data: { base64: Buffer.from(data).toString('base64') } } });
}

async function restoreThrough(
  context: Context,
  flags: ApplicationFlags,
  source: Restorable,
  members: readonly Send[],
): Promise<SnapshotResult> {
  const { report } = context;
  const common = { id: randomUUID(), exact: true, allowWeaker: flags.allowWeaker === true };
  let offset = 0;
  const send = async (data: Uint8Array, more: boolean): Promise<SnapshotReceipt> => {
    const [receipt] = await Promise.all(members.map((member) => member({ ...common, offset, data, more })));
    offset += data.length;
    return receipt!;
  };
  for await (const data of partsOf(context, source)) await send(data, true);
  // The members check the backup before the security settings change, which cannot be taken back.
  if ((source.head.security ?? source.head.credentials) !== undefined) await send(new Uint8Array(), true);
  const security = await restoreSecurity(context, flags, source);
  await restoreRevocations(context, flags, source);
  // `restoreSecurity` has judged the settings that the node would take for lost.
  common.allowWeaker ||= security !== 'absent';
  const { savedTo, unchecked = [] } = await send(new Uint8Array(), false).catch((thrown: unknown) => {
    if (security === 'restored')
      report.note('The security settings of the backup stay in force, although the restore of its state has failed.');
    throw thrown;
  });
  for (const id of unchecked)
    report.warn(
      `Node "${id}" is unreachable, so its code was not checked. It takes the restored state when it returns, provided that it has the backup's version of the rules.`,
    );
  if (savedTo !== undefined)
    report.note(
      plain(
        `Each member that took part has saved the state that was replaced, as in ${savedTo}. Delete it if it is not needed.`,
      ),
    );
  return { ...source, outcome: 'was restored', fields: { exact: true, atomic: true, security, savedTo } };
}
