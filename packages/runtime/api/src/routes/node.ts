/** @file The REST handlers for the installation, the probes, the metrics and the API documents. */
import { codes, describeError, HyperSyncError } from '@hypersync/base';
import { awaitScheduledEpoch, expiryOf, runningQuarantines, type Host } from '@hypersync/host';
import type { Handler } from '../call.ts';
import { RawResponse } from '../raw-response.ts';
import { openApi30 } from '../contract/document-30.ts';
import { openApi31 } from '../contract/document.ts';

const OK = { status: 'ok' } as const;

export const livez: Handler = async () => OK;

export const startupz: Handler = async (_call, { node }) => {
  if (node().isMember) return OK;
  throw new HyperSyncError(codes.nodeNotReady, 'The node is waiting to be added to the cluster.');
};

export const readyz: Handler = async (_call, { node }) => {
  await awaitScheduledEpoch(node());
  const reason = node().unreadiness;
  if (reason !== null) throw new HyperSyncError(codes.nodeNotReady, reason.message);
  return OK;
};

export const leaderz: Handler = async (_call, { node }) => {
  const { id, leader, unreadiness } = node();
  if (leader === id && unreadiness?.kind === 'stalled')
    throw new HyperSyncError(codes.nodeNotReady, unreadiness.message, { details: { leader: null } });
  if (leader === id) return OK;
  throw new HyperSyncError(
    codes.nodeNotReady,
    `Node "${id}" is not the leader; ${leader === null ? 'no leader is known' : `node "${leader}" is`}.`,
    {
      details: { leader },
    },
  );
};

export const getInstallation: Handler = async (_call, { host, nodeOrNull, audit }) => {
  const { generation, tier, manifest, runtimeVersion, limits } = host;
  const { byTier, byLicense, license } = limits;
  const bounds = [byTier, byLicense ?? 0].filter((bound) => bound > 0);
  return {
    node: nodeOrNull()?.id ?? null,
    generation,
    tier,
    title: manifest.title,
    release: manifest.release,
    issued: manifest.issued,
    runtime: runtimeVersion,
    maxNodes: bounds.length === 0 ? 0 : Math.min(...bounds),
    license:
      license === null
        ? null
        : {
            customer: license.customer,
            serial: license.serial,
            tier: license.tier,
            expires: expiryOf(license),
            graceDays: license.graceDays,
          },
    plugins: pluginsOf(host),
    quarantined: await runningQuarantines(host, nodeOrNull()),
    audit: audit?.head ?? null,
  };
};

export const getMetrics: Handler = async (_call, { metrics, otherMetrics, nodeOrNull }) => {
  const parts = [await metrics.text(nodeOrNull()), ...otherMetrics.map((source) => source())];
  return new RawResponse('text/plain; version=0.0.4; charset=utf-8', parts.join('\n'));
};

/** @throws HS-2303 for an unknown code. */
export const explainError: Handler = async ({ parameters }) => {
  const code = String(parameters['code']);
  const entry = describeError(code);
  if (entry === null)
    throw new HyperSyncError(codes.routeNotFound, `The error code ${JSON.stringify(code)} does not exist.`);
  const { title, cause, hint, exit, http } = entry;
  return { code, title, cause, hint, status: http, exit };
};

export const getOpenApi = cachedDocument(openApi31);
export const getOpenApi30 = cachedDocument(openApi30);

/** Caches a document. Its route is public, and building it blocks the node for milliseconds. */
function cachedDocument(make: () => unknown): Handler {
  let made: RawResponse | undefined;
  return async () => (made ??= new RawResponse('application/json; charset=utf-8', Buffer.from(JSON.stringify(make()))));
}

function pluginsOf(host: Host): readonly object[] {
  return host.mechanisms.map(({ id, version }) => {
    const { entry, evidence, additionalEvidence = null } = host.plugin(id);
    const { keys, mode, provenance } = evidence;
    return { mechanism: id, version, sha512: entry.tarball.sha512, keys, mode, provenance, additionalEvidence };
  });
}
