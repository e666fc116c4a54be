/** @file Connects the personal data of the compliance package to a running node. */
import { codes, HyperSyncError, toUtf8, LIMITS } from '@hypersync/base';
import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { PersonalDataService, type RecordStore, type StoredRecord } from '@hypersync/compliance/personal-data';
import type { AuditLog, Epoch, Log, Node } from '@hypersync/host';
import { keyAfter, prefixRange, type KeyEntry } from '@hypersync/kv-model';
import { WatchFeed } from './change-feed.ts';

/** How long a lagging member waits to enter the current epoch before it checks the next epoch. */
const CATCH_UP_MS = 1000;

const onDistrustFailed = backgroundErrorHandler('Destroying the data keys, or marking them as incomplete');

export interface PersonalDataDeps {
  /** The directory of this node's key file. */
  readonly directory: string;
  /** @internal */
  readonly audit?: Pick<AuditLog, 'note'> | undefined;
  readonly log?: Pick<Log, 'warn'> | undefined;
}

const PERSONAL_DATA_DEPS: OptionRules<PersonalDataDeps> = { directory: 'string', audit: 'object?', log: 'object?' };

/**
 * Starts the personal data service, which keeps the data keys on a node. Every member must run it. Close the service
 * before the node stops. Closing detaches the service from the node, so that it can be opened again.
 *
 * @throws HS-2663 if the key file is unusable.
 */
export async function openPersonalData(node: Node, deps: PersonalDataDeps): Promise<PersonalDataService> {
  checkOptions('openPersonalData', deps, PERSONAL_DATA_DEPS);
  const { directory, audit, log } = deps;
  const service = await PersonalDataService.open({
    directory,
    store: recordStoreOf(node),
    members: {
      self: node.id,
      ids: () => {
        if (node.ended !== null) throw node.ended;
        return node.epoch.members.map(({ id }) => id);
      },
      call: (member, request) => node.personalData.call(member, request),
    },
    // A node that only presumes its removal may be set up wrongly, and may hold the last copy of a key.
    isRemoved: () => node.ended?.code === codes.nodeNotInCluster && node.ended.details['planned'] === true,
    onExpiry: (keyIds) => audit?.note({ by: 'node', event: 'personal-data.expired', facts: { keyIds } }),
    onRepair: (file) =>
      log?.warn({ event: 'personal-data.repaired', file }, `${file} was damaged, and has been rewritten from memory.`),
    onError: ({ code, message }) =>
      log?.warn({ event: 'personal-data.delayed', code }, `The maintenance of personal data is delayed. ${message}`),
  });
  service.onClose(node.personalData.attach(service));
  service.onClose(node.epochChecks.add((next) => prepareForEpoch(node, service, next)));
  // The key file of a member that rejoins may be as outdated as its log was.
  const distrustKeys = (): Promise<void> =>
    node.identity.waiting === null ? service.destroyKeysIfRemoved() : service.prepareToJoin();
  service.onClose(
    node.onLifecycle(({ type }) => void (type === 'node-failed' && distrustKeys().catch(onDistrustFailed))),
  );
  await distrustKeys().catch(onDistrustFailed);
  service.start();
  return service;
}

/**
 * Prepares the data keys for the members of the next epoch.
 * @throws HS-2667 if this node stays a member, and the data keys would have no majority in the next epoch.
 */
async function prepareForEpoch(node: Node, service: PersonalDataService, { number, members }: Epoch): Promise<void> {
  const next = members.map(({ id }) => id);
  if (!next.includes(node.id)) return;
  if (!node.isMember) return service.prepareToJoin();
  // A member that lags does not know the current members, and leaves the judgement to the others.
  if (!(await node.until(() => node.epoch.number >= number - 1, CATCH_UP_MS))) return;
  const unreachable = node.peers.filter(({ connected, suspected }) => !connected || suspected).map(({ id }) => id);
  await service.prepareMemberChange({ next, unreachable });
}

function recordStoreOf(node: Node): RecordStore {
  const { store } = node;
  const checkAvailable = (): void => {
    node.requireRaised();
    if (store.isAvailable) return;
    const message = 'Personal data needs the built-in store, under a total-order mechanism.';
    const hint = 'Migrate with hypersync migrate start --to raft.';
    throw new HyperSyncError(codes.unsupportedOperation, message, { hint });
  };
  return {
    checkAvailable,
    get: async (key) => {
      checkAvailable();
      return (await store.execute({ type: 'range', key: toUtf8(key) })).entries.map(recordOf)[0];
    },
    list: async (prefix, { after, keysOnly, local }) => {
      checkAvailable();
      const { key: first, end } = prefixRange(toUtf8(prefix));
      const key = after < prefix ? first : keyAfter(toUtf8(after));
      if (Buffer.compare(key, end!) >= 0) return { records: [], more: false };
      const request = { type: 'range', key, end, keysOnly } as const;
      const { entries, more } = await (local === true ? store.readLocal(request) : store.execute(request));
      return { records: entries.map(recordOf), more };
    },
    follow: (prefix) => new WatchFeed(node, prefix),
    put: async (key, value, replaced) => {
      const deletes = replaced.map((other) => ({ type: 'delete', key: toUtf8(other) }) as const);
      const success = [{ type: 'put', key: toUtf8(key), value } as const, ...deletes];
      await store.execute({ type: 'txn', compare: [], success, failure: [] });
    },
    deletePrefix: async (prefix) => {
      const request = { type: 'delete', ...prefixRange(toUtf8(prefix)), limit: LIMITS.deleteKeys } as const;
      for (let total = 0; ;) {
        const { deleted, more } = await store.execute(request);
        total += deleted;
        if (!more) return total;
      }
    },
  };
}

function recordOf({ key, value, modRevision }: KeyEntry): StoredRecord {
  return { key: Buffer.from(key).toString(), value, revision: modRevision };
}
