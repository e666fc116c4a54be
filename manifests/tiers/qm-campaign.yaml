# Source of the tier manifest of QM Campaign. See tier-mapping.json for its node limit and mechanisms.
schemaVersion: 1
kind: tier-source
id: qm-campaign
audience: Large-scale quantum
support: "Campaign: named team, around the clock, answer within one hour."
# List only evidence that the installer and host actually verify.
evidence:
  bundle: true
  provenance: true
  license: true
