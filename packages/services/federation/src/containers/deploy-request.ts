import { isIP } from 'node:net';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { RegistryCredentials } from './engine.ts';
import { parseImageReference, type ImageReference } from './image-reference.ts';

/** A container port to publish on the host. */
export interface PublishedPort {
  readonly container: number;
  readonly host: number;
  /** The host's IP address to bind. By default the engine binds all of them. */
  readonly address?: string;
  /** @default 'tcp' */
  readonly protocol?: 'tcp' | 'udp';
}

/** The body of `POST /deploy`. */
export interface DeployRequest {
  readonly image: string;
  /** Identifies the container within its environment. The default is the last component of the image's path. */
  readonly name?: string;
  /** Replaces the image's command. No shell interprets it. */
  readonly command?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly ports?: readonly PublishedPort[];
  readonly network?: string;
  /** @default 'unless-stopped' */
  readonly restart?: 'no' | 'on-failure' | 'unless-stopped';
  /** @default 'missing' */
  readonly pull?: 'missing' | 'always' | 'never';
  readonly auth?: RegistryCredentials;
}

/** A validated request. */
export interface Deployment extends Omit<DeployRequest, 'image'> {
  readonly image: ImageReference;
  readonly name: string;
}

/** Throws unless `value` is valid for the field at `path`. The message never quotes a value, which may be a secret. */
type Check = (value: unknown, path: string) => void;

function invalid(path: string, problem: string): HyperSyncError {
  const subject = path === '' ? 'The deploy request' : `The field ${JSON.stringify(path.slice(0, 100))}`;
  return new HyperSyncError(codes.invalidDeployRequest, `${subject} ${problem}.`);
}

function rule(expected: string, isValid: (value: unknown) => boolean): Check {
  return (value, path) => {
    if (!isValid(value)) throw invalid(path, `must be ${expected}`);
  };
}

function oneOf(...words: readonly unknown[]): Check {
  return rule(`one of ${words.join(', ')}`, (value) => words.includes(value));
}

function listOf(check: Check): Check {
  return (value, path) => {
    if (!Array.isArray(value) || value.length > LIMITS.deployListed)
      throw invalid(path, `must be a list of at most ${LIMITS.deployListed} entries`);
    for (const [index, entry] of value.entries()) check(entry, `${path}[${index}]`);
  };
}

function entriesOf(value: unknown, path: string): readonly (readonly [string, unknown])[] {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) throw invalid(path, 'must be a JSON object');
  return Object.entries(value);
}

function objectOf(fields: Readonly<Record<string, Check>>, required: readonly string[]): Check {
  return (value, path) => {
    const pathOf = (field: string): string => (path === '' ? field : `${path}.${field}`);
    for (const [field, entry] of entriesOf(value, path)) {
      if (!Object.hasOwn(fields, field))
        throw invalid(pathOf(field), `is unknown. The fields are ${Object.keys(fields).join(', ')}`);
      fields[field]!(entry, pathOf(field));
    }
    const missing = required.find((field) => !Object.hasOwn(value as object, field));
    if (missing !== undefined) throw invalid(pathOf(missing), 'is required');
  };
}

const MAX_NAME_LENGTH = 63;

const checkName = rule(
  `at most ${MAX_NAME_LENGTH} letters, digits, dots, dashes and underscores, beginning with a letter or digit`,
  (value) => typeof value === 'string' && value.length <= MAX_NAME_LENGTH && /^[a-zA-Z0-9][\w.-]*$/.test(value),
);
const checkText = rule(
  `a string of at most ${LIMITS.deployTextBytes} bytes without a NUL character`,
  (value) => typeof value === 'string' && Buffer.byteLength(value) <= LIMITS.deployTextBytes && !value.includes('\0'),
);
const checkPort = rule(
  'a whole number from 1 to 65535',
  (value) => typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= 65_535,
);

function checkVariables(value: unknown, path: string): void {
  const variables = entriesOf(value, path);
  if (variables.length > LIMITS.deployListed) throw invalid(path, `must have at most ${LIMITS.deployListed} variables`);
  for (const [name, text] of variables) {
    if (!/^[a-zA-Z_][\w.-]{0,254}$/.test(name)) throw invalid(path, 'has a key that is not a variable name');
    checkText(text, `${path}.${name}`);
  }
}

const checkRequest = objectOf(
  {
    image: checkText,
    name: checkName,
    command: listOf(checkText),
    env: checkVariables,
    ports: listOf(
      objectOf(
        {
          container: checkPort,
          host: checkPort,
          address: rule('an IP address', (value) => typeof value === 'string' && isIP(value) !== 0),
          protocol: oneOf('tcp', 'udp'),
        },
        ['container', 'host'],
      ),
    ),
    network: checkName,
    // The engine's policy `always` is left out because it starts a drained container when the engine restarts.
    restart: oneOf('no', 'on-failure', 'unless-stopped'),
    pull: oneOf('missing', 'always', 'never'),
    auth: objectOf({ username: checkText, password: checkText }, ['username', 'password']),
  } satisfies Record<keyof DeployRequest, Check>,
  ['image'],
);

/**
 * Validates a deploy request.
 * @throws HS-2546 for an invalid image, or HS-2547 for any other mistake.
 */
export function parseDeployRequest(body: unknown): Deployment {
  checkRequest(body, '');
  const request = body as DeployRequest;
  const image = parseImageReference(request.image);
  const name = request.name ?? image.repository.split('/').at(-1)!;
  if (name.length > MAX_NAME_LENGTH)
    throw invalid('name', "is required, because the image's name is too long to serve as one");
  return { ...request, image, name };
}
