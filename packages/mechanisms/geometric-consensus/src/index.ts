/** @file The geometric-consensus plugin: Byzantine vector agreement (Vaidya, Garg 2013; Mendes, Herlihy 2013). */
import { AgreementSeries } from '@hypersync/consensus-kit';
import type { DurableImage, MechanismInit, MechanismPlugin } from '@hypersync/interface';
import { checkConfig, mergeConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { describeMessage } from './describe-message.ts';
import { encodeValue, maxStatement } from './statements.ts';
import { VectorAgreement } from './vector-agreement.ts';

const plugin: MechanismPlugin<'approximate'> = {
  descriptor: DESCRIPTOR,
  validateConfig: checkConfig,
  create,
  describeMessage,
};

export default plugin;

function create(init: MechanismInit, image: DurableImage): AgreementSeries {
  const ids = init.members.map(({ id }) => id);
  const config = mergeConfig(init.config, ids.length);
  const { grid, epsilon, f, maxRounds, settings, validity } = config;
  const committee = { n: ids.length, f, self: ids.indexOf(init.self) };
  // Each round has a value, an echo and a ready per member, and a report. The output is one more statement.
  const statements = (maxRounds + 1) * (2 * ids.length + 2) + 1;
  return new AgreementSeries(
    {
      descriptor: DESCRIPTOR,
      epoch: init.epoch,
      agreeOn: `${validity} in ${grid.dimension} dimensions of ${grid.limit} by ${grid.spacing}, ${maxRounds} rounds`,
      ids,
      committee,
      settings,
      epsilon,
      limits: { statements, bytes: maxStatement(grid) },
      start: () => new VectorAgreement(config, committee),
      admit(coordinates) {
        const point = grid.quantise(coordinates);
        return point === null ? null : encodeValue(grid, { point, final: false });
      },
      featureVersion: init.featureVersion,
      space: {
        name: `euclidean ${grid.dimension}`,
        coordinates: grid.dimension,
        rule: `A reading has ${grid.dimension} coordinates, each within ${grid.limit * grid.spacing} of zero. The settings "dimension" and "diameterBound" change that.`,
        pointOf: (reading) => (grid.quantise(reading) === null ? null : reading),
      },
    },
    init.now,
    image,
  );
}
