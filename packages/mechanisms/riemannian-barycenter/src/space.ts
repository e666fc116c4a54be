import type { SeriesSpace } from '@hypersync/consensus-kit';
import type { Config } from './config.ts';
import { unitQuaternion } from './manifolds/rotations.ts';

/** Describes the configured manifold for operations and backups. */
export function spaceOf(config: Config): SeriesSpace {
  const { ball, manifoldId } = config;
  return {
    name: `${manifoldId} ${ball.manifold.dimension}`,
    coordinates: ball.manifold.coordinates,
    rule: ruleOf(config),
    pointOf: (reading) => ball.admit(reading),
    otherForms: (point) => (manifoldId === 'rotations' ? { quaternion: unitQuaternion(point) } : {}),
  };
}

function ruleOf({ ball: { manifold, radius, isWhole }, manifoldId }: Config): string {
  const limit = `It must be within ${radius} ("ballRadius") of the base point [${manifold.base.join(', ')}].`;
  if (manifoldId !== 'rotations')
    return `A reading is a point of the ${manifoldId} manifold with ${manifold.coordinates} coordinates, or a tangent vector with ${manifold.dimension}. ${limit}`;

  const forms = 'A reading is a unit quaternion [w, x, y, z], a rotation vector or the 9 entries of a rotation matrix.';
  return isWhole ? forms : `${forms} ${limit} Run hypersync feature-version raise to allow any rotation.`;
}
