export { finishChange, retireAuthority, showIssuer } from './ca-change.ts';
export { renewClient } from './client-renewal.ts';
export { issueClient, listClients, revokeClient } from './clients.ts';
export { init } from './init.ts';
export { invite } from './invite.ts';
export { backUpIssuer, restoreIssuer, startIssuer, useIssuer } from './issuer.ts';
export { join } from './join.ts';
export { leave } from './leave.ts';
export { renew } from './renew.ts';
