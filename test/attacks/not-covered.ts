/** Attacks that have no test, each with the reason. The suite counts and prints them. */
export const NOT_COVERED: readonly { readonly id: string; readonly reason: string }[] = [
  { id: 'T30', reason: 'there is no second, per-customer (Director) repository' },
  { id: 'T31', reason: 'per-customer manifests would need a Director repository' },
  { id: 'L07', reason: 'counting seats needs an online license service, and licenses are files' },
  { id: 'L08', reason: 'a cloned host is visible only to a service that counts seats' },
  {
    id: 'C02',
    reason: 'power loss on a real disk needs a replaying block device; test/crash simulates it in memory',
  },
];
