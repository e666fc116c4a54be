/** A statement that the services check. Its dates are in ISO 8601, so they can be compared as strings. */
export interface Claim {
  readonly id: string;
  readonly parts: readonly number[];
  readonly total: number;
  readonly sources: readonly string[];
  readonly happened: string;
  readonly reported: string;
}

/** The check that each service performs, keyed by service name. */
export const CHECKS: Readonly<Record<string, (claim: Claim) => boolean>> = {
  arithmetic: ({ parts, total }) => parts.reduce((sum, part) => sum + part, 0) === total,
  chronology: ({ happened, reported }) => happened <= reported,
  sources: ({ sources }) => new Set(sources).size >= 2,
};

export const CLAIMS: readonly Claim[] = [
  {
    id: 'claim-123',
    parts: [40, 60],
    total: 100,
    sources: ['census', 'survey'],
    happened: '2026-03-01',
    reported: '2026-03-09',
  },
  {
    id: 'claim-124',
    parts: [40, 70],
    total: 100,
    sources: ['blog', 'blog'],
    happened: '2026-04-02',
    reported: '2026-04-03',
  },
];
