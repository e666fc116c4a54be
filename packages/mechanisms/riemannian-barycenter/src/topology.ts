import { cos, log, log1p, PI, tanh } from '@hypersync/consensus-kit';

export type Topology = 'complete' | 'ring';

/** Returns the neighbors of a member in the topology. */
export function neighboursOf(self: number, n: number, topology: Topology): number[] {
  const others = Array.from({ length: n }, (_, i) => i).filter((i) => i !== self);
  if (topology === 'complete') return others;
  return others.filter((i) => i === (self + 1) % n || i === (self + n - 1) % n);
}

/**
 * Returns 1 / mu, where mu bounds the largest Hessian eigenvalue of half the sum of squared distances over the edges:
 * twice the degree, times a correction for negative curvature over distances up to `diameter`. Tron, Afsari and Vidal
 * (2013) prove convergence for steps below 2 / mu.
 */
export function stepSize(degree: number, curvatureScale: number, diameter: number): number {
  const x = curvatureScale * diameter;
  return 1 / (2 * Math.max(1, degree) * (x < 1e-4 ? 1 : x / tanh(x)));
}

/**
 * Estimates the steps needed to contract from the ball's diameter to epsilon. In flat space, each step shrinks the
 * deviation by the factor 1 - step * (second eigenvalue of the graph Laplacian). Adds 50% to allow for curvature.
 */
export function stepsFor(
  n: number,
  topology: Topology,
  curvatureScale: number,
  radius: number,
  epsilon: number,
): number {
  if (n < 2) return 0;
  const degree = neighboursOf(0, n, topology).length;
  const gap = degree === n - 1 ? n : 2 - 2 * cos((2 * PI) / n);
  const shrinks = -log1p(-Math.min(0.9, gap * stepSize(degree, curvatureScale, 2 * radius)));
  return Math.ceil((1.5 * log((2 * radius * Math.sqrt(n)) / epsilon)) / shrinks) + 10;
}
