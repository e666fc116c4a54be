import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, parseJson } from '@hypersync/base';
import { checkHostOrAddress } from '@hypersync/base/server-identity';
import { anyText, count, list, nullable, optional, record } from '@hypersync/base/shape';
import { formatAddress } from '../primitives/address.ts';
import type { DiscoveredPeer, PeerSource } from './source.ts';
import { systemTime, type TransportTime } from '../primitives/time.ts';

/** Address of, and credentials for, the Kubernetes API server. */
export interface KubernetesApi {
  /** API server URL, `https://host:port`. */
  readonly address: string;
  /** Service account directory with `token`, `ca.crt` and `namespace`. Read on every request, because tokens rotate. */
  readonly account: string;
}

/** Returns the in-cluster API settings of a pod, or null outside Kubernetes. */
export function podApi(environment: Readonly<Record<string, string | undefined>>): KubernetesApi | null {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = environment;
  if (host === undefined || port === undefined) return null;
  const address = `https://${formatAddress({ host, port: Number(port) })}`;
  return { address, account: '/var/run/secrets/kubernetes.io/serviceaccount' };
}

/** The fields of discovery.k8s.io/v1 that discovery uses. An empty list may be null. */
interface EndpointSlice {
  readonly endpoints: readonly Endpoint[] | null | undefined;
  readonly ports: readonly EndpointPort[] | null | undefined;
}

interface Endpoint {
  readonly addresses: readonly string[] | undefined;
  readonly hostname: string | undefined;
  readonly targetRef: { readonly name: string | undefined } | undefined;
}

interface EndpointPort {
  readonly name: string | undefined;
  readonly port: number | undefined;
}

interface SliceList {
  readonly metadata: { readonly resourceVersion: string | undefined } | undefined;
  readonly items: readonly EndpointSlice[] | null;
}

const ENDPOINT = record<Endpoint>({
  addresses: optional(list(anyText)),
  hostname: optional(anyText),
  targetRef: optional(record({ name: optional(anyText) })),
});
const PORT = record<EndpointPort>({ name: optional(anyText), port: optional(count) });
const SLICE = record<EndpointSlice>({
  endpoints: optional(nullable(list(ENDPOINT))),
  ports: optional(nullable(list(PORT))),
});
const SLICE_LIST = record<SliceList>({
  metadata: optional(record({ resourceVersion: optional(anyText) })),
  items: nullable(list(SLICE)),
});

/** Debounce delay: a rolling update causes many changes at once. */
const DEBOUNCE_MS = 500;
const REQUEST_TIMEOUT_MS = 10_000;
/** Server-side timeout of a watch. Without it, a connection that died silently would never be detected. */
const WATCH_SECONDS = 60;
/** Polling interval for when lists work but watches fail. The caller's backoff grows only while lists fail. */
const POLL_MS = 5000;

/**
 * Discovers peers from the EndpointSlices of a service. Needs the `list` and `watch` verbs on them. Pods that are not
 * ready are included, because members become ready by finding each other.
 */
export function kubernetesSource(
  { service, port, api }: { readonly service: string; readonly port: string; readonly api: KubernetesApi },
  pause: (ms: number) => Promise<void>,
  time: TransportTime = systemTime,
): PeerSource {
  let version = '';
  let isPolling = false;
  const request = async (query: string, signal: AbortSignal): Promise<IncomingMessage> => {
    const file = (name: string): Promise<string> => readFile(join(api.account, name), 'utf8');
    const [token, ca, namespace] = await Promise.all([file('token'), file('ca.crt'), file('namespace')]);
    const selector = encodeURIComponent(`kubernetes.io/service-name=${service}`);
    const path = `/apis/discovery.k8s.io/v1/namespaces/${namespace.trim()}/endpointslices?labelSelector=${selector}${query}`;
    const headers = { authorization: `Bearer ${token.trim()}` };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(new URL(path, api.address), { ca, headers, signal, checkServerIdentity: checkHostOrAddress }, resolve).once(
        'error',
        reject,
      );
    });
    if (response.statusCode === 200) return response;
    response.destroy();
    throw new HyperSyncError(
      codes.discoveryFailed,
      `the Kubernetes API at ${api.address} returned status ${response.statusCode} for the EndpointSlices of service "${service}"`,
    );
  };
  return {
    async list(signal) {
      const bytes = await withTimeLimit(REQUEST_TIMEOUT_MS, { signal, time }, async (limited) =>
        readAll(await request('', limited)),
      );
      const limits = { maxBytes: LIMITS.discoveryBytes, maxDepth: 32, source: api.address };
      const slices: unknown = parseJson(bytes, limits);
      if (!SLICE_LIST(slices)) {
        const message = `the Kubernetes API at ${api.address} did not return a list of EndpointSlices`;
        throw new HyperSyncError(codes.discoveryFailed, message);
      }
      // Without a version, the watch starts at the current state.
      version = slices.metadata?.resourceVersion ?? '';
      return peersOf(slices.items ?? [], port);
    },
    /** The watch serves only as a notification: any event, or its end, triggers a new list request. */
    async change(signal) {
      const query = `&watch=true&timeoutSeconds=${WATCH_SECONDS}&resourceVersion=${encodeURIComponent(version)}`;
      try {
        await withTimeLimit(WATCH_SECONDS * 1000 + REQUEST_TIMEOUT_MS, { signal, time }, async (limited) => {
          const response = await request(query, limited);
          await new Promise<void>((resolve) => response.once('data', () => resolve()).once('close', resolve));
          response.destroy();
        });
        isPolling = false;
      } catch (error) {
        if (!isPolling || signal.aborted) {
          isPolling = true;
          throw error;
        }
      }
      await pause(isPolling ? POLL_MS : DEBOUNCE_MS);
    },
  };
}

/**
 * Runs `body` with a signal that aborts when `signal` does or after `ms`.
 * @throws HS-2209 if `body` fails after the timeout.
 */
async function withTimeLimit<T>(
  ms: number,
  { signal, time }: { readonly signal: AbortSignal; readonly time: TransportTime },
  body: (limited: AbortSignal) => Promise<T>,
): Promise<T> {
  const late = new AbortController();
  const cancel = time.wake(time.monotonic() + ms * 1000, () => late.abort());
  try {
    return await body(AbortSignal.any([signal, late.signal]));
  } catch (cause) {
    if (!late.signal.aborted) throw cause;
    throw new HyperSyncError(codes.discoveryFailed, `the Kubernetes API did not answer within ${ms / 1000} s`, {
      cause,
    });
  } finally {
    cancel();
  }
}

/** Extracts the peers. A dual-stack pod appears in two slices and is counted once. */
function peersOf(slices: readonly EndpointSlice[], wanted: string): DiscoveredPeer[] {
  const peers = new Map<string, DiscoveredPeer>();
  for (const { endpoints, ports } of slices) {
    const port = ports?.find(({ name }) => name === wanted)?.port;
    for (const { addresses = [], hostname, targetRef } of endpoints ?? []) {
      const [host] = addresses;
      if (host === undefined || port === undefined) continue;
      const id = hostname ?? targetRef?.name ?? null;
      const address = formatAddress({ host, port });
      if (!peers.has(id ?? address)) peers.set(id ?? address, { id, address });
    }
  }
  return [...peers.values()];
}

async function readAll(response: IncomingMessage): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > LIMITS.discoveryBytes)
      throw new HyperSyncError(codes.limitExceeded, 'The EndpointSlice list exceeds the size limit.');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
