/** @file What a page derives from its server's status. These types need no browser. */

/** What the banner says. */
export interface Health {
  readonly state: 'healthy' | 'degraded' | 'down' | 'unknown';
  /** One sentence that states the condition. */
  readonly headline: string;
  /** One or two sentences with the reason. */
  readonly reason: string;
}

/** A period with one leader. */
export interface LeaderTerm {
  readonly leader: string;
  readonly term: number;
  /** Milliseconds since the Unix epoch. */
  readonly from: number;
  readonly to: number;
}
