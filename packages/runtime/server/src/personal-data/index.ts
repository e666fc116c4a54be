/** @file Personal data on a running node. */
export { openPersonalData, type PersonalDataDeps } from './service.ts';
