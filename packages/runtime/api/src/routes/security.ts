/** @file The REST handlers for the security settings and the record of credentials. */
import { codes, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import {
  isKeyRecordFull,
  keyRecordsOf,
  migrateFor,
  securityDigest,
  type Node,
  type NodeSecurity,
  type SecurityChange,
} from '@hypersync/host';
import type { Call, Handler } from '../call.ts';

interface ChangeBody {
  readonly settings: SecurityChange;
  readonly replaces?: string | null;
  readonly override?: boolean;
  readonly fromBackup?: boolean;
}

const CONFLICTS: ReadonlySet<ErrorCode> = new Set([codes.migrationSuperseded, codes.staleEpoch]);

export const getSecuritySettings: Handler = async (_call, { node }) => {
  const security = requireSecurity(node());
  await security.compare();
  const { settings, report } = security;
  return { ...report, sha256: decidedDigest(security), settings };
};

export const getCredentials: Handler = async (_call, { node }) => {
  requireSecurity(node());
  const { epoch } = node();
  return {
    epoch: epoch.number,
    keys: keyRecordsOf(epoch),
    revoked: epoch.security?.revoked ?? [],
    isFull: isKeyRecordFull(epoch),
  };
};

export const planSecuritySettings: Handler = async (call, { node }) => {
  const security = requireSecurity(node());
  const replaces = decidedDigest(security);
  return { ...(await plan(security, call)), replaces };
};

export const changeSecuritySettings: Handler = async (call, context) => {
  const node = context.node();
  const security = requireSecurity(node);
  const { replaces = decidedDigest(security) } = call.body as ChangeBody;
  const { after } = await plan(security, call);
  const sha256 = securityDigest(after);
  const result = (effect: string): object => {
    const { number: epoch, mechanism } = node.epoch;
    return { epoch, mechanism, effect, sha256, revision: security.revision };
  };
  // A retry, or a Byzantine member that the others have overtaken, finds the settings in force.
  if (decidedDigest(security) === sha256) return result('unchanged');
  if (decidedDigest(security) !== replaces)
    throw new HyperSyncError(codes.securitySettingsChanged, 'The security settings have changed since the plan.');
  const target = { mechanism: node.epoch.mechanism, security: after };
  try {
    await migrateFor({ by: call.caller.name, audit: context.audit }, node, target, { fromEpoch: node.epoch.number });
  } catch (cause) {
    if (!isHyperSyncError(cause) || !CONFLICTS.has(cause.code)) throw cause;
    const message = 'Another change of the cluster came first, and this one was not made.';
    throw new HyperSyncError(codes.securitySettingsChanged, message, { cause });
  }
  return result('migrated');
};

function plan(security: NodeSecurity, { body, caller, address }: Call): ReturnType<NodeSecurity['plan']> {
  const { settings, override = false, fromBackup = false } = body as ChangeBody;
  return security.plan(settings, { ...caller, address }, { override, fromBackup });
}

/** Returns the digest of the settings that the cluster has decided; null while files decide. */
function decidedDigest({ report, settings }: NodeSecurity): string | null {
  return report.source === 'cluster' ? securityDigest(settings) : null;
}

function requireSecurity({ id, isMember, security }: Node): NodeSecurity {
  if (!isMember) throw new HyperSyncError(codes.nodeNotRunning, `Node "${id}" is waiting to be added to the cluster.`);
  if (security !== null) return security;
  throw new HyperSyncError(codes.unsupportedOperation, 'The application that embeds this node decides its security.', {
    hint: 'Change the settings in that application.',
  });
}
