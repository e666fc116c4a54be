import type { NodeId } from '@hypersync/interface';
import type { PeerContext, PeerLink } from './peer-link.ts';
import { PROGRESS_CHECK_MS, type CongestionEvidence } from './stall-detector.ts';

/** Congestion that is reported for this many checks is confirmed. A stuck backlog stops being reported sooner. */
const LASTING_CHECKS = 3000 / PROGRESS_CHECK_MS;

/** Checks the links of a transport for stalls, and tells the peers and the handlers where they are congested. */
export class ProgressMonitor {
  readonly #self: NodeId;
  readonly #links: ReadonlyMap<NodeId, PeerLink>;
  readonly #context: Pick<PeerContext, 'time' | 'handlers'>;
  #congested: readonly NodeId[] = [];
  /**
   * Whether all peers are being told that this node is congested. It is set only at a check, so the brief backlogs of a
   * fast link are rarely announced.
   */
  #isAnnounced = false;
  #congestedChecks = 0;
  #cancel = (): void => {};

  constructor(self: NodeId, links: ReadonlyMap<NodeId, PeerLink>, context: Pick<PeerContext, 'time' | 'handlers'>) {
    this.#self = self;
    this.#links = links;
    this.#context = context;
  }

  start(): void {
    const { time } = this.#context;
    this.#cancel = time.wake(time.monotonic() + PROGRESS_CHECK_MS * 1000, () => {
      this.start();
      this.#check();
    });
  }

  stop(): void {
    this.#cancel();
  }

  reportCongestion(): void {
    const links = [...this.#links].map(([id, link]) => ({ id, ...link.congestion }));
    const congested = links.filter(({ toPeer }) => toPeer).map(({ id }) => id);
    if (links.some(({ fromPeer }) => fromPeer)) congested.push(this.#self);
    else this.#isAnnounced = false;
    for (const link of this.#links.values()) link.announceCongestion(this.#isAnnounced);

    if (congested.join() === this.#congested.join()) return;
    this.#congested = congested;
    this.#context.handlers.congestion?.(congested);
  }

  /**
   * Returns how certain it is that some link is congested. Other members' backlogs count too, because they can fill a
   * network queue that this node's lanes share.
   */
  #weighCongestion(links: readonly PeerLink[]): CongestionEvidence {
    const isLasting = this.#congestedChecks >= LASTING_CHECKS;
    if (isLasting || links.some(({ congestion }) => congestion.isSustained)) return 'confirmed';
    return this.#congestedChecks > 0 ? 'reported' : 'none';
  }

  #check(): void {
    const links = [...this.#links.values()];
    this.#congestedChecks = this.#congested.length > 0 ? this.#congestedChecks + 1 : 0;
    const evidence = this.#weighCongestion(links);
    for (const link of links) link.checkProgress(evidence);
    // If the fault is at this node, its other links have it too, but look healthy while their messages are small.
    if (links.some(({ isStalled }) => isStalled)) for (const link of links) link.probe();
    this.#isAnnounced = this.#congested.includes(this.#self);
    this.reportCongestion();
  }
}
