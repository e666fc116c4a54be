# Source of the tier manifest of QM Imperium. See tier-mapping.json for its node limit and mechanisms.
schemaVersion: 1
kind: tier-source
id: qm-imperium
audience: Maximum security
support: "Imperium: named team, around the clock, answer within thirty minutes."
# List only evidence that the installer and host actually verify.
evidence:
  bundle: true
  provenance: true
  license: true
