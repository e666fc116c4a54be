/** @file Opens a gateway on NATS from flags and environment variables. */
import { openGateway, type AgentGateway, type GatewayOptions, type NatsOptions } from '@hypersync/agents';
import { LIMITS, readUserText } from '@hypersync/base';
import { aborted, absolute, integerFlag, secondsFlag, timeoutFlag, usageError, type Context } from '../../context.ts';

/** The exit code of a command that has not reached every gateway or agent. */
export const EXIT_TRY_AGAIN = 75;

export interface GatewayFlags {
  readonly server?: string;
  readonly namespace?: string;
  readonly tokenFile?: string;
  readonly user?: string;
  readonly passwordFile?: string;
  readonly creds?: string;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly presenceTtl?: string;
  readonly replicas?: string;
  readonly timeout: string;
}

/** Runs `use` with a gateway, which is closed afterwards or when the program is interrupted. */
export async function withGateway<T>(
  context: Context,
  flags: GatewayFlags,
  use: (gateway: AgentGateway) => Promise<T>,
  onError?: GatewayOptions['onError'],
): Promise<T> {
  const { interrupted } = context.environment;
  const timeoutMs = timeoutFlag(flags.timeout, '--timeout', { most: 3_600_000 });
  const gateway = await openGateway({ nats: natsOptionsOf(context, flags), timeoutMs, onError });
  void aborted(interrupted).then(() => gateway.close());
  try {
    return await use(gateway);
  } catch (thrown) {
    interrupted.throwIfAborted();
    throw thrown;
  } finally {
    await gateway.close();
  }
}

function natsOptionsOf({ environment }: Context, flags: GatewayFlags): NatsOptions {
  const variable = (name: string): string | undefined => environment.env[name] || undefined;
  // An empty credential usually comes from a variable that was not set, and would connect under another identity.
  const nonEmpty = (value: string | undefined, source: string): string | undefined => {
    if (value === '') throw usageError(`${source} is empty.`, 'Give it a value, or leave it out.');
    return value;
  };
  const credential = (name: string): string | undefined => nonEmpty(environment.env[name], name);
  const read = (path: string | undefined): string | undefined => {
    if (nonEmpty(path, 'The path of a NATS credential') === undefined) return undefined;
    return nonEmpty(readUserText(absolute(environment, path!), LIMITS.configBytes).trim(), `The file ${path}`);
  };
  const servers = flags.server ?? variable('NATS_URL');
  if (servers === undefined)
    throw usageError(
      'No NATS server is named.',
      'Pass --server or set NATS_URL. hypersync agents demo needs no server.',
    );
  // A flag that chooses one kind of credential overrides the other kinds in the environment.
  const hasFlag = (flags.tokenFile ?? flags.creds ?? flags.user ?? flags.passwordFile) !== undefined;
  const usesUser = !hasFlag || (flags.user ?? flags.passwordFile) !== undefined;
  return {
    servers: servers.split(',').map((server) => server.trim()),
    namespace: flags.namespace ?? variable('HYPERSYNC_AGENTS_NAMESPACE'),
    token: hasFlag ? read(flags.tokenFile) : credential('NATS_TOKEN'),
    creds: read(hasFlag ? flags.creds : credential('NATS_CREDS')),
    user: usesUser ? (nonEmpty(flags.user, '--user') ?? credential('NATS_USER')) : undefined,
    password: usesUser ? (read(flags.passwordFile) ?? credential('NATS_PASSWORD')) : undefined,
    ca: read(flags.ca ?? credential('NATS_CA')),
    cert: read(flags.cert ?? credential('NATS_CERT')),
    key: read(flags.key ?? credential('NATS_KEY')),
    presenceTtlMs:
      flags.presenceTtl === undefined
        ? undefined
        : 1000 * secondsFlag(flags.presenceTtl, '--presence-ttl', { most: 3600 }),
    replicas: flags.replicas === undefined ? undefined : integerFlag(flags.replicas, '--replicas', { most: 5 }),
  };
}
