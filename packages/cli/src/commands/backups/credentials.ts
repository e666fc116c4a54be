import { accessSync, constants } from 'node:fs';
import { join } from 'node:path';
import { decodeUserText, LIMITS, readUserText } from '@hypersync/base';
import { hasSystemCode } from '@hypersync/base/system-error';
import { identityOf, type Environment } from '@hypersync/object-store';
import { absolute, usageError, type Context } from '../../context.ts';
import { allOf } from '../../remote/read-stream.ts';

/** The variables that an object store's driver reads, by name. */
export type BucketCredentials = Readonly<Record<string, string>>;

const REQUIRED = {
  s3: ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'],
  azure: ['AZURE_STORAGE_ACCOUNT', 'AZURE_STORAGE_KEY'],
} as const;
const OPTIONAL = { s3: ['AWS_SESSION_TOKEN'], azure: [] } as const;

const KEY_VARIABLES: ReadonlySet<string> = new Set(
  [REQUIRED, OPTIONAL].flatMap((names) => Object.values(names).flat()).flatMap((name) => [name, `${name}_FILE`]),
);

/** The variables of `hypersync-backup@.service`. */
const SERVICE_VARIABLES = 'etc/hypersync/backup.env';
const ASSIGNMENT = /^(?:export +)?(\w+) *= *(["']?)(.*)\2$/;

interface Service {
  readonly service: keyof typeof REQUIRED;
  readonly endpoint: string;
}

/**
 * Returns the variables with which a bucket is opened: its own keys and no others, the proxy, and those of an identity.
 * The variables of the backup service are defaults, so that a command under sudo reaches the bucket as the timer does.
 */
export function bucketEnvironment(context: Context, credentials: BucketCredentials): Environment {
  const all = { ...readServiceVariables(context), ...context.environment.env };
  return { ...Object.fromEntries(Object.entries(all).filter(([name]) => !KEY_VARIABLES.has(name))), ...credentials };
}

/** @throws HS-1002 for a line that is no assignment. The message does not quote it. */
export function readServiceVariables({ environment }: Context): Environment {
  const file = join(environment.systemRoot ?? '/', SERVICE_VARIABLES);
  try {
    accessSync(file, constants.R_OK);
  } catch (thrown) {
    // Most hosts have no such file, and a user other than root may have a bucket of their own.
    if (hasSystemCode(thrown, 'ENOENT', 'EACCES')) return {};
    throw thrown;
  }
  return parseVariables(readUserText(file, LIMITS.configBytes), file);
}

/**
 * Returns the credentials in a file, or else the stored ones, or else those of the environment. The stored ones come
 * first, because a shell may hold credentials for another purpose. A platform's identity needs no keys.
 *
 * @param file `-` for standard input.
 * @throws HS-1002 if they are incomplete. No message quotes them.
 */
export async function readCredentials(
  context: Context,
  file: string | undefined,
  { service, endpoint }: Service,
  stored: BucketCredentials | null,
): Promise<BucketCredentials> {
  const { environment } = context;
  const variables =
    file === undefined ? (stored ?? environment.env) : parseVariables(await readText(context, file), 'the credentials');
  const found: Record<string, string> = {};
  for (const name of [...REQUIRED[service], ...OPTIONAL[service]]) {
    const [value, path] = [variables[name], variables[`${name}_FILE`]];
    if (value) found[name] = value;
    else if (path) found[`${name}_FILE`] = absolute(environment, path);
  }

  const missing = REQUIRED[service].filter((name) => !(name in found) && !(`${name}_FILE` in found));
  if (missing.length === 0 || identityOf({ service, endpoint }, bucketEnvironment(context, found)) !== null)
    return found;
  throw usageError(
    `The credentials of the bucket lack ${missing.join(' and ')}.`,
    'Write them to a file, one NAME=VALUE in each line, and pass it to --credentials.',
  );
}

async function readText({ environment }: Context, file: string): Promise<string> {
  if (file !== '-') return readUserText(absolute(environment, file), LIMITS.keyFileBytes);
  const source = 'Standard input';
  return decodeUserText(await allOf(environment.stdin(), LIMITS.keyFileBytes, source), source);
}

function parseVariables(text: string, source: string): BucketCredentials {
  const assignments = text.split('\n').flatMap((raw, index) => {
    const line = raw.trim();
    if (line === '' || /^[#;]/.test(line)) return [];
    const [, name, , value] = ASSIGNMENT.exec(line) ?? [];
    if (name === undefined || value === undefined)
      throw usageError(`Line ${index + 1} of ${source} is not of the form NAME=VALUE.`, 'Correct or delete that line.');
    return [[name, value] as const];
  });
  return Object.fromEntries(assignments);
}
