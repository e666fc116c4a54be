import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import type { SecurityState } from '@hypersync/api/rest';
import { isHyperSyncError, parseInstant, systemClock, toUtf8 } from '@hypersync/base';
import { describeVerdict, Policy } from '@hypersync/compliance/access';
import {
  ACTIONS,
  isKeyAction,
  isPersonalAction,
  permissionsFor,
  type Action,
  type PersonalScope,
  type Role,
} from '@hypersync/access';
import { isDataOwner, isPurpose, isReserved, prefixRange, RESERVED_PREFIX, SHARED_DATA } from '@hypersync/kv-model';
import { readTokens } from '@hypersync/server/configuration';
import { readPolicy } from '@hypersync/server/policy';
import type { NodeConfiguration } from '@hypersync/settings';
import { absolute, usageError, type Context } from '../../context.ts';
import { ownNode, remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { plain } from '../../report.ts';
import { readSecurity } from './change.ts';

export interface ExplainFlags extends Omit<NodeFlags, 'key' | 'clients'> {
  readonly policy?: string;
  readonly role?: Role;
  /** The key to ask about. With `cert` and without `certKey`, it is the private key, as in every other command. */
  readonly key?: string;
  readonly certKey?: string;
  readonly prefix?: string;
  readonly tenant?: string;
  readonly purpose?: string;
  readonly address?: string;
  readonly at?: string;
}

const EXIT_DENIED = 77;
const RESERVED = {
  allowed: false,
  reason: 'reserved',
  rule: null,
  origin: null,
  text: `the keys below ${RESERVED_PREFIX} are reserved, whatever the policy`,
} as const;
const NO_RULES = 'version: 1';

/** Evaluates a request as a node would, and names the rule that decides each permission that it needs. */
export async function explain(
  context: Context,
  given: ExplainFlags,
  [name, wanted]: readonly string[],
): Promise<number> {
  const flags = separateKeys(context, given);
  const { address } = flags;
  const action = actionOf(wanted!);
  const keys = keysOf(action, flags);
  const namesReserved = keys !== undefined && isReserved(keys);
  const changesReserved = namesReserved && (action === 'keys:write' || action === 'keys:delete');
  const forKeys = [
    ...permissionsFor(action, keys),
    ...(namesReserved && !changesReserved ? permissionsFor('backup:read') : []),
  ];
  const scope = scopeOf(action, flags);
  const now = flags.at === undefined ? systemClock.now() : parseInstant(flags.at);
  if (now === null) throw usageError('--at must be a time such as 2030-01-31T17:00:00Z.');
  if (address !== undefined && isIP(address) === 0) throw usageError('--address must be an IP address.');
  const { file, policy } = await findPolicy(context, flags);
  const role = flags.role ?? findRole(context, flags, name!, policy);
  const verdicts = policy.verdictsFor({ name: name!, role, address }, policy.closedAt(now));
  const tenant = policy.ruleSet.principals.get(name!)?.tenant ?? null;
  const personal = scope && { ...scope, tenant: scope.tenant ?? tenant ?? SHARED_DATA };
  const permissions = personal === null ? forKeys : [{ action, personal }];
  const checks = permissions.map((permission) => {
    if (changesReserved) return { action: permission.action, ...RESERVED };
    const verdict = verdicts.of(permission);
    const { allowed, reason, rule } = verdict;
    const named = { rule: rule?.name ?? null, origin: rule?.origin ?? null };
    return { action: permission.action, allowed, reason, ...named, text: describeVerdict(verdict) };
  });
  const allowed = checks.every((check) => check.allowed);
  const lines = checks.map((one) => `  ${one.action}: ${one.text}${one.origin === null ? '' : ` (${one.origin})`}`);
  const head = `${allowed ? 'Allowed' : 'Denied'} for client "${name}"${tenant === null ? '' : ` of tenant "${tenant}"`}:`;
  const result = { schemaVersion: 1, kind: 'access-decision', file, client: name, tenant, allowed, checks } as const;
  context.report.result(result, plain([head, ...lines].join('\n')));
  return allowed ? 0 : EXIT_DENIED;
}

/** Moves a `--key` that names the private key of `--cert` to `certKey`. */
function separateKeys({ environment }: Context, flags: ExplainFlags): ExplainFlags {
  const { key, ...others } = flags;
  if (flags.cert === undefined || flags.certKey !== undefined) return flags;
  if (key !== undefined && existsSync(absolute(environment, key))) return { ...others, certKey: key };
  throw usageError(
    '--cert needs the file of its private key.',
    'Pass that with --cert-key. --key then names the key to ask about.',
  );
}

/** Returns the role of the client's token on the configured node. Otherwise it assumes the lowest, and says so. */
function findRole(context: Context, { config, api, policy: file }: ExplainFlags, name: string, policy: Policy): Role {
  const isAboutNode = config !== undefined || (file === undefined && api === undefined);
  const configuration = isAboutNode ? ownNode(context, config === undefined ? {} : { config }) : null;
  const role = (configuration && tokensIfReadable(configuration))?.find((token) => token.name === name)?.role;
  if (role !== undefined && role !== 'none') return role;
  if (policy.ruleSet.principals.get(name)?.roles === undefined)
    context.report.note(
      plain(
        `The policy gives "${name}" no roles, so that of its token or certificate applies. This assumes read; pass --role for another.`,
      ),
    );
  return 'read';
}

/** The user may lack the permission to read the token file. */
function tokensIfReadable(configuration: NodeConfiguration): ReturnType<typeof readTokens> {
  try {
    return readTokens(configuration);
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}

function actionOf(text: string): Action {
  if (Object.hasOwn(ACTIONS, text)) return text as Action;
  const hint = `The actions are ${Object.keys(ACTIONS).join(', ')}.`;
  throw usageError(`There is no action ${JSON.stringify(text.slice(0, 40))}.`, hint);
}

/** Returns null unless the action is one on personal data. */
function scopeOf(action: Action, { tenant, purpose }: ExplainFlags): PersonalScope | null {
  if (tenant !== undefined && !isDataOwner(tenant)) throw usageError(`--tenant must be a tenant or ${SHARED_DATA}.`);
  if (purpose !== undefined && !isPurpose(purpose))
    throw usageError('--purpose must have 1 to 40 lowercase letters, digits, dots, hyphens and underscores.');
  if (isPersonalAction(action)) return { tenant, purpose };
  if (tenant === undefined && purpose === undefined) return null;
  throw usageError(`The action ${action} takes neither --tenant nor --purpose.`);
}

function keysOf(action: Action, { key, prefix }: ExplainFlags) {
  if (key === undefined && prefix === undefined) return undefined;
  if (!isKeyAction(action)) throw usageError(`The action ${action} takes neither --key nor --prefix.`);
  if (key !== undefined && prefix !== undefined) throw usageError('Give either --key or --prefix.');
  return key ?? prefixRange(toUtf8(prefix!));
}

/** Returns the policy to examine, with its file if it has one. A node that runs is asked who decides. */
async function findPolicy(context: Context, flags: ExplainFlags): Promise<{ file: string | null; policy: Policy }> {
  const named = flags.policy === undefined ? null : absolute(context.environment, flags.policy);
  if (named !== null) return { file: named, policy: await readPolicy(named) };
  if (flags.api !== undefined) return policyInForce(await readSecurity(remoteOf(context, nodeFlagsOf(flags))));
  const configuration = ownNode(context, flags.config === undefined ? {} : { config: flags.config });
  if (configuration === null)
    throw usageError('No policy was specified. Pass it with --policy, or name a node with --config or --api.');
  const state = await askNode(context, flags);
  if (state?.source === 'cluster') return policyInForce(state);
  const file = configuration.accessPolicy ?? null;
  return { file, policy: await (file === null ? Policy.parse(NO_RULES, 'the default policy') : readPolicy(file)) };
}

async function policyInForce({ source, settings }: SecurityState): Promise<{ file: null; policy: Policy }> {
  const origin = source === 'cluster' ? "the cluster's policy" : "the node's policy";
  return { file: null, policy: await Policy.parse(settings.policy ?? NO_RULES, origin) };
}

function nodeFlagsOf({ key: _asked, certKey, ...flags }: ExplainFlags): NodeFlags {
  return certKey === undefined ? flags : { ...flags, key: certKey };
}

/** Returns null if the node does not answer, unless the user has named credentials for asking it. */
async function askNode(context: Context, flags: ExplainFlags): Promise<SecurityState | null> {
  try {
    return await readSecurity(remoteOf(context, nodeFlagsOf(flags)));
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || flags.cert !== undefined || flags.tokenFile !== undefined) throw thrown;
    context.report.note(
      `The node did not say which policy is in force (${thrown.code}), so this is the answer of its files. If the cluster decides, pass an administrator's --token-file, or --cert and --cert-key, or pass the policy with --policy.`,
    );
    return null;
  }
}
