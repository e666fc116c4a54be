import { useReading } from '@hypersync/web/reading';
import type { Event as NodeEvent, Governance, Installation, Mechanism, Problem, Results, Tier } from '../rest.ts';
import { callNode, isProblem } from './node-api.ts';
import type { Session } from './session.ts';
import type { Cluster } from './status/cluster-view.ts';

/** All data that the pages show, and its age. */
export interface FeedState {
  readonly cluster: Cluster | null;
  /** Time of the node's last response, in ms since the Unix epoch; null before the first. */
  readonly heardAt: number | null;
  readonly seconds: Results['getActivity']['seconds'];
  readonly events: readonly NodeEvent[];
  readonly governance: Governance | null;
  readonly installation: Installation | null;
  readonly tiers: readonly Tier[];
  readonly mechanisms: readonly Mechanism[];
  /** The error that the node returned instead of its status, if any. */
  readonly problem: Problem | null;
}

/** Returns a mechanism's display name, or its ID until the catalog is loaded. */
export function titleOf({ mechanisms }: FeedState, id: string): string {
  return mechanisms.find((mechanism) => mechanism.id === id)?.title ?? id;
}

type Catalog = Pick<FeedState, 'installation' | 'tiers' | 'mechanisms'>;
type Status = Omit<FeedState, keyof Catalog>;

const EVERY_MS = 1000;
const CATALOG_EVERY_MS = 10_000;
const MAX_EVENTS = 1000;

const NO_CATALOG: Catalog = { installation: null, tiers: [], mechanisms: [] };
const NO_STATUS: Status = {
  cluster: null,
  heardAt: null,
  seconds: [],
  events: [],
  governance: null,
  problem: null,
};

/** Whether the node has refused the user's token, or the lack of one. */
export const needsToken = ({ problem }: Status): boolean => problem?.code === 'HS-2301';

/**
 * Polls the node that served this page. It opens no stream, because all tabs share six connections to a host. After a
 * network error the last data stays, and the banner shows its age.
 *
 * `now` is the end of the latest poll. A browser delays the polls of a hidden tab, which says nothing about the node.
 */
export function useFeed(session: Session): { readonly known: FeedState; readonly now: number } {
  const { value, failure, at } = useReading(readStatus, [session], () => EVERY_MS);
  const status = value ?? NO_STATUS;
  const isAdmitted = value !== null && !needsToken(value);
  const catalog = useReading(isAdmitted ? readCatalog : null, [session], () => CATALOG_EVERY_MS);
  return {
    known: { ...status, ...(catalog.value ?? NO_CATALOG) },
    now: failure === null ? (status.heardAt ?? at) : at,
  };
}

/** Reads all parts of the status or none, so that no part is older than the banner says. */
async function readStatus(last: Status | null): Promise<Status> {
  // The node counts each refused request as a guess, and limits those.
  if (last !== null && needsToken(last)) return last;
  const earlier = last?.events ?? [];
  try {
    const cluster = (await callNode('getCluster')) as Cluster;
    const [{ seconds }, governance, events] = await Promise.all([
      callNode('getActivity'),
      callNode('getGovernance'),
      readEvents(earlier),
    ]);
    return { cluster, heardAt: Date.now(), seconds, events, governance, problem: null };
  } catch (thrown) {
    if (!isProblem(thrown)) throw thrown;
    // One error does not empty the page. The data keeps its own time.
    if (last?.problem === null) return { ...last, problem: thrown };
    return { ...NO_STATUS, heardAt: Date.now(), events: earlier, problem: thrown };
  }
}

/** Adds the new events. It asks for the last known one too, because the numbers restart with the node. */
async function readEvents(earlier: readonly NodeEvent[]): Promise<readonly NodeEvent[]> {
  const last = earlier.at(-1);
  const { events } = await callNode('listEvents', { query: { after: (last?.number ?? 1) - 1 } });
  if (last === undefined) return events;
  const isContinued = events[0]?.number === last.number && events[0].at === last.at;
  return isContinued ? [...earlier, ...events.slice(1)].slice(-MAX_EVENTS) : readEvents([]);
}

async function readCatalog(): Promise<Catalog> {
  const installation = await callNode('getInstallation');
  const { tiers } = await callNode('listTiers');
  const { mechanisms } = await callNode('listMechanisms', { params: { tier: tiers.at(-1)!.id } });
  return { installation, tiers, mechanisms };
}
