import type { Licenses, LicenseStatus, MemberLicense } from '../../src/license/api.ts';

const summaryOf = (serial: string) => ({ serial, customer: 'C-1', name: 'Acme', tier: 'pro', nodes: 0, expires: null });

/** Licenses whose tokens are their serial numbers. Every member that is reachable and has no problem takes one. */
export class FakeLicenses implements Licenses {
  members: MemberLicense[] = ['n1', 'n2', 'n3'].map((id) => ({
    id,
    isReachable: true,
    license: summaryOf('L-1'),
    isSaving: false,
    problem: null,
  }));

  get status(): LicenseStatus {
    return { members: this.members, notices: [] };
  }

  async give(token: string, { dryRun }: { readonly dryRun: boolean }) {
    const license = summaryOf(token);
    const changed = this.members.some((member) => member.license?.serial !== token);
    const takes = ({ isReachable, problem }: MemberLicense) => !dryRun && isReachable && problem === null;
    this.members = this.members.map((member) => (takes(member) ? { ...member, license } : member));
    return { license, changed };
  }
}
