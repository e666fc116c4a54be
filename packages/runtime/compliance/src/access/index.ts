/** @file Access policies with roles and conditions, evaluated with casbin. */
export { AccessController } from './access-controller.ts';
export { describeVerdict, Policy } from './policy.ts';
