const KIB = 1024;
const MIB = 1024 * KIB;

/** The bounds on what agents tell the forge about their containers. */
export const FORGE_LIMITS = {
  /** The body of a request to the forge that carries a workload or a deployment record. */
  forgeUploadBytes: 2 * MIB,
  /** The characters of a name, image or state in a workload. */
  forgeWorkloadText: 512,
  /** The list of containers that the forge keeps for one agent. */
  forgeAgentContainerBytes: 64 * KIB,
  /** The containers in one status answer of the forge, and its deploys, each. */
  forgeStatusListBytes: MIB,
  /** The deployment records of all environments of one forge. */
  forgeDeploymentBytes: 1024 * MIB,
} as const;
