/** A point in time by both clocks, in ms. It has passed as soon as either clock says so. */
export interface Deadline {
  /** By `process.hrtime`, which all processes of a machine share, but which stops while the machine is suspended. */
  readonly monotonic: number;
  readonly wall: number;
}

export const NEVER: Deadline = { monotonic: Infinity, wall: Infinity };

export function now(): Deadline {
  return { monotonic: Number(process.hrtime.bigint()) / 1e6, wall: Date.now() };
}

export function deadlineIn(ms: number, from: Deadline = now()): Deadline {
  return { monotonic: from.monotonic + ms, wall: from.wall + ms };
}

export function hasPassed({ monotonic, wall }: Deadline): boolean {
  const current = now();
  return current.monotonic >= monotonic || current.wall >= wall;
}
