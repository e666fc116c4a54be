/** @file `Alarm` of the Maintenance service. */
import { status } from '@grpc/grpc-js';
import { permissionsFor, type AccessGuard } from '@hypersync/access';
import { codes } from '@hypersync/base';
import { idOf } from '../backend.ts';
import { EtcdError, etcdError } from '../errors.ts';
import * as etcd from '../generated/rpc_pb.ts';
import { unary, type Handler } from '../methods.ts';
import type { MemberAlarm, MemberDirectory } from './member-directory.ts';

const { AlarmType, AlarmRequest_AlarmAction: Action } = etcd;

/** Returns an alarm as etcd writes it among the errors of `Status`. */
export function describeAlarm({ member, alarm }: MemberAlarm): string {
  return `memberID:${idOf(member)} alarm:${alarm} `;
}

/**
 * Checks the right to read a member's status and alarms. etcd's clients read them before they use a member, so the
 * right to use any key is enough.
 */
export function requireHealthAccess(guard: AccessGuard): void {
  const usesKeys = guard.anyKeyAccess().every((permission) => guard.allows(permission));
  if (!usesKeys) guard.require(permissionsFor('cluster:read'));
}

const refusal = (message: string): EtcdError =>
  new EtcdError(status.FAILED_PRECONDITION, `${codes.unsupportedOperation}: ${message}`);

/** Disarms the alarm that a request names, and returns it if it was active. An alarm whose cause lasts stays active. */
async function disarm(directory: MemberDirectory, request: etcd.AlarmRequest): Promise<readonly MemberAlarm[]> {
  const isNamed = ({ member, alarm }: MemberAlarm): boolean =>
    idOf(member) === request.memberId && AlarmType[alarm] === request.alarm;
  const active = directory.alarms().find(isNamed);
  if (active === undefined) return [];
  if (active.alarm === 'CORRUPT')
    throw refusal(`The alarm ends when member "${active.member}" is repaired or replaced. Run hypersync check.`);
  await directory.disarm(active.member);
  if (directory.alarms().some(isNamed))
    throw refusal('The store is still full. Delete keys or raise its quota, and the alarm ends by itself.');
  return [active];
}

/** Returns the handler of `Alarm`. */
export function alarmMethod(directory: MemberDirectory): Handler {
  return unary(etcd.AlarmRequestSchema, etcd.AlarmResponseSchema, async (request, { backend, guard }) => {
    const { action, alarm: type } = request;
    if (action >>> 0 > Action.DEACTIVATE) throw etcdError('malformed');
    if (action === Action.GET) requireHealthAccess(guard);
    else guard.require(permissionsFor('cluster:admin'));
    // In etcd, raising an alarm stops all writes. The request is refused, because no alarm does that here.
    if (action === Action.ACTIVATE && type !== AlarmType.NONE)
      throw refusal('Alarms report the state of the store, and cannot be raised by hand.');
    await directory.refresh();
    let alarms: readonly MemberAlarm[] = [];
    if (action === Action.DEACTIVATE) alarms = await disarm(directory, request);
    else if (action === Action.GET)
      alarms = directory.alarms().filter(({ alarm }) => type === AlarmType.NONE || AlarmType[alarm] === type);
    return {
      header: backend.header(),
      alarms: alarms.map(({ member, alarm }) => ({ memberId: idOf(member), alarm: AlarmType[alarm] })),
    };
  });
}
