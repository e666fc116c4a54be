/** The ports on the loopback interface of the test's own network namespace. */
export const PORTS = { moto: 5000, azurite: 5001, front: 5002, proxy: 5003, metadata: 5004 } as const;

/** The token that Kubernetes would project into a pod. */
export const PLATFORM_TOKEN = 'projected-token';
