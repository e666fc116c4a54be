import { codes, HyperSyncError } from '@hypersync/base';
import type { FullView } from './cluster-access.ts';
import { isHostRevoked } from './issued.ts';
import type { Member } from './protocol.ts';

interface Report {
  /** The member that the issuer has asked. */
  readonly member: Member;
  readonly answer: Omit<FullView, 'up'>;
}

/**
 * Chooses among the members' views of the cluster: the newest view or, if members may be Byzantine, the view that most
 * of them report. A host that most others report as revoked does not count, because it may be compromised.
 *
 * @param assumesHonesty Whether a mechanism assumes that its members tell the truth.
 */
export function chooseView(all: readonly Report[], assumesHonesty: (mechanism: string) => boolean): FullView {
  const reports = all.filter((report) => {
    const others = all.filter((other) => other !== report);
    return 2 * others.filter(({ answer }) => isRevokedIn(answer, report.member)).length <= others.length;
  });
  if (reports.length === 0)
    throw new HyperSyncError(codes.connectionLost, 'Only hosts whose keys are revoked answer the issuer.', {
      hint: 'Start the members that are down, and run sudo hypersync issuer start on the host of a member.',
    });

  const views = reports
    .map(({ answer }) => answer)
    .sort((a, b) => b.epoch - a.epoch || Number(b.hasQuorum) - Number(a.hasQuorum));
  const byContent = Map.groupBy(views, ({ epoch, mechanism, members, keys, revoked }) =>
    JSON.stringify([epoch, mechanism, members.map(({ id, publicKey }) => [id, publicKey]), keys, revoked]),
  );
  const commonest = [...byContent.values()].sort((a, b) => b.length - a.length)[0]![0]!;
  const view = assumesHonesty(commonest.mechanism) ? views[0]! : commonest;
  // Members that are up to date and have a quorum come first, because a member that lags cannot coordinate a change.
  const canCoordinate = ({ answer }: Report): number => Number(answer.epoch === view.epoch && answer.hasQuorum);
  return { ...view, up: reports.sort((a, b) => canCoordinate(b) - canCoordinate(a)).map(({ member }) => member.id) };
}

/**
 * Whether a view reports a member as revoked. A replaced member does not count as revoked here, because the host that
 * answers at its address may be its successor.
 */
function isRevokedIn({ keys, members }: Report['answer'], { address, publicKey }: Member): boolean {
  const hasSuccessor = members.some((member) => member.address === address && member.publicKey !== publicKey);
  return isHostRevoked(keys ?? [], publicKey) && !hasSuccessor;
}
