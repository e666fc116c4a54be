/** @file Leader election among agents, roles, container handover and the forge. */
export {};
