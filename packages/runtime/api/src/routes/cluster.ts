/** @file The REST handlers for the status, members, activity and events of the cluster. */
import type { Clock } from '@hypersync/base';
import {
  reportOf,
  describeEvent,
  featureVersionOf,
  requestLimitsOf,
  setupOf,
  storeSettingsOf,
  type Epoch,
  type IntegrityReport,
  type MemberReport,
  type Node,
  type NumberedEvent,
} from '@hypersync/host';
import type { Handler } from '../call.ts';
import type { StreamedEvent } from '../streams.ts';

export const getCluster: Handler = async (_call, { node, clock }) => clusterAsJson(node(), clock);

/** Builds the status report that the CLI and the dashboard show, with units in the field names. */
export async function clusterAsJson(node: Node, clock: Clock): Promise<object> {
  const report = await reportOf(node);
  const { members, integrity } = report;
  const { application } = node.epoch;
  return {
    ...report,
    at: timeOf(clock.now()),
    members: members.map(memberAsJson),
    integrity: integrityAsJson(integrity),
    application: application === undefined ? null : { name: application.name ?? null, version: application.version },
    upgrades: node.upgrades?.status ?? null,
    multiSignatures: node.multiSignatures,
    security: node.security?.report ?? null,
  };
}

function integrityAsJson({ agreedAt, scrubbedAt, ...rest }: IntegrityReport): object {
  return {
    ...rest,
    agreedAt: agreedAt === null ? null : timeOf(agreedAt),
    scrubbedAt: scrubbedAt === null ? null : timeOf(scrubbedAt),
  };
}

export const checkCluster: Handler = ({ parameters: { timeoutMs } }, { node }) =>
  node().integrity.check(timeoutMs === undefined ? {} : { timeoutMs: Number(timeoutMs) });

export const getMechanismInUse: Handler = async (_call, { node }) => {
  const { descriptor, epoch } = node();
  return {
    mechanism: descriptor.id,
    version: descriptor.version,
    epoch: epoch.number,
    config: epoch.config,
    ...setupOf(node()),
    ...featuresAsJson(epoch),
  };
};

/** Returns an epoch's feature version, and the settings of the store that are in force in it. */
function featuresAsJson(epoch: Epoch): object {
  const featureVersion = featureVersionOf(epoch);
  const { requestBytes, txnOperations } = requestLimitsOf(epoch.store);
  return { featureVersion, store: { ...storeSettingsOf(epoch), requestBytes, txnOperations } };
}

export const listMembers: Handler = async (_call, { node }) => {
  const { epoch, members, mayStillFail, health } = await reportOf(node());
  const keys = new Map(node().epoch.members.map(({ id, publicKey }) => [id, publicKey]));
  const haveKeys = keys.values().every((publicKey) => publicKey !== '');
  const listed = members.map((member, i) => ({
    ...memberAsJson(member),
    address: health.members[i]!.address,
    publicKey: keys.get(member.id) ?? '',
  }));
  const upgrades = node().upgrades?.status ?? null;
  return { epoch, members: listed, mayStillFail, haveKeys, upgrades };
};

export const getActivity: Handler = async (_call, { node }) => ({
  seconds: node()
    .record.seconds()
    .map((second) => ({ ...second, at: timeOf(second.at) })),
});

export const listEvents: Handler = async (call, { node, streams }) => {
  const { parameters, lastEventId, wantsStream } = call;
  const { record } = node();
  const last = Number(lastEventId ?? Number.NaN);
  const seen = Number.isSafeInteger(last) ? last : Number(parameters['after'] ?? 0);
  // Event numbers restart with the process, so a number above the newest one is from before a restart.
  const after = seen > (record.noted.at(-1)?.number ?? 0) ? 0 : seen;
  const past = record.noted.filter(({ number }) => number > after);
  if (wantsStream) return streams.answer<NumberedEvent>(call, () => record.follow(), streamed, past);
  return { events: past.map(eventAsJson) };
};

function streamed(noted: NumberedEvent): StreamedEvent {
  return { id: noted.number, event: describeEvent(noted.event).id, data: eventAsJson(noted) };
}

export function eventAsJson({ number, at, event }: NumberedEvent): object {
  return { number, at: timeOf(at), ...describeEvent(event) };
}

function memberAsJson({ id, weight, peer }: MemberReport): object {
  if (peer === null) return { id, weight, peer };
  const { connected, phi, roundTrip, queued, dropped, problem } = peer;
  return {
    id,
    weight,
    peer: {
      connected,
      phi: Number.isFinite(phi) ? phi : null,
      roundTripMicros: roundTrip,
      queuedBytes: queued,
      droppedMessages: dropped,
      problem,
    },
  };
}

const timeOf = (ms: number): string => new Date(ms).toISOString();
