# Source of the tier manifest of Advanced. See tier-mapping.json for its node limit and mechanisms.
schemaVersion: 1
kind: tier-source
id: advanced
audience: Enterprise, mission-critical
support: "Enterprise: e-mail and telephone around the clock, answer within four hours."
# List only evidence that the installer and host actually verify.
evidence:
  bundle: true
  provenance: true
  license: true
