/** @file The standard `OTEL_*` environment variables of the OpenTelemetry specification. */
import { LIMITS, readUserText } from '@hypersync/base';
import { OTLP_PROTOCOLS, type CollectorOptions } from './otlp-export.ts';
import type { Sampler, TraceSettings } from './traces.ts';

const SAMPLERS = ['always_on', 'always_off', 'traceidratio'].flatMap((name) => [name, `parentbased_${name}`]);
const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]+$/;
const HEADER_VALUE = /^[\t\x20-\x7e]*$/;
/** The longest delay that a Node.js timer supports. It stands in for a timeout of 0, which means no limit. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/**
 * Reads the trace settings from the environment. As the specification requires, an invalid value is ignored with a
 * warning. A warning never repeats the value, which may contain credentials.
 *
 * @param endpoint The node's own `traces_endpoint`, which takes precedence over the endpoint variables.
 * @returns Null if tracing is disabled, or if nothing asks for it.
 * @throws HS-1004 if a certificate or key file is unreadable.
 */
export function readTraceSettings(
  environment: Readonly<Record<string, string | undefined>>,
  endpoint: string | null,
  warn: (message: string) => void,
): TraceSettings | null {
  const variables = new Variables(environment, warn);
  if (variables.choice('OTEL_SDK_DISABLED', ['true', 'false']) === 'true') return null;
  const exporters = variables.parsed('OTEL_TRACES_EXPORTER', 'a list with otlp, or none', (text) => {
    const names = text.toLowerCase().split(/\s*,\s*/);
    return ['otlp', 'none'].find((name) => names.includes(name));
  });
  // A list of other exporters does not ask for OTLP either.
  if (variables.text('OTEL_TRACES_EXPORTER') !== undefined && exporters !== 'otlp') return null;
  const protocol = variables.choice(variables.ofExporter('PROTOCOL'), OTLP_PROTOCOLS) ?? 'http/json';
  const url = endpoint ?? endpointOf(variables, protocol === 'grpc', exporters === 'otlp');
  if (url === undefined) return null;
  const sampler = samplerOf(variables);
  const service = variables.text('OTEL_SERVICE_NAME');
  const attributes = variables.parsed('OTEL_RESOURCE_ATTRIBUTES', 'a list of key=value', pairsIn) ?? [];
  return {
    endpoint: url,
    protocol,
    ...transportOf(variables),
    ...(sampler === undefined ? {} : { sampler }),
    resource: { ...Object.fromEntries(attributes), ...(service === undefined ? {} : { 'service.name': service }) },
  };
}

class Variables {
  readonly #environment: Readonly<Record<string, string | undefined>>;
  readonly #warn: (message: string) => void;

  constructor(environment: Readonly<Record<string, string | undefined>>, warn: (message: string) => void) {
    this.#environment = environment;
    this.#warn = warn;
  }

  /** Returns a variable's value. An empty variable counts as unset. */
  text(name: string): string | undefined {
    const value = this.#environment[name]?.trim();
    return value === '' ? undefined : value;
  }

  /** Returns the name of the variable for an exporter option: the one for traces if it is set, else the general one. */
  ofExporter(option: string): string {
    const specific = `OTEL_EXPORTER_OTLP_TRACES_${option}`;
    return this.text(specific) === undefined ? `OTEL_EXPORTER_OTLP_${option}` : specific;
  }

  parsed<T>(name: string, expected: string, parse: (text: string) => T | undefined): T | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const value = parse(text);
    if (value === undefined) this.#warn(`${name} is not used, because its value is not ${expected}.`);
    return value;
  }

  choice<T extends string>(name: string, choices: readonly T[]): T | undefined {
    return this.parsed(name, `one of ${choices.join(', ')}`, (text) =>
      choices.find((one) => one === text.toLowerCase()),
    );
  }
}

/** @param isRequested Whether to fall back on the specification's default, a collector on this machine. */
function endpointOf(variables: Variables, isGrpc: boolean, isRequested: boolean): string | undefined {
  const name = variables.ofExporter('ENDPOINT');
  if (variables.text(name) === undefined && isRequested)
    return isGrpc ? 'http://localhost:4317' : 'http://localhost:4318/v1/traces';
  return variables.parsed(name, 'an http or https URL', (text) => {
    const isBare = isGrpc && !text.includes('://');
    const isPlain = isBare && variables.choice(variables.ofExporter('INSECURE'), ['true', 'false']) === 'true';
    const url = URL.parse(isBare ? `${isPlain ? 'http' : 'https'}://${text}` : text);
    if (url === null || !['http:', 'https:'].includes(url.protocol)) return undefined;
    if (name === 'OTEL_EXPORTER_OTLP_ENDPOINT' && !isGrpc) url.pathname = url.pathname.replace(/\/?$/, '/v1/traces');
    return url.href;
  });
}

function transportOf(variables: Variables): Omit<CollectorOptions, 'endpoint' | 'protocol'> {
  const timeoutMs = variables.parsed(variables.ofExporter('TIMEOUT'), 'a number of milliseconds', (text) =>
    /^\d+$/.test(text) ? Math.min(Number(text) || MAX_TIMEOUT_MS, MAX_TIMEOUT_MS) : undefined,
  );
  const headers = variables.parsed(variables.ofExporter('HEADERS'), 'a list of name=value', (text) => {
    const pairs = pairsIn(text);
    return pairs?.every(([name, value]) => HEADER_NAME.test(name) && HEADER_VALUE.test(value)) === true
      ? pairs
      : undefined;
  });
  const files = Object.entries({ ca: 'CERTIFICATE', cert: 'CLIENT_CERTIFICATE', key: 'CLIENT_KEY' }).flatMap(
    ([key, option]) => {
      const path = variables.text(variables.ofExporter(option));
      return path === undefined ? [] : [[key, readUserText(path, LIMITS.configBytes)] as const];
    },
  );
  return {
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
    headers: Object.fromEntries((headers ?? []).map(([name, value]) => [name.toLowerCase(), value])),
    compression: variables.choice(variables.ofExporter('COMPRESSION'), ['gzip', 'none']) ?? 'none',
    tls: Object.fromEntries(files),
  };
}

function samplerOf(variables: Variables): Sampler | undefined {
  const name = variables.choice('OTEL_TRACES_SAMPLER', SAMPLERS);
  if (name === undefined) return undefined;
  const followsParent = name.startsWith('parentbased_');
  if (!name.endsWith('traceidratio')) return { followsParent, ratio: name.endsWith('always_on') ? 1 : 0 };
  const ratio = variables.parsed('OTEL_TRACES_SAMPLER_ARG', 'a number from 0 to 1', (text) =>
    Number(text) >= 0 && Number(text) <= 1 ? Number(text) : undefined,
  );
  return { followsParent, ratio: ratio ?? 1 };
}

/** Parses `key=value,key=value` with percent-encoding. Returns undefined if any member is malformed. */
function pairsIn(text: string): (readonly [string, string])[] | undefined {
  const members = text.split(',').filter((member) => member.trim() !== '');
  if (members.some((member) => member.trim().indexOf('=') < 1)) return undefined;
  try {
    return members.map((member) => {
      const cut = member.indexOf('=');
      return [decodeURIComponent(member.slice(0, cut).trim()), decodeURIComponent(member.slice(cut + 1).trim())];
    });
  } catch (thrown) {
    if (thrown instanceof URIError) return undefined;
    throw thrown;
  }
}
