import { followClusterKeys, openAuditLog, type Node } from '@hypersync/host';
import type { Catalog } from '@hypersync/manifest';
import { tlsOptions, type Credentials } from '@hypersync/network';
import { ClientMemory } from '@hypersync/network/server';
import { readBackupStatus } from '../configuration/backup-status.ts';
import { createListenerCheck } from '../security/listener-check.ts';
import { openServer, type ServerConfiguration } from '../server.ts';
import { applicationLog } from './application-log.ts';
import { openEmbeddedSecurity } from './embedded-security.ts';
import type { EmbeddedServeOptions, NodeServices } from './options.ts';

/** Serves a node that an application has started and will stop. If it throws, nothing stays open. */
export async function serveEmbeddedNode(
  node: Node,
  options: EmbeddedServeOptions,
  catalog: Catalog,
): Promise<NodeServices> {
  const { host, clientAddress, apiAddress, credentials, auditDir, backupStatusFile } = options;
  const log = applicationLog(options.log);
  const tokens = options.tokens ?? (credentials === null ? null : []);

  await using opened = new AsyncDisposableStack();
  const audit = auditDir === undefined ? null : await openAuditLog({ directory: auditDir, node: node.id });
  opened.defer(() => audit?.close());
  let inForce = tokens ?? [];
  const isApiOpen = apiAddress !== undefined && (tokens === null || options.isApiOpen === true);
  const security = await openEmbeddedSecurity(node, options.policy, audit, { isApiOpen, tokens: () => inForce });
  opened.defer(() => security.close());
  const check = createListenerCheck(log);
  const trust = (next: Credentials): void => {
    // This throws HS-2202 for invalid credentials.
    tlsOptions(next);
    check.setCredentials(next);
  };
  if (credentials != null) trust(credentials);
  check.setTokens(tokens ?? []);
  opened.defer(followClusterKeys(node, check));

  const backups = () => (backupStatusFile === undefined ? null : readBackupStatus(backupStatusFile));
  const configuration: ServerConfiguration = {
    host,
    catalog,
    memory: new ClientMemory(node.plan),
    api: apiAddress === undefined ? null : { listen: apiAddress, isGuarded: !isApiOpen, backups },
    clients: clientAddress === undefined ? null : { listen: clientAddress },
    etcd: null,
    access: { credentials: credentials ?? null, tokens, check },
    policy: security.policy,
    audit,
    roster: () => ({ self: node.id, members: node.isMember ? node.epoch.members : [] }),
  };
  const server = opened.use(await openServer(configuration, log));
  const { clients } = opened.use(
    await server.serve({ node, personalData: () => options.personalData ?? null, peers: null }),
  );

  const kept = opened.move();
  return {
    clientAddress: clients?.address ?? null,
    apiUrl: server.api?.address ?? null,
    reload: (next) => {
      for (const listener of [clients, server.api]) listener?.reload(next);
      trust(next);
    },
    changeTokens: (next) => {
      for (const listener of [clients, server.api]) listener?.changeTokens(next);
      check.setTokens(next);
      inForce = next;
    },
    changePolicy: (next) => security.changePolicy(next),
    close: () => kept.disposeAsync(),
  };
}
